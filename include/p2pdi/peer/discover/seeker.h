/*
 * Searches for holders of documents while any document is wanted or a dashboard is open. The
 * "seeker" thread does the work; any thread may call.
 */
#ifndef P2PDI_DISCOVER_SEEKER_H
#define P2PDI_DISCOVER_SEEKER_H

#include "p2pdi/peer/discover/query.h"

struct seeker;

/* *queries must outlive the seeker. */
enum di_err seeker_new(struct query_context *queries, struct seeker **out);
enum di_err seeker_start(struct seeker *s);
void seeker_stop(struct seeker *s);
void seeker_free(struct seeker *s);
/* Wakes the seeker's thread. Call this after a stop was requested. */
void seeker_wake(struct seeker *s);

/* Notifies the seeker that a caller starts (`on`) or stops waiting for documents. Calls nest. */
void seeker_set_needed(struct seeker *s, bool on);
/* Keeps the seeker running until no document is wanted, even if no caller is waiting. */
void seeker_finish_pending(struct seeker *s);
/* Starts or ends sync: while it is on, every document that appears is wanted. */
void seeker_set_sync(struct seeker *s, bool on);
/*
 * While `on` is set, the seeker keeps querying peers for the dashboard, even if nothing is wanted.
 */
void seeker_set_watched(struct seeker *s, bool on);
/* Starts the next round of queries at once. */
void seeker_start_round(struct seeker *s);
/* While `on` is set, closes all long polls so that the user can query a neighbour. Calls nest. */
void seeker_pause_polls(struct seeker *s, bool on);
/* Makes each long-polled neighbour respond at once, since an open poll is not a response. */
void seeker_restart_polls(struct seeker *s);
/* Starts the next round of queries at once if the downloads have no holder left to try. */
void seeker_on_downloads_stuck(struct seeker *s);

#endif
