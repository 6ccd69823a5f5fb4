/* The thread "indexer". */
#include "p2pdi/library/search/indexer.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/library/search/fulltext.h"

#include <malloc.h>
#include <stdatomic.h>
#include <stdlib.h>

#define REST_US (2 * CLOCK_US_PER_S)
#define NICE 19
#define NEVER INT64_MAX

struct indexer {
    struct search_place place;
    struct thread thread;
    _Atomic(bool) stop;
    enum di_err told; /* the last failure that was logged; only for the thread */

    struct lock lock; /* guards what follows */
    struct cond wake;
    int64_t due_us;
    bool is_working;
};

static bool is_stopped(void *arg)
{
    return atomic_load(&((struct indexer *)arg)->stop);
}

static bool has_changed(void *arg)
{
    struct indexer *x = arg;
    lock_acquire(&x->lock);
    bool changed = x->due_us != NEVER;
    lock_release(&x->lock);
    return changed;
}

/* Returns whether it has to be done again. */
static bool update(struct indexer *x)
{
    struct cards *cards = NULL;
    struct fulltext *index = NULL;
    enum di_err err = cards_open(&x->place, CARDS_ALL | CARDS_LIST_ANEW, &cards);
    if (err == DI_OK)
        err = fulltext_open(cards, &index);
    if (err == DI_OK)
        err = fulltext_update(index, &(struct fulltext_work){.gives_way = has_changed, .arg = x});
    fulltext_close(index);
    cards_close(cards);
    (void)malloc_trim(0);
    bool is_new = err != x->told;
    x->told = err;
    if (err == DI_IN_USE || (err == DI_CORRUPT && is_new))
        return true;
    if (err != DI_OK && err != DI_CANCELLED && is_new)
        log_write(LOG_WARN, "the texts cannot be indexed in %s: %s; --search=no does without",
                  x->place.state, di_err_text(err));
    return false;
}

static void run(void *arg)
{
    struct indexer *x = arg;
    thread_be_nice(NICE);
    lock_acquire(&x->lock);
    while (!is_stopped(x)) {
        if (x->due_us == NEVER) {
            cond_wait(&x->wake, &x->lock);
        } else if (clock_mono_us() < x->due_us) {
            (void)cond_wait_until(&x->wake, &x->lock, x->due_us);
        } else {
            x->due_us = NEVER;
            x->is_working = true;
            lock_release(&x->lock);
            bool again = update(x);
            lock_acquire(&x->lock);
            x->is_working = false;
            if (again && x->due_us == NEVER)
                x->due_us = clock_mono_us() + REST_US;
        }
    }
    lock_release(&x->lock);
}

enum di_err indexer_new(const char *state, const char *library, struct indexer **out)
{
    struct indexer *x = calloc(1, sizeof *x);
    if (x == NULL)
        return DI_NOMEM;
    x->place = (struct search_place){state, library, is_stopped, x};
    x->due_us = clock_mono_us() + REST_US;
    lock_init(&x->lock);
    cond_init(&x->wake);
    *out = x;
    return DI_OK;
}

void indexer_start(struct indexer *x)
{
    if (x != NULL && thread_start(&x->thread, "indexer", run, x) != DI_OK)
        log_write(LOG_WARN, "the texts are not indexed: no thread could be started");
}

void indexer_free(struct indexer *x)
{
    if (x == NULL)
        return;
    lock_acquire(&x->lock);
    atomic_store(&x->stop, true);
    cond_signal(&x->wake);
    lock_release(&x->lock);
    thread_join(&x->thread);
    cond_fini(&x->wake);
    lock_fini(&x->lock);
    free(x);
}

void indexer_on_change(struct indexer *x)
{
    if (x == NULL)
        return;
    lock_acquire(&x->lock);
    if (x->due_us == NEVER) /* else the thread finds the later time when it wakes up */
        cond_signal(&x->wake);
    x->due_us = clock_mono_us() + REST_US;
    lock_release(&x->lock);
}

void indexer_hurry(struct indexer *x)
{
    if (x == NULL)
        return;
    lock_acquire(&x->lock);
    if (!x->is_working) {
        x->due_us = 0;
        cond_signal(&x->wake);
    }
    lock_release(&x->lock);
}

bool indexer_is_behind(struct indexer *x)
{
    lock_acquire(&x->lock);
    bool is_behind = x->is_working || x->due_us != NEVER;
    lock_release(&x->lock);
    return is_behind;
}
