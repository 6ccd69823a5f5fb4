/*
 * The other peers that a search may ask (PROTOCOL.md, "Searching"). Each is first asked which RFCs
 * it can search; that request does not reveal the query. Only peers with RFCs that are still
 * missing get the query.
 */
#ifndef P2PDI_CONSULT_OTHERS_H
#define P2PDI_CONSULT_OTHERS_H

#include "p2pdi/common/client/sink.h"
#include "p2pdi/common/wire/rows.h"

#define OTHERS_LATE_US INT64_C(800000) /* what the others get once there is any answer */

struct others;

/* trace: as in struct peer_config; may be NULL. */
enum di_err others_new(peer_trace_fn *trace, void *trace_arg, struct others **out) DI_MUST_CHECK;
void others_free(struct others *o);
/* Adds a peer, and returns whether there is room for more. A visitor for asker_peers; o is arg. */
bool others_add(void *arg, const struct wire_peer_row *row);
size_t others_count(const struct others *o);
/* The caller has waited for that peer in vain, so it is not asked. */
void others_give_up(struct others *o, const struct addr *peer);
bool others_is_silent(const struct others *o, const struct addr *peer);
/* Ends the questions under way, and all later ones. Any thread. */
void others_cancel(struct others *o);

/* How many peers the last answer may lack something of. */
struct others_report {
    size_t silent;   /* gave no answer in time, or a useless one */
    size_t busy;     /* refused because they have too many questions */
    size_t indexing; /* have not indexed all their texts yet */
    size_t unable;   /* cannot search: older programs, and those with --search=no */
};
struct others_report others_report(const struct others *o);

#endif
