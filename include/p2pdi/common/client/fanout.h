/* Asks several peers or servers at the same time, and goes on when enough of them have answered. */
#ifndef P2PDI_CLIENT_FANOUT_H
#define P2PDI_CLIENT_FANOUT_H

#include "p2pdi/common/base/timeout.h"

#include <stddef.h>
#include <stdint.h>

/* The caller sets the fields that it needs, and leaves the others zero. */
struct fanout {
    size_t count;
    /* Asks machine i. Several threads run this at a time, so it must lock what they share. */
    void (*ask)(void *arg, size_t i);
    /* Makes all calls of ask return soon, also later ones. NULL: every answer is awaited. */
    void (*cancel)(void *arg);
    /*
     * stake and rtt give the timeout for the answers that are missing after fanout_enough. The
     * callback ask may change stake.
     */
    _Atomic(enum urgency) stake;
    const struct rtt *rtt;
    /*
     * Runs once in the caller's thread while the other threads ask. If it is set, no request is
     * cancelled. May be NULL.
     */
    void (*meanwhile)(void *arg);
    void *arg;
    /*
     * Should all requests be cancelled? The caller's thread polls this while it waits. Needs
     * `cancel`. May be NULL.
     */
    bool (*is_cancelled)(void *arg);
    void *cancelled_arg;

    /* Private. */
    _Atomic(bool) has_worked; /* see fanout_note_work */
    struct lock lock;         /* guards all below */
    struct cond changed;
    size_t begun, ended;
    int64_t last_begun_us;
    int64_t enough_us; /* when fanout_enough was first called; INT64_MAX: not yet */
};

/*
 * Calls ask for each number below count, 64 at a time. Returns when all calls have returned. With
 * `cancel` and without `meanwhile`, it adds threads while silent machines hold up the others.
 * If no thread can be started, the caller's thread asks one after another, and calls neither cancel
 * nor meanwhile.
 */
void fanout_run(struct fanout *a);
/*
 * Reports that the answers so far are enough. The first call starts a timeout, after which the
 * remaining requests are cancelled. That timeout starts no sooner than the last request. The
 * callback ask calls this, also in the middle of an answer.
 */
void fanout_enough(struct fanout *a);
/*
 * Reports that the callback ask is busy with a long answer. No threads are added meanwhile, since
 * their answers would only wait in memory.
 */
void fanout_note_work(struct fanout *a);

#endif
