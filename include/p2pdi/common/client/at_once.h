/* Asks several peers or servers at the same time, and goes on when enough of them have answered. */
#ifndef P2PDI_CLIENT_AT_ONCE_H
#define P2PDI_CLIENT_AT_ONCE_H

#include "p2pdi/common/base/timeout.h"

#include <stddef.h>
#include <stdint.h>

/* The caller sets the fields that it needs, and leaves the others zero. */
struct at_once {
    size_t count;
    /* Asks number i. Several threads call it at a time, so it guards what they share. */
    void (*ask)(void *arg, size_t i);
    /* Makes all calls of ask return soon, also later ones. NULL: every answer is awaited. */
    void (*cancel)(void *arg);
    /* These decide how long the other answers may take after at_once_enough. ask may change stake. */
    _Atomic(enum stake) stake;
    const struct rtt *rtt;
    /* Runs once in the caller's thread while others ask; nothing is cancelled then. May be NULL. */
    void (*meanwhile)(void *arg);
    void *arg;
    /* With cancel: should all end now? The caller's thread asks that while it waits. May be NULL. */
    bool (*is_cancelled)(void *arg);
    void *cancelled_arg;

    /* Private. */
    struct lock lock; /* guards all below */
    struct cond changed;
    size_t begun, ended;
    int64_t enough_us; /* INT64_MAX: the answers are not enough yet */
};

/*
 * Calls ask for each number below count, up to 64 at a time. Returns when all calls have. If no thread
 * can be started, the caller's thread asks one after another, and calls neither cancel nor meanwhile.
 */
void at_once_run(struct at_once *a);
/*
 * Says that the answers so far are enough: what has not ended in time after the first call is
 * cancelled. For ask, which may call it in the middle of an answer.
 */
void at_once_enough(struct at_once *a);

#endif
