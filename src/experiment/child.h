/*
 * A child process with a pipe to its standard input and one from its standard output; its standard
 * error goes to a file. It dies with the thread that started it.
 */
#ifndef P2PDI_EXPERIMENT_CHILD_H
#define P2PDI_EXPERIMENT_CHILD_H

#include "p2pdi/common/base/buf.h"

#include <poll.h>
#include <stdbool.h>
#include <sys/types.h>

struct child {
    pid_t pid;   /* 0: not running (never started, or reaped) */
    int in, out; /* pipes to the child's input and from its output; non-blocking; -1: closed */
    struct buf to, from; /* lines queued for the child's input, and read from its output */
    bool closing;        /* close the pipe `in` as soon as the buffer `to` is empty */
    int status;          /* the status from waitpid; valid once the child is reaped */
    char log[4200];      /* path of the file that gets the child's standard error */
};

/* Starts the program with argv. Call child_fini afterwards, also after a failure. */
enum di_err child_start(struct child *c, const char *program, const char *const argv[],
                        const char *log) DI_MUST_CHECK;
/* Initialises the struct, so that child_fini is safe even if the child is never started. */
void child_init(struct child *c);
/* Kills the child if it runs, reaps it, and closes its pipes. */
void child_fini(struct child *c);

/* Closes the child's standard input once all queued bytes are written. */
void child_close_input(struct child *c);

/* Fills in the poll entries for the child's input and output. Pass them to child_handle after poll. */
void child_poll(const struct child *c, struct pollfd fds[2]);
/*
 * Writes and reads without blocking. Fails with DI_NOMEM, DI_LIMIT (an endless line) or a system
 * error.
 */
enum di_err child_handle(struct child *c, const struct pollfd fds[2]) DI_MUST_CHECK;
/*
 * Reaps the child if it and its output have ended; only that call returns true. Sets c->status. Never
 * waits.
 */
bool child_reap(struct child *c);
/* Copies the last line of the child's standard error, after text_clean; "" if there is none. */
void child_last_words(const struct child *c, char out[200]);

#endif
