/*
 * Work in the background: a thread of the lowest priority calls a function after each change, once
 * no further change has come for a moment. In between it does not wake up. Any thread; all calls
 * but chore_stop, chore_fini and those for the work are quick.
 */
#ifndef P2PDI_BASE_CHORE_H
#define P2PDI_BASE_CHORE_H

#include "p2pdi/common/base/thread.h"

#include <stdatomic.h>

struct chore {
    bool (*work)(void *arg); /* returns whether it has to be done again */
    void *arg;
    /*
     * For work whose first steps cannot yield. While the process serves somebody, the work is put off
     * for at most this many seconds. chore_hurry ends the wait. Set it before chore_start, or in the work.
     */
    unsigned patience_s;
    struct thread thread;
    _Atomic(bool) stop;
    unsigned served; /* only for the thread: see chore_yield */

    struct lock lock; /* guards what follows */
    struct cond wake;
    int64_t due_us;
    bool is_working;
    bool is_running; /* its thread */
};

/* The work is due as after a change. */
void chore_init(struct chore *c, bool (*work)(void *arg), void *arg);
enum di_err chore_start(struct chore *c, const char *name) DI_MUST_CHECK;
/* Sets stop, and waits for the thread. A later chore_start does nothing. */
void chore_stop(struct chore *c);
/* The same, but only until then. Has the work ended? On a busy machine that may take many seconds. */
bool chore_stop_by(struct chore *c, int64_t until_us);
/* Stops it, too. */
void chore_fini(struct chore *c);
void chore_on_change(struct chore *c);
/* The work begins at once, unless it is under way. */
void chore_hurry(struct chore *c);
/* Has there been a change since the work began? Then it may end early: it will be done again. */
bool chore_is_due(struct chore *c);
/* Is the work due or under way? */
bool chore_is_behind(struct chore *c);

/* For the work: waits so long, or until it is stopped or due again. */
void chore_pause(struct chore *c, int64_t pause_us);
/*
 * For the work, between its steps: pauses for a moment if the process has served anybody since the
 * last call. A low priority is not enough, because the work also takes the disk and the caches. The
 * work goes on slowly under any load.
 */
void chore_yield(struct chore *c);
/* The process serves somebody: all its chores yield. */
void chore_on_serving(void);

#endif
