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

#define SIGNAL_POLL_US (50 * CLOCK_US_PER_MS) /* a waiting caller checks for a signal this often */
#define GRACE_US (500 * CLOCK_US_PER_MS) /* time allowed for writing after a terminating signal */
#define KICK_US (20 * CLOCK_US_PER_MS)
#define KICK_SIGNAL SIGUSR2
/* Text that is not urgent waits this long after the last write, so that lines are batched. */
#define BATCH_DELAY_US (100 * CLOCK_US_PER_MS)
#define CHUNK_BYTES ((size_t)64 << 10)

/* Writes all bytes, unless the writer is aborted. Returns 0 or an errno value. */
static int write_all(struct event_writer *w, int fd, const char *bytes, size_t len)
{
    while (len > 0 && !w->is_aborted) {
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

static void record_error_locked(struct event_writer *w, int fd, int errnum)
{
    if (errnum == 0 || fd != STDOUT_FILENO || w->has_stdout_failed)
        return;
    w->has_stdout_failed = true;
    w->is_stdout_closed = errnum == EPIPE;
}

/* Dequeues and writes all queued text. Each chunk written frees space in the queue. */
static void write_locked(struct event_writer *w)
{
    struct buf text = w->text;
    struct event_segment *runs = w->segments;
    size_t count = w->segment_count, at = 0;

    buf_init(&w->text, SIZE_MAX);
    w->segments = NULL;
    w->segment_count = w->segment_cap = 0;
    w->is_urgent = false;
    for (size_t i = 0; i < count;) {
        size_t len = DI_MIN(runs[i].len, CHUNK_BYTES);
        int errnum = 0;
        if (runs[i].fd != STDOUT_FILENO || !w->has_stdout_failed) {
            lock_release(&w->lock);
            errnum = write_all(w, runs[i].fd, buf_bytes(&text) + at, len);
            lock_acquire(&w->lock);
        }
        record_error_locked(w, runs[i].fd, errnum);
        at += len;
        runs[i].len -= len;
        w->queued_bytes -= len;
        cond_broadcast(&w->text_written);
        if (runs[i].len == 0)
            i++;
    }
    buf_fini(&text);
    free(runs);
}

static void writer_main(void *arg)
{
    struct event_writer *w = arg;
    sigset_t kick;

    sigemptyset(&kick);
    sigaddset(&kick, KICK_SIGNAL);
    (void)pthread_sigmask(SIG_UNBLOCK, &kick, NULL);
    int64_t due_us = 0;
    lock_acquire(&w->lock);
    while (!w->is_aborted && (w->segment_count > 0 || !w->is_closing)) {
        if (w->segment_count == 0) {
            cond_wait(&w->text_queued, &w->lock);
        } else if (!w->is_urgent && !w->is_closing && clock_mono_us() < due_us) {
            (void)cond_wait_until(&w->text_queued, &w->lock, due_us);
        } else {
            write_locked(w);
            due_us = clock_mono_us() + BATCH_DELAY_US;
        }
    }
    w->has_exited = true;
    cond_broadcast(&w->text_written);
    lock_release(&w->lock);
}

/*
 * Waits briefly for the thread to write. *until_us starts as 0, and becomes a deadline once a
 * terminating signal has arrived. Returns false after that deadline.
 */
static bool wait_for_write_locked(struct event_writer *w, int64_t *until_us)
{
    int64_t now_us = clock_mono_us();

    if (*until_us == 0 && signals_exit_code() != 0)
        *until_us = now_us + GRACE_US;
    if (*until_us != 0 && now_us >= *until_us)
        w->is_aborted = true;
    if (w->is_aborted)
        return false;
    w->is_urgent = true;
    cond_signal(&w->text_queued);
    (void)cond_wait_until(&w->text_written, &w->lock, now_us + SIGNAL_POLL_US);
    return true;
}

static void append_locked(struct event_writer *w, int fd, const char *text, size_t len,
                          bool is_urgent)
{
    bool is_first = w->segment_count == 0;

    if (is_first || w->segments[w->segment_count - 1].fd != fd) {
        if (!ARRAY_ROOM(w->segments, w->segment_count, w->segment_cap)) {
            record_error_locked(w, fd, ENOMEM);
            return;
        }
        w->segments[w->segment_count++] = (struct event_segment){.fd = fd};
    }
    buf_append(&w->text, text, len);
    if (buf_status(&w->text) != DI_OK) {
        record_error_locked(w, fd, ENOMEM);
        return;
    }
    w->segments[w->segment_count - 1].len += len;
    w->queued_bytes += len;
    if (is_first || (is_urgent && !w->is_urgent))
        cond_signal(&w->text_queued);
    w->is_urgent = w->is_urgent || is_urgent;
}

void event_writer_enqueue(struct event_writer *w, int fd, const char *text, size_t len,
                          bool is_urgent)
{
    int64_t until_us = 0;

    lock_acquire(&w->lock);
    while (w->queued_bytes > 0 && w->queued_bytes + len > EVENT_WRITER_MAX &&
           wait_for_write_locked(w, &until_us))
        ;
    bool is_wanted = len > 0 && !w->is_aborted && !(fd == STDOUT_FILENO && w->has_stdout_failed);
    if (is_wanted && w->thread.is_started)
        append_locked(w, fd, text, len, is_urgent);
    else if (is_wanted)
        record_error_locked(w, fd, write_all(w, fd, text, len));
    lock_release(&w->lock);
}

void event_writer_set_failed(struct event_writer *w)
{
    lock_acquire(&w->lock);
    record_error_locked(w, STDOUT_FILENO, ENOMEM);
    lock_release(&w->lock);
}

void event_writer_flush(struct event_writer *w)
{
    int64_t until_us = 0;

    lock_acquire(&w->lock);
    while (w->queued_bytes > 0 && wait_for_write_locked(w, &until_us))
        ;
    lock_release(&w->lock);
}

void event_writer_init(struct event_writer *w)
{
    *w = (struct event_writer){.segments = NULL};
    buf_init(&w->text, SIZE_MAX);
    lock_init(&w->lock);
    cond_init(&w->text_queued);
    cond_init(&w->text_written);
    if (thread_start(&w->thread, "output", writer_main, w) != DI_OK)
        w->thread.is_started = false;
}

static void on_interrupt_signal(int sig)
{
    (void)sig;
}

/*
 * Interrupts a write that is blocked because nobody is reading. The signal is sent repeatedly,
 * since the first one may arrive just before the write begins.
 */
static void interrupt_write_locked(struct event_writer *w)
{
    struct sigaction a = {.sa_handler = on_interrupt_signal};

    sigemptyset(&a.sa_mask);
    (void)sigaction(KICK_SIGNAL, &a, NULL);
    while (!w->has_exited) {
        (void)pthread_kill(w->thread.id, KICK_SIGNAL);
        (void)cond_wait_until(&w->text_written, &w->lock, clock_mono_us() + KICK_US);
    }
}

bool event_writer_fini(struct event_writer *w)
{
    int64_t until_us = 0;

    lock_acquire(&w->lock);
    w->is_closing = true;
    cond_signal(&w->text_queued);
    while (w->thread.is_started && !w->has_exited && wait_for_write_locked(w, &until_us))
        ;
    if (w->thread.is_started && !w->has_exited)
        interrupt_write_locked(w);
    lock_release(&w->lock);
    thread_join(&w->thread);
    buf_fini(&w->text);
    free(w->segments);
    cond_fini(&w->text_written);
    cond_fini(&w->text_queued);
    lock_fini(&w->lock);
    return !w->has_stdout_failed || w->is_stdout_closed || w->is_aborted;
}
