/*
 * Searches the open cards, full-text indexes and peers, and merges their results. A struct
 * search_sources is used by one thread at a time.
 */
#ifndef P2PDI_LOOKUP_SEARCH_H
#define P2PDI_LOOKUP_SEARCH_H

#include "p2pdi/lookup/results/results.h"

struct remote_peers;

/* The sources to search. Each may be NULL. */
struct search_sources {
    struct cards *cards;
    struct fulltext *fulltext;
    const struct search_sources *
        second_library; /* another local library; for search_gather_rfc_info, the one with the text */
    struct remote_peers *peers; /* see remote_peers_impl.h */
    bool is_trusting;           /* data from peers is marked as unchecked */
    bool is_index_partial;      /* some local texts are not in the full-text index */
    bool skips_text; /* search_gather_rfc_info does not read the text, because the caller has it */
};

/* Returns the first failure of the cards or the full-text index. */
enum di_err search_sources_status(const struct search_sources *s);

/*
 * Runs a search. DI_CORRUPT: a damaged file was deleted; reopen it. DI_CANCELLED, DI_IO, DI_NOMEM.
 */
enum di_err search_find(const struct search_sources *from, const struct search_request *request,
                        struct search_results *out);
/*
 * Computes the scores for another peer; *out must be empty. If that peer does not accept spelling
 * proposals, they are applied locally. Errors as for search_find.
 */
enum di_err search_scores(const struct search_sources *s, const struct search_query *q,
                          bool accepts_proposals, struct scores *out);
/* Builds hits for up to SEARCH_LIMIT_MAX of these local RFCs, regardless of their rank. */
enum di_err search_describe_hits(const struct search_sources *s, const struct search_query *q,
                                 const struct number_set *rfcs, struct search_results *out);

/*
 * Gathers one RFC's metadata. DI_NOT_FOUND: nothing is known. Other errors as for search_find.
 * Always call rfc_info_fini.
 */
enum di_err search_gather_rfc_info(const struct search_sources *s, uint32_t rfc,
                                   struct rfc_info *out);
/* Fills an empty info from a draft's own text. */
enum di_err search_gather_draft_info(uint32_t number, struct rfc_info *out);
/* Appends an erratum to the info. Returns false if out of memory. */
bool search_add_info_erratum(struct rfc_info *info, const struct rfc_erratum *e);

#endif
