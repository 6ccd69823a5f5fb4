/*
 * Looks for holders while a document is wanted or the user watches. The thread "seeker" works; any
 * thread may call.
 */
#ifndef P2PDI_DISCOVER_SEEK_H
#define P2PDI_DISCOVER_SEEK_H

#include "p2pdi/peer/discover/query.h"

#include <stdbool.h>

struct seeker;

/* *with has to outlive the seeker. */
enum di_err seeker_new(struct queries *with, struct seeker **out) DI_MUST_CHECK;
enum di_err seeker_start(struct seeker *s) DI_MUST_CHECK;
void seeker_stop(struct seeker *s);
void seeker_free(struct seeker *s);
/* Wakes the thread, once a stop was requested. */
void seeker_wake(struct seeker *s);

/* A call begins (on) or ends to wait for documents. */
void seeker_need(struct seeker *s, bool on);
/* Works until nothing is wanted, although no call waits. */
void seeker_finish(struct seeker *s);
/* Starts or ends sync: while it is on, every document that appears is wanted. */
void seeker_sync(struct seeker *s, bool on);
/* While the user watches, the seeker learns what is new although nothing is wanted. */
void seeker_watch(struct seeker *s, bool on);
/* The next round is due at once. */
void seeker_look(struct seeker *s);
/* Ends all long polls to neighbours while the user asks one of them by name. Calls nest. */
void seeker_pause_polls(struct seeker *s, bool on);
/* The next round is due at once if a pool has nothing left to try (downloads_are_stuck). */
void seeker_on_stuck(struct seeker *s);

#endif
