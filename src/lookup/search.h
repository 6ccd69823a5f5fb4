/*
 * Searches the open cards, full-text indexes and peers, and merges their answers. One thread at a
 * time uses a struct search.
 */
#ifndef P2PDI_LOOKUP_SEARCH_H
#define P2PDI_LOOKUP_SEARCH_H

#include "p2pdi/lookup/results/answer.h"

struct remote_peers;

/* Where the answers come from. Each may be NULL. */
struct search {
    struct cards *cards;
    struct fulltext *fulltext;
    const struct search *second; /* another library here; for search_info, the one with the text */
    struct remote_peers *others; /* the other peers (remote_peers_impl.h) */
    bool is_trusting;            /* what peers say is marked as unchecked */
    bool is_partial;             /* the full-text index lacks texts that are here */
    bool skips_text;             /* search_info does not read the text, because the caller has it */
};

/* Returns the first failure of the cards or the full-text index. */
enum di_err search_status(const struct search *s) DI_MUST_CHECK;

/* DI_CORRUPT: a file was damaged, and is deleted. Open it again. DI_CANCELLED, DI_IO, DI_NOMEM. */
enum di_err search_find(const struct search *from, const struct search_request *request,
                        struct search_results *out) DI_MUST_CHECK;
/*
 * Fills empty scores for another peer. If that peer does not take proposals for spellings, they are
 * applied here. Errors as for search_find.
 */
enum di_err search_scores(const struct search *s, const struct search_query *q,
                          bool takes_proposals, struct scores *out) DI_MUST_CHECK;
/* Makes hits of up to SEARCH_LIMIT_MAX of these local RFCs, whatever their rank. */
enum di_err search_describe(const struct search *s, const struct search_query *q,
                            const struct number_set *rfcs, struct search_results *out)
    DI_MUST_CHECK;

/* DI_NOT_FOUND: nothing is known. Other errors as for search_find. Call rfc_info_fini in any case. */
enum di_err search_info(const struct search *s, uint32_t rfc, struct rfc_info *out) DI_MUST_CHECK;
/* Fills an empty info with what a draft says of itself. */
enum di_err search_draft_info(uint32_t number, struct rfc_info *out) DI_MUST_CHECK;

#endif
