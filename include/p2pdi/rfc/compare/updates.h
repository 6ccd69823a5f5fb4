/* Finds where an RFC names the sections of one that it updates, and where it changes them. Pure. */
#ifndef P2PDI_RFC_UPDATES_H
#define P2PDI_RFC_UPDATES_H

#include "p2pdi/rfc/text/text.h"

/* All zero: there is none. */
struct rfc_mention {
    enum {
        RFC_MENTION_NONE,
        RFC_MENTION_ASIDE,   /* in an introduction, or in the considerations at the end */
        RFC_MENTION_SUMMARY, /* there, with a word such as "replaces" */
        RFC_MENTION_PLAIN,   /* anywhere else */
        RFC_MENTION_CHANGE,  /* anywhere else, with such a word */
        RFC_MENTION_HEADING,
    } weight;
    bool is_change; /* this place or another one has such a word, or is a heading */
    const struct rfc_section *place; /* in the later text; NULL: before its first section */
};

/* number: of the section that is named; it need not exist. */
typedef void rfc_mention_fn(void *arg, const char *number, struct rfc_mention mention);

/* Calls each for every place of a later text that names a section of that RFC. */
void rfc_mentions_find(const struct rfc_text *later, uint32_t rfc, rfc_mention_fn *each, void *arg);
/* Copies a mention to *best if it is more likely the place that makes the change. */
void rfc_mention_keep_better(struct rfc_mention *best, struct rfc_mention mention);
/* Returns the best place that names that section, or that changes a section above it. */
struct rfc_mention rfc_mention_of(const struct rfc_text *later, uint32_t rfc, const char *number);

#endif
