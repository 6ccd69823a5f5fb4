/*
 * Stores briefs, the metadata that a list shows for each RFC: its year, its status, and whether it
 * is obsolete or updated. They come from this library's cards and from other peers (PROTOCOL.md,
 * "Searching"). Needs no full-text index. A struct briefs is used by one thread at a time.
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
    struct number_set updated_rfcs;
    int64_t index_date_s; /* date of the rfc-index.txt used for the two fields above; 0: none */
    bool is_unchecked;    /* with --trust: some briefs are not verified by the signed list */
    bool distrusts_peers; /* --trust is on, so titles from peers' indexes are marked as unchecked */
};

/*
 * Selects RFCs: the members of `series` if that is set, else `rfcs` if not NULL, else the range
 * from first_rfc to last_rfc.
 */
struct briefs_query {
    enum rfc_series series;
    uint32_t series_number;
    /* Must not be empty. For a large set, peers are asked for the whole range that it spans. */
    const struct number_set *rfcs;
    uint32_t first_rfc, last_rfc;
};

void briefs_fini(struct briefs *b);
/* Returns a zeroed brief if nothing is known. */
struct brief briefs_get(const struct briefs *b, uint32_t rfc);
enum rfc_standing briefs_standing(const struct briefs *b, uint32_t rfc);
/*
 * Returns the more precise status, preferring `own`. A first page gives less detail than
 * rfc-index.txt.
 */
enum rfc_status briefs_better_status(enum rfc_status own, enum rfc_status other);

/* These functions merge new data into b, filling in only what is missing. */
void briefs_add(struct briefs *b, struct brief brief);
void briefs_add_standings(struct briefs *b, const struct briefs *more);
void briefs_add_all(struct briefs *b, const struct briefs *more);

#endif
