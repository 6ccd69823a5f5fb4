/* Queries several peers or servers in parallel, and finishes once enough have responded. */
#ifndef P2PDI_CLIENT_FANOUT_H
#define P2PDI_CLIENT_FANOUT_H

#include "p2pdi/common/base/timeout.h"

#include <stddef.h>
#include <stdint.h>

/* The caller sets the fields that it needs, and leaves the others zero. */
struct fanout {
    size_t count;
    /* Queries machine i. Called concurrently from several threads, so it must lock shared data. */
    void (*query)(void *arg, size_t i);
    /* Makes current and future calls of `query` return soon. NULL: wait for every response. */
    void (*cancel)(void *arg);
    /*
     * `urgency` and `rtt` determine the timeout for responses still outstanding after
     * fanout_mark_enough. The `query` callback may change `urgency`.
     */
    _Atomic(enum urgency) urgency;
    const struct rtt *rtt;
    /*
     * Runs once on the caller's thread while the queries are in progress. If it is set, no request
     * is cancelled. May be NULL.
     */
    void (*while_waiting)(void *arg);
    void *arg;
    /*
     * Should all requests be cancelled? The caller's thread polls this while it waits. Needs
     * `cancel`. May be NULL.
     */
    bool (*is_cancelled)(void *arg);
    void *cancelled_arg;

    /* Private. */
    _Atomic(bool) was_busy; /* see fanout_mark_busy */
    struct lock lock;       /* guards the fields below */
    struct cond changed;
    size_t started_count, finished_count;
    int64_t last_start_us;
    int64_t enough_at_us; /* when fanout_mark_enough was first called; INT64_MAX: not yet */
};

/*
 * Calls `query` for each index below `count`, 64 at a time, and waits for all calls to return. With
 * `cancel` and without `while_waiting`, it adds threads while unresponsive machines hold up the
 * others. If no thread can be started, the caller's thread runs the queries sequentially, and calls
 * neither `cancel` nor `while_waiting`.
 */
void fanout_run(struct fanout *a);
/*
 * Signals that enough responses have arrived. The first call starts a timeout, after which the
 * remaining requests are cancelled. That timeout starts no sooner than the last request. Called
 * from the `query` callback, possibly in the middle of a response.
 */
void fanout_mark_enough(struct fanout *a);
/*
 * Signals that the `query` callback is busy with a long response. No threads are added meanwhile,
 * since their responses would only pile up in memory.
 */
void fanout_mark_busy(struct fanout *a);

#endif
