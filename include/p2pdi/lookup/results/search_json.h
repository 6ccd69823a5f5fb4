/*
 * Results as JSON, for --json and between peers (PROTOCOL.md, "Searching"). The writers append
 * members to an object that the caller has opened. The readers parse bytes from other peers, and
 * clean every string except those of errata in notes. They return false if the input is not the
 * expected response; their output must be freed either way. Pure.
 */
#ifndef P2PDI_RESULTS_SEARCH_JSON_H
#define P2PDI_RESULTS_SEARCH_JSON_H

#include "p2pdi/lookup/results/briefs.h"
#include "p2pdi/lookup/results/results.h"
#include "p2pdi/rfc/notes/annotations.h"

/* What a peer can search. */
struct holdings {
    struct number_set rfcs;
    struct lineage lineage;
    bool is_indexing;     /* the peer is still adding texts to its search index */
    int64_t index_date_s; /* the date of the peer's rfc-index.txt; 0: not known */
};
void holdings_fini(struct holdings *h);

void search_json_write_holdings(struct buf *out, const struct holdings *h);
void search_json_write_scores(struct buf *out, const struct scores *s);
void search_json_write_correction(struct buf *out, const struct search_results *r);
void search_json_write_hit(struct buf *out, const struct search_hit *hit);
void search_json_write_results(struct buf *out, const struct search_query *q,
                               const struct search_results *r);
void search_json_write_info(struct buf *out, const struct rfc_info *info);
void search_json_write_briefs(struct buf *out, const struct briefs *b);
void search_json_write_notes(struct buf *out, const struct rfc_notes *n);

bool search_json_read_holdings(struct slice json, struct holdings *out);
/* Does not set out->searched_rfcs. */
bool search_json_read_scores(struct slice json, struct scores *out);
bool search_json_read_results(struct slice json, struct search_results *out);
bool search_json_read_info(struct slice json, struct rfc_info *out);
/* These two merge into *to, filling in only what is missing. */
bool search_json_read_briefs(struct slice json, struct briefs *to);
bool search_json_read_notes(struct slice json, uint32_t rfc, struct rfc_notes *to);

#endif
