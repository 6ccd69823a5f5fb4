/*
 * Debounced background work: a lowest-priority thread calls a function shortly after the last of a
 * series of changes, and sleeps otherwise. Any thread; only the calls that stop, pause or yield may
 * block.
 */
#ifndef P2PDI_BASE_BG_TASK_H
#define P2PDI_BASE_BG_TASK_H

#include "p2pdi/common/base/thread.h"

#include <stdatomic.h>

struct bg_task {
    bool (*work)(void *arg); /* returns true if the work must be repeated */
    void *arg;
    /*
     * The longest that the work is postponed while the process is serving requests. This is for
     * work whose first steps cannot yield. bg_task_run_now ends the wait. Set this field before
     * bg_task_start, or in work().
     */
    unsigned max_wait_s;
    struct thread thread;
    _Atomic(bool) should_stop;
    /* The request count as last read by the task's thread; private to that thread. */
    unsigned last_request_count;

    struct lock lock; /* guards what follows */
    struct cond wake;
    int64_t due_at_us;
    bool is_working;
    bool is_running; /* the thread has started and not yet ended */
};

/* Prepares a task, and schedules its first run as bg_task_on_change would. */
void bg_task_init(struct bg_task *c, bool (*work)(void *arg), void *arg);
enum di_err bg_task_start(struct bg_task *c, const char *name);
/* Sets `should_stop`, and waits for the thread. A later bg_task_start does nothing. */
void bg_task_stop(struct bg_task *c);
/*
 * Like bg_task_stop, but waits only until until_us. Returns whether the work has ended, which may
 * take many seconds on a busy machine.
 */
bool bg_task_stop_with_deadline(struct bg_task *c, int64_t until_us);
/* Stops the task, and frees its resources. */
void bg_task_fini(struct bg_task *c);
void bg_task_on_change(struct bg_task *c);
/* Starts the work immediately, unless it is already running. */
void bg_task_run_now(struct bg_task *c);
/*
 * Has there been a change since the work began? If so, the work may return early, since it will run
 * again.
 */
bool bg_task_is_due(struct bg_task *c);
/* Is the work scheduled or running? */
bool bg_task_is_pending(struct bg_task *c);

/* Waits for pause_us, or until the task is stopped or due again. Only work() calls this. */
void bg_task_pause(struct bg_task *c, int64_t pause_us);
/*
 * Pauses briefly if the process has served a request since the last call. work() calls this between
 * its steps. A low priority is not enough, because the work also competes for the disk and the
 * caches. The work still makes slow progress under any load.
 */
void bg_task_yield(struct bg_task *c);
/* Records that the process is serving a request, so that all its background tasks yield. */
void bg_task_record_request(void);

#endif
