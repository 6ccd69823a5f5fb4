/*
 * Stores briefs, the metadata that a list shows for each RFC: year, status and standing. They come
 * from this library's cards and from other peers (PROTOCOL.md, "Searching"). Needs no full-text
 * index. A struct briefs is used by one thread at a time.
 */
#ifndef P2PDI_RESULTS_BRIEFS_H
#define P2PDI_RESULTS_BRIEFS_H

#include "p2pdi/lookup/cards/cards.h"

struct brief {
    uint32_t rfc;
    unsigned year; /* 0: not known */
    enum rfc_status status;
};

/* A zeroed struct is an empty set. If an allocation fails, some briefs are dropped. */
struct briefs {
    struct brief *items; /* sorted by RFC number */
    size_t count, cap;
    struct lineage lineage;
    struct number_set updated;
    int64_t index_date_s; /* of the rfc-index.txt that lineage and updated come from; 0: none */
    bool is_unchecked;    /* with --trust: the signed list does not vouch for all briefs */
    bool distrusts_peers; /* --trust is on, so titles from peers' indexes are marked as unchecked */
};

/* Selects RFCs: the members of `series` if that is set, else `rfcs` if not NULL, else first to last. */
struct briefs_query {
    enum rfc_series series;
    uint32_t series_number;
    /* Not empty; for a large set, peers are asked for its whole range. */
    const struct number_set *rfcs;
    uint32_t first, last;
};

void briefs_fini(struct briefs *b);
/* Returns a zeroed brief if nothing is known. */
struct brief briefs_get(const struct briefs *b, uint32_t rfc);
enum rfc_standing briefs_standing(const struct briefs *b, uint32_t rfc);
/*
 * Returns `own`, unless `other` is more precise: a first page gives less detail than rfc-index.txt.
 */
enum rfc_status briefs_better_status(enum rfc_status own, enum rfc_status other);

/* These fill in what is missing from b. */
void briefs_add(struct briefs *b, struct brief brief);
void briefs_add_standings(struct briefs *b, const struct briefs *more);
void briefs_add_all(struct briefs *b, const struct briefs *more);

#endif
