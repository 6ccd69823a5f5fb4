/* Runs the lines that the user types at a peer's dashboard. Main thread, and its own threads. */
#include "screen_commands.h"

#include "p2pdi/front/batch/script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define WORKERS 4 /* the first one is for quick lines */
#define LINES_MAX 256

struct line {
    struct line *prev, *next;
    bool typed;
    char text[];
};

struct worker {
    struct screen_commands *all;
    struct thread thread;
};

struct screen_commands {
    struct events *events;
    struct peer *peer;
    void (*on_quit)(void *arg);
    void *arg;
    struct worker workers[WORKERS];

    struct lock lock; /* guards what follows */
    struct cond work;
    struct line *quick, *slow;
    size_t lines; /* that wait or are being run */
    bool stop;
};

static _Thread_local bool answering;

enum snap_level screen_commands_level(enum log_level level)
{
    static const enum snap_level levels[] = {[LOG_ERROR] = SNAP_ERROR,
                                             [LOG_WARN] = SNAP_WARN,
                                             [LOG_INFO] = SNAP_INFO,
                                             [LOG_DEBUG] = SNAP_DEBUG};

    return level == LOG_INFO && answering ? SNAP_ANSWER : levels[level];
}

/* ---- running them ---------------------------------------------------------------------------- */

/* Takes lines from one of the lists until the end. */
static void work(void *arg)
{
    struct worker *w = arg;
    struct screen_commands *all = w->all;
    struct line **list = w == &all->workers[0] ? &all->quick : &all->slow;
    struct batch_session s = {.peer = all->peer, .events = all->events, .at_prompt = true};

    lock_acquire(&all->lock);
    while (!all->stop) {
        struct line *l = *list;

        if (l == NULL) {
            cond_wait(&all->work, &all->lock);
            continue;
        }
        DL_DELETE(*list, l);
        lock_release(&all->lock);
        answering = l->typed;
        (void)!script_run_text(&s, "", 1, slice_of(l->text)); /* a failure has been reported */
        answering = false;
        free(l);
        if (s.quit)
            all->on_quit(all->arg);
        s.quit = false;
        lock_acquire(&all->lock);
        all->lines--;
    }
    lock_release(&all->lock);
}

/* ---- taking them ----------------------------------------------------------------------------- */

/* May a line take long? false with why: it makes no sense on a screen. */
static bool classify(struct slice text, bool *slow, const char **why)
{
    struct batch_text t = {.rest = text};
    struct slice one;

    while (batch_text_next(&t, &one)) {
        struct batch_command c;
        char wrong[BATCH_WHY_SIZE];
        const char *hint = NULL;
        enum di_err err = batch_command_parse(one, &c, wrong, &hint);

        batch_command_fini(&c);
        if (err != DI_OK)
            return true; /* script_run_text reports it */
        if (c.verb == BATCH_GET || c.verb == BATCH_WAIT || (c.verb == BATCH_SYNC && !c.off))
            *slow = true;
        if (c.verb == BATCH_HOLD || c.verb == BATCH_SLEEP) {
            *why = "hold and sleep are for scripts: the screen stays until q";
            return false;
        }
    }
    return true;
}

static void refuse(struct screen_commands *all, const char *why)
{
    answering = true;
    events_say(all->events, "%s", why);
    answering = false;
}

void screen_commands_put(struct screen_commands *all, const char *text, bool typed)
{
    const char *why = NULL;
    bool slow = false;
    size_t len = strlen(text);

    if (!classify(slice_of(text), &slow, &why)) {
        refuse(all, why);
        return;
    }
    struct line *l = malloc(sizeof(*l) + len + 1);
    if (l == NULL)
        return;
    memcpy(l->text, text, len + 1);
    l->typed = typed;
    lock_acquire(&all->lock);
    bool full = all->lines >= LINES_MAX;
    if (!full) {
        all->lines++;
        if (slow)
            DL_APPEND(all->slow, l);
        else
            DL_APPEND(all->quick, l);
        cond_broadcast(&all->work);
    }
    lock_release(&all->lock);
    if (full) {
        free(l);
        refuse(all, "too many commands are waiting");
    }
}

/* ---- start and end --------------------------------------------------------------------------- */

enum di_err screen_commands_start(struct events *e, struct peer *peer, void (*on_quit)(void *arg),
                                  void *arg, struct screen_commands **out)
{
    struct screen_commands *all = calloc(1, sizeof(*all));
    enum di_err err = DI_OK;

    if (all == NULL)
        return DI_NOMEM;
    all->events = e;
    all->peer = peer;
    all->on_quit = on_quit;
    all->arg = arg;
    lock_init(&all->lock);
    cond_init(&all->work);
    for (size_t i = 0; i < WORKERS && err == DI_OK; i++) {
        char name[16];

        all->workers[i].all = all;
        snprintf(name, sizeof(name), i == 0 ? "command" : "command %zu", i + 1);
        err = thread_start(&all->workers[i].thread, name, work, &all->workers[i]);
    }
    if (err == DI_OK)
        *out = all;
    else
        screen_commands_stop(all);
    return err;
}

/* The workers end once their lines are over. */
static void finish(struct screen_commands *all)
{
    struct line *l = NULL, *next = NULL;

    for (size_t i = 0; i < WORKERS; i++)
        thread_join(&all->workers[i].thread);
    DL_FOREACH_SAFE (all->quick, l, next)
        free(l);
    DL_FOREACH_SAFE (all->slow, l, next)
        free(l);
    cond_fini(&all->work);
    lock_fini(&all->lock);
    free(all);
}

static void stop_locked(struct screen_commands *all)
{
    lock_assert_held(&all->lock);
    all->stop = true;
    cond_broadcast(&all->work);
}

bool screen_commands_end(struct screen_commands *all)
{
    lock_acquire(&all->lock);
    bool idle = all->lines == 0;
    if (idle)
        stop_locked(all);
    lock_release(&all->lock);
    if (idle)
        finish(all);
    return idle;
}

void screen_commands_stop(struct screen_commands *all)
{
    if (all == NULL)
        return;
    lock_acquire(&all->lock);
    stop_locked(all);
    lock_release(&all->lock);
    peer_cancel(all->peer);
    finish(all);
}
