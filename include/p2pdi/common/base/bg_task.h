/*
 * Work in the background: a thread of the lowest priority calls a function after each change, once
 * no further change has come for a moment. In between it does not wake up. Any thread; all calls
 * but bg_task_stop, bg_task_fini and those for the work are quick.
 */
#ifndef P2PDI_BASE_BG_TASK_H
#define P2PDI_BASE_BG_TASK_H

#include "p2pdi/common/base/thread.h"

#include <stdatomic.h>

struct bg_task {
    bool (*work)(void *arg); /* returns whether it has to be done again */
    void *arg;
    /*
     * For work whose first steps cannot yield. While the process serves somebody, the work is put off
     * for at most this many seconds. bg_task_hurry ends the wait. Set it before bg_task_start, or in the work.
     */
    unsigned max_wait_s;
    struct thread thread;
    _Atomic(bool) stop;
    unsigned served; /* only for the thread: see bg_task_yield */

    struct lock lock; /* guards what follows */
    struct cond wake;
    int64_t due_us;
    bool is_working;
    bool is_running; /* its thread */
};

/* The work is due as after a change. */
void bg_task_init(struct bg_task *c, bool (*work)(void *arg), void *arg);
enum di_err bg_task_start(struct bg_task *c, const char *name) DI_MUST_CHECK;
/* Sets stop, and waits for the thread. A later bg_task_start does nothing. */
void bg_task_stop(struct bg_task *c);
/* The same, but only until then. Has the work ended? On a busy machine that may take many seconds. */
bool bg_task_stop_by(struct bg_task *c, int64_t until_us);
/* Stops it, too. */
void bg_task_fini(struct bg_task *c);
void bg_task_on_change(struct bg_task *c);
/* The work begins at once, unless it is under way. */
void bg_task_hurry(struct bg_task *c);
/* Has there been a change since the work began? Then it may end early: it will be done again. */
bool bg_task_is_due(struct bg_task *c);
/* Is the work due or under way? */
bool bg_task_is_behind(struct bg_task *c);

/* For the work: waits so long, or until it is stopped or due again. */
void bg_task_pause(struct bg_task *c, int64_t pause_us);
/*
 * For the work, between its steps: pauses for a moment if the process has served anybody since the
 * last call. A low priority is not enough, because the work also takes the disk and the caches. The
 * work goes on slowly under any load.
 */
void bg_task_yield(struct bg_task *c);
/* The process serves somebody: all its background tasks yield. */
void bg_task_on_serving(void);

#endif
