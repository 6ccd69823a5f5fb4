/* Queues text for the standard streams. The thread "output" writes it without holding the lock. */
#include "p2pdi/front/console/event_writer.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOOK_US (50 * CLOCK_US_PER_MS)   /* a waiting caller checks for a signal this often */
#define GRACE_US (500 * CLOCK_US_PER_MS) /* time left for writing after a terminating signal */
#define KICK_US (20 * CLOCK_US_PER_MS)
#define KICK_SIGNAL SIGUSR2
/* Text that is not urgent waits this long after the last write, so that lines are batched. */
#define GATHER_US (100 * CLOCK_US_PER_MS)
#define PIECE_BYTES ((size_t)64 << 10)

/* Returns 0 or an errno. */
static int write_all(struct event_writer *w, int fd, const char *bytes, size_t len)
{
    while (len > 0 && !w->gave_up) {
        ssize_t n = write(fd, bytes, len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return errno;
        bytes += n;
        len -= (size_t)n;
    }
    return 0;
}

static void note_error_locked(struct event_writer *w, int fd, int errnum)
{
    if (errnum == 0 || fd != STDOUT_FILENO || w->broken)
        return;
    w->broken = true;
    w->gone = errnum == EPIPE;
}

/* Takes all queued text and writes it. Each written piece makes room in the queue. */
static void write_locked(struct event_writer *w)
{
    struct buf text = w->text;
    struct event_run *runs = w->runs;
    size_t count = w->run_count, at = 0;

    buf_init(&w->text, SIZE_MAX);
    w->runs = NULL;
    w->run_count = w->run_cap = 0;
    w->hurry = false;
    for (size_t i = 0; i < count;) {
        size_t len = DI_MIN(runs[i].len, PIECE_BYTES);
        int errnum = 0;
        if (runs[i].fd != STDOUT_FILENO || !w->broken) {
            lock_release(&w->lock);
            errnum = write_all(w, runs[i].fd, buf_bytes(&text) + at, len);
            lock_acquire(&w->lock);
        }
        note_error_locked(w, runs[i].fd, errnum);
        at += len;
        runs[i].len -= len;
        w->bytes -= len;
        cond_broadcast(&w->less);
        if (runs[i].len == 0)
            i++;
    }
    buf_fini(&text);
    free(runs);
}

static void run(void *arg)
{
    struct event_writer *w = arg;
    sigset_t kick;

    sigemptyset(&kick);
    sigaddset(&kick, KICK_SIGNAL);
    (void)pthread_sigmask(SIG_UNBLOCK, &kick, NULL);
    int64_t due_us = 0;
    lock_acquire(&w->lock);
    while (!w->gave_up && (w->run_count > 0 || !w->closing)) {
        if (w->run_count == 0) {
            cond_wait(&w->more, &w->lock);
        } else if (!w->hurry && !w->closing && clock_mono_us() < due_us) {
            (void)cond_wait_until(&w->more, &w->lock, due_us);
        } else {
            write_locked(w);
            due_us = clock_mono_us() + GATHER_US;
        }
    }
    w->ended = true;
    cond_broadcast(&w->less);
    lock_release(&w->lock);
}

/*
 * Waits briefly for the thread to write. *until_us starts as 0, and becomes a deadline once a
 * terminating signal has come. Returns false after that deadline.
 */
static bool wait_locked(struct event_writer *w, int64_t *until_us)
{
    int64_t now_us = clock_mono_us();

    if (*until_us == 0 && signals_exit_code() != 0)
        *until_us = now_us + GRACE_US;
    if (*until_us != 0 && now_us >= *until_us)
        w->gave_up = true;
    if (w->gave_up)
        return false;
    w->hurry = true;
    cond_signal(&w->more);
    (void)cond_wait_until(&w->less, &w->lock, now_us + LOOK_US);
    return true;
}

static void append_locked(struct event_writer *w, int fd, const char *text, size_t len, bool hurry)
{
    bool is_first = w->run_count == 0;

    if (is_first || w->runs[w->run_count - 1].fd != fd) {
        if (!ARRAY_ROOM(w->runs, w->run_count, w->run_cap)) {
            note_error_locked(w, fd, ENOMEM);
            return;
        }
        w->runs[w->run_count++] = (struct event_run){.fd = fd};
    }
    buf_append(&w->text, text, len);
    if (buf_status(&w->text) != DI_OK) {
        note_error_locked(w, fd, ENOMEM);
        return;
    }
    w->runs[w->run_count - 1].len += len;
    w->bytes += len;
    if (is_first || (hurry && !w->hurry))
        cond_signal(&w->more);
    w->hurry = w->hurry || hurry;
}

void event_writer_put(struct event_writer *w, int fd, const char *text, size_t len, bool hurry)
{
    int64_t until_us = 0;

    lock_acquire(&w->lock);
    while (w->bytes > 0 && w->bytes + len > EVENT_WRITER_MAX && wait_locked(w, &until_us))
        ;
    bool is_wanted = len > 0 && !w->gave_up && !(fd == STDOUT_FILENO && w->broken);
    if (is_wanted && w->thread.started)
        append_locked(w, fd, text, len, hurry);
    else if (is_wanted)
        note_error_locked(w, fd, write_all(w, fd, text, len));
    lock_release(&w->lock);
}

void event_writer_break(struct event_writer *w)
{
    lock_acquire(&w->lock);
    note_error_locked(w, STDOUT_FILENO, ENOMEM);
    lock_release(&w->lock);
}

void event_writer_flush(struct event_writer *w)
{
    int64_t until_us = 0;

    lock_acquire(&w->lock);
    while (w->bytes > 0 && wait_locked(w, &until_us))
        ;
    lock_release(&w->lock);
}

void event_writer_init(struct event_writer *w)
{
    *w = (struct event_writer){.runs = NULL};
    buf_init(&w->text, SIZE_MAX);
    lock_init(&w->lock);
    cond_init(&w->more);
    cond_init(&w->less);
    if (thread_start(&w->thread, "output", run, w) != DI_OK)
        w->thread.started = false;
}

static void wake(int sig)
{
    (void)sig;
}

/*
 * Interrupts a write that is stuck because nobody reads. The signal is sent again and again, since
 * the first one may come just before the write begins.
 */
static void kick_locked(struct event_writer *w)
{
    struct sigaction a = {.sa_handler = wake};

    sigemptyset(&a.sa_mask);
    (void)sigaction(KICK_SIGNAL, &a, NULL);
    while (!w->ended) {
        (void)pthread_kill(w->thread.id, KICK_SIGNAL);
        (void)cond_wait_until(&w->less, &w->lock, clock_mono_us() + KICK_US);
    }
}

bool event_writer_fini(struct event_writer *w)
{
    int64_t until_us = 0;

    lock_acquire(&w->lock);
    w->closing = true;
    cond_signal(&w->more);
    while (w->thread.started && !w->ended && wait_locked(w, &until_us))
        ;
    if (w->thread.started && !w->ended)
        kick_locked(w);
    lock_release(&w->lock);
    thread_join(&w->thread);
    buf_fini(&w->text);
    free(w->runs);
    cond_fini(&w->less);
    cond_fini(&w->more);
    lock_fini(&w->lock);
    return !w->broken || w->gone || w->gave_up;
}
