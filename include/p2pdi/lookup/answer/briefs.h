/*
 * What lists show of many RFCs: year, status and standing. It comes from this library's
 * cards, and from other peers (PROTOCOL.md, "Searching"). Needs no full-text index. One thread at a
 * time uses a struct briefs.
 */
#ifndef P2PDI_ANSWER_BRIEFS_H
#define P2PDI_ANSWER_BRIEFS_H

#include "p2pdi/lookup/cards/cards.h"

struct brief {
    uint32_t rfc;
    unsigned year; /* 0: not known */
    enum rfc_status status;
};

/* All zero: nothing is known. Without memory some are left out. */
struct briefs {
    struct brief *at; /* by number */
    size_t count, cap;
    struct lineage lineage;
    struct number_set updated;
    int64_t index_date_s; /* of the rfc-index.txt that tells these two; 0: there is none */
    bool is_unchecked;    /* with --trust: the signed list does not vouch for all of them */
    bool doubts_peers;    /* --trust is on, so the titles in peers' indexes need a mark */
};

/* Which RFCs are meant: the parts of a series; else a set; else those from first to last. */
struct briefs_question {
    enum rfc_series series;
    uint32_t series_number;
    const struct number_set *rfcs; /* not empty; about a large one, peers tell more than it has */
    uint32_t first, last;
};

void briefs_fini(struct briefs *b);
/* Returns a brief of zeros if nothing is known. */
struct brief briefs_get(const struct briefs *b, uint32_t rfc);
enum rfc_standing briefs_standing(const struct briefs *b, uint32_t rfc);
/* Returns own, unless the other says more: the head of a text tells less than the index does. */
enum rfc_status briefs_better_status(enum rfc_status own, enum rfc_status other);

/* These add what b lacks. */
void briefs_add(struct briefs *b, struct brief brief);
void briefs_add_standings(struct briefs *b, const struct briefs *more);
void briefs_add_all(struct briefs *b, const struct briefs *more);

#endif
