/*
 * A queue of text for standard output and standard error. The thread "output" writes it. So a pipe
 * that nobody reads, or a stopped terminal, blocks no other thread as long as the queue has room.
 * Any thread may call these functions, except event_writer_init and event_writer_fini.
 */
#ifndef P2PDI_CONSOLE_EVENT_WRITER_H
#define P2PDI_CONSOLE_EVENT_WRITER_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/thread.h"

#include <stddef.h>

/* The queue's limit in bytes. A longer text waits until the queue is empty. */
#define EVENT_WRITER_MAX ((size_t)4 << 20)

/* A run: consecutive bytes of the queued text that go to the same stream. */
struct event_run {
    int fd;
    size_t len;
};

struct event_writer {
    struct thread thread;   /* if it could not start, event_writer_put writes directly */
    struct lock lock;       /* guards what follows */
    struct cond more;       /* signalled when text is queued, or the writer is closing */
    struct cond less;       /* signalled when the thread has written some text */
    struct buf text;        /* waits to be written */
    struct event_run *runs; /* the stream of each part of `text`, in order */
    size_t run_count, run_cap;
    size_t bytes; /* queued bytes, including those being written */
    bool hurry;   /* some queued text is urgent, or a caller waits for the queue */
    bool closing, ended;
    bool broken;           /* writing to standard output failed */
    bool gone;             /* the reader of standard output has closed it (EPIPE) */
    _Atomic(bool) gave_up; /* the grace period after a signal is over: queued text is dropped */
};

void event_writer_init(struct event_writer *w);
/*
 * Copies the text into the queue. It comes out whole and in order. Without hurry it may wait a tenth
 * of a second, to be written together with what follows. If the queue is full the caller waits,
 * but at most half a second after a signal that ends the program; then the rest is dropped.
 */
void event_writer_put(struct event_writer *w, int fd, const char *text, size_t len, bool hurry);
/* Marks standard output as failed, because a text was lost for lack of memory. */
void event_writer_break(struct event_writer *w);
/* Waits until everything is written, but at most half a second after a terminating signal. */
void event_writer_flush(struct event_writer *w);
/*
 * Flushes the queue and ends the thread. Returns false if standard output could not be written,
 * unless its reader has closed it.
 */
bool event_writer_fini(struct event_writer *w) DI_MUST_CHECK;

#endif
