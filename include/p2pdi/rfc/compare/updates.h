/* Finds where an RFC names the sections of one that it updates, and where it changes them. Pure. */
#ifndef P2PDI_RFC_UPDATES_H
#define P2PDI_RFC_UPDATES_H

#include "p2pdi/rfc/text/text.h"

/* A place where a later RFC names a section of an earlier one. All zero: no mention. */
struct rfc_mention {
    enum {
        RFC_MENTION_NONE,
        RFC_MENTION_ASIDE,   /* in an introduction, or in the considerations at the end */
        RFC_MENTION_SUMMARY, /* like ASIDE, but near a word such as "replaces" */
        RFC_MENTION_PLAIN,   /* in the main text */
        RFC_MENTION_CHANGE,  /* in the main text, near a word such as "replaces" */
        RFC_MENTION_HEADING,
    } weight;
    /* Some mention of the section is in a heading, or near a word like "replaces". */
    bool is_change;
    const struct rfc_section *place; /* in the later text; NULL: before its first section */
};

/* Receives a mention. number: the section that is named, which need not exist. */
typedef void rfc_mention_fn(void *arg, const char *number, struct rfc_mention mention);

/* Calls `each` for every place where `later` names a section of RFC `rfc`. */
void rfc_mentions_find(const struct rfc_text *later, uint32_t rfc, rfc_mention_fn *each, void *arg);
/* Copies a mention to *best if it is more likely the place that makes the change. */
void rfc_mention_keep_better(struct rfc_mention *best, struct rfc_mention mention);
/*
 * Returns the best place in `later` that names section `number` of `rfc`, or changes a parent
 * section.
 */
struct rfc_mention rfc_mention_of(const struct rfc_text *later, uint32_t rfc, const char *number);

#endif
