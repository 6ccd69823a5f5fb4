/*
 * A queue of text for standard output and standard error. The thread "output" writes it. So a pipe
 * that nobody reads, or a stopped terminal, blocks no other thread as long as the queue has room.
 * Any thread may call these functions, except the first and the last one.
 */
#ifndef P2PDI_CONSOLE_EVENT_WRITER_H
#define P2PDI_CONSOLE_EVENT_WRITER_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/thread.h"

#include <stddef.h>

/* Bytes in the queue. A longer text waits until the queue is empty. */
#define EVENT_WRITER_MAX ((size_t)4 << 20)

/* Text that goes to one stream, behind that of the run before it. */
struct event_run {
    int fd;
    size_t len;
};

struct event_writer {
    struct thread thread;   /* if it could not start, event_writer_put writes */
    struct lock lock;       /* guards what follows */
    struct cond more;       /* text has come, or the end */
    struct cond less;       /* the thread has written a text */
    struct buf text;        /* waits to be written */
    struct event_run *runs; /* what it consists of */
    size_t run_count, run_cap;
    size_t bytes; /* waiting and being written */
    bool hurry;   /* some of it must go out at once, or somebody waits for it */
    bool closing, ended;
    bool broken;           /* writing to standard output failed */
    bool gone;             /* because its reader went away */
    _Atomic(bool) gave_up; /* after a signal: what is left is dropped */
};

void event_writer_init(struct event_writer *w);
/*
 * Copies the text into the queue. It comes out whole and in order. Without hurry it may wait a tenth
 * of a second, to be written together with what follows. If the queue is full the caller waits,
 * but at most half a second after a signal that ends the program; then the rest is dropped.
 */
void event_writer_put(struct event_writer *w, int fd, const char *text, size_t len, bool hurry);
/* Notes that something is missing on standard output, for want of memory. */
void event_writer_break(struct event_writer *w);
/* Waits until everything is written, or the time after a signal is over. */
void event_writer_flush(struct event_writer *w);
/* The same, and ends the thread. false: standard output could not be written, although its reader
 * has not gone away. */
bool event_writer_fini(struct event_writer *w) DI_MUST_CHECK;

#endif
