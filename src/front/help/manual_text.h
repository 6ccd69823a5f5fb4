/*
 * What the manual says about each option and example, in whole sentences. Literal text stands in
 * backquotes, and a newline begins a paragraph. Main thread.
 */
#ifndef P2PDI_HELP_MANUAL_TEXT_H
#define P2PDI_HELP_MANUAL_TEXT_H

#include "p2pdi/front/options/options.h"

/* The manual adds the commands that take an option. */
extern const char *const manual_options[OPTION_COUNT];
/* In the order of a command's examples. */
extern const char *const manual_examples[COMMAND_COUNT][2];

#endif
