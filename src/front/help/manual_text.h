/*
 * The text of the manual: its sections, and the description of each option and example. Literal
 * text is in backquotes, and a newline starts a paragraph. Main thread.
 */
#ifndef P2PDI_HELP_MANUAL_TEXT_H
#define P2PDI_HELP_MANUAL_TEXT_H

#include "p2pdi/front/options/options.h"

#define HELP_SENTENCES_MAX 1024 /* fits the longest help text in any table */

/* The text for each option. The manual appends a sentence listing the commands that accept it. */
extern const char *const manual_options[OPTION_COUNT];
/* The explanations of each command's two examples, in the order of COMMAND_MAP. */
extern const char *const manual_examples[COMMAND_COUNT][2];

/* The generated list that follows the text of a section. */
enum manual_list {
    MANUAL_NO_LIST,
    MANUAL_KEYS,
    MANUAL_COMMANDS,
    MANUAL_OPTIONS,
    MANUAL_EXITS,
    MANUAL_BATCH,
    MANUAL_EVENTS,
    MANUAL_EXPERIMENT
};

struct manual_section {
    const char *name, *text;
    enum manual_list generated_list;
};
/* The sections of p2pdi(1) (manual_pages.c). */
extern const struct manual_section manual_sections[];
extern const size_t manual_section_count;

/* A topic page, p2pdi-NAME(7). */
struct manual_topic {
    const char *name, *summary;
    struct manual_section section;
};
extern const struct manual_topic manual_topics[];
extern const size_t manual_topic_count;

#endif
