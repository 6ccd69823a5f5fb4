/*
 * A queue of text for standard output and standard error, drained by the "output" thread. An unread
 * pipe or a stopped terminal therefore blocks no other thread while the queue has room. Any thread
 * may call these functions, except event_writer_init and event_writer_fini.
 */
#ifndef P2PDI_CONSOLE_EVENT_WRITER_H
#define P2PDI_CONSOLE_EVENT_WRITER_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/thread.h"

#include <stddef.h>

/* Queue capacity in bytes. A larger message is accepted only when the queue is empty. */
#define EVENT_WRITER_MAX ((size_t)4 << 20)

/* Consecutive bytes of the queued text that go to the same stream. */
struct event_segment {
    int fd;
    size_t len;
};

struct event_writer {
    struct thread thread;     /* if it failed to start, event_writer_enqueue writes directly */
    struct lock lock;         /* guards the fields below */
    struct cond text_queued;  /* signalled when text is queued, or the writer is closing */
    struct cond text_written; /* signalled when the thread has written some text */
    struct buf text;          /* queued output that has not been written yet */
    struct event_segment *segments; /* the stream of each part of `text`, in order */
    size_t segment_count, segment_cap;
    size_t queued_bytes; /* queued bytes, including those being written */
    bool is_urgent;      /* some queued text is urgent, or a caller is waiting */
    bool is_closing, has_exited;
    bool has_stdout_failed;   /* writing to standard output failed */
    bool is_stdout_closed;    /* the reader of standard output has closed it (EPIPE) */
    _Atomic(bool) is_aborted; /* the grace period after a signal is over: queued text is dropped */
};

void event_writer_init(struct event_writer *w);
/*
 * Copies `text` into the queue. Messages are written intact and in order. Unless `is_urgent` is
 * set, the write may be delayed by 100 ms to batch it with later ones. Blocks while the queue is
 * full, but for at most 500 ms after a terminating signal; the remaining output is then dropped.
 */
void event_writer_enqueue(struct event_writer *w, int fd, const char *text, size_t len,
                          bool is_urgent);
/* Marks standard output as failed. Called when output was lost for lack of memory. */
void event_writer_set_failed(struct event_writer *w);
/* Waits until everything is written, but at most half a second after a terminating signal. */
void event_writer_flush(struct event_writer *w);
/*
 * Flushes the queue and stops the thread. Returns false if writing to standard output failed,
 * unless the reader closed it.
 */
[[nodiscard]] bool event_writer_fini(struct event_writer *w);

#endif
