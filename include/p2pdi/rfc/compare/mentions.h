/* Finds where an RFC mentions or changes the sections of an RFC that it updates. Pure. */
#ifndef P2PDI_COMPARE_MENTIONS_H
#define P2PDI_COMPARE_MENTIONS_H

#include "p2pdi/rfc/text/text.h"

/* A mention of an earlier RFC's section in a later RFC. A zeroed struct means no mention. */
struct rfc_mention {
    enum {
        RFC_MENTION_NONE,
        RFC_MENTION_ASIDE,   /* in an introduction, or in the considerations at the end */
        RFC_MENTION_SUMMARY, /* like ASIDE, but near a word such as "replaces" */
        RFC_MENTION_PLAIN,   /* in the main text */
        RFC_MENTION_CHANGE,  /* in the main text, near a word such as "replaces" */
        RFC_MENTION_HEADING,
    } weight;
    /* At least one mention of the section is in a heading or near a word such as "replaces". */
    bool is_change;
    const struct rfc_section *section; /* in the later text; NULL if before its first section */
};

/* Called for each mention. `number` is the mentioned section, which need not exist. */
typedef void rfc_mention_fn(void *arg, const char *number, struct rfc_mention mention);

/* Calls `each` for every mention in `later` of a section of RFC `rfc`. */
void rfc_mentions_find(const struct rfc_text *later, uint32_t rfc, rfc_mention_fn *each, void *arg);
/* Replaces *best with `mention` if that is more likely to be where the section is changed. */
void rfc_mention_keep_better(struct rfc_mention *best, struct rfc_mention mention);
/*
 * Returns the best mention in `later` that names section `number` of `rfc`, or that changes a
 * parent section.
 */
struct rfc_mention rfc_mention_find_best(const struct rfc_text *later, uint32_t rfc,
                                         const char *number);

#endif
