/*
 * A child process with pipes to its standard input and from its standard output; its standard error
 * goes to a file. It is killed when the thread that started it exits.
 */
#ifndef P2PDI_EXPERIMENT_CHILD_H
#define P2PDI_EXPERIMENT_CHILD_H

#include "p2pdi/common/base/buf.h"

#include <poll.h>
#include <sys/types.h>

struct child {
    pid_t pid;                /* 0: not running (never started, or reaped) */
    int stdin_fd, stdout_fd;  /* our non-blocking ends of the pipes; -1: closed */
    struct buf input, output; /* data to write to the child, and data read from it */
    bool should_close_input;  /* close `stdin_fd` once `input` is empty */
    int wait_status;          /* the status from waitpid; valid once the child is reaped */
    char log_path[4200];      /* file that receives the child's standard error */
};

/* Starts the program with argv. Call child_fini afterwards, even on failure. */
enum di_err child_start(struct child *c, const char *program, const char *const argv[],
                        const char *log);
/* Initialises the struct, so that child_fini is safe even if the child is never started. */
void child_init(struct child *c);
/* Kills the child if it is still running, reaps it, and closes its pipes. */
void child_fini(struct child *c);

/* Closes the child's standard input once all queued bytes are written. */
void child_close_input(struct child *c);

/* Fills in the poll entries for the child's input and output. Pass them to child_handle_io after poll. */
void child_fill_pollfds(const struct child *c, struct pollfd fds[2]);
/*
 * Writes and reads without blocking. Fails with DI_NOMEM, DI_LIMIT (line too long) or a system
 * error.
 */
enum di_err child_handle_io(struct child *c, const struct pollfd fds[2]);
/*
 * Reaps the child if it has exited and its output is closed, and sets c->wait_status. Returns true
 * only from the call that reaps it. Never blocks.
 */
bool child_reap(struct child *c);
/* Copies the last line of the child's standard error, after text_sanitise; "" if there is none. */
void child_last_error_line(const struct child *c, char out[200]);

#endif
