/*
 * Runs external programs (rsync, curl), and reads their output line by line. Runs on the caller's
 * thread.
 */
#ifndef P2PDI_UPDATE_SUBPROCESS_H
#define P2PDI_UPDATE_SUBPROCESS_H

#include "update_state.h"

#include <sys/types.h>

#define SUBPROCESSES_MAX 4 /* maximum number of concurrent programs */

/* Zero-initialise this, then set on_line and arg. */
struct subprocess {
    void (*on_line)(void *arg, struct slice line);
    void *arg;
    /* Written by subprocess_start, so the program must read it first. Empty: it inherits our stdin. */
    struct slice input;
    int first_output_timeout_ms; /* stop the program if no output arrives in time; 0: no limit */

    pid_t pid;       /* 0: the program is not running */
    int exit_status; /* valid once it has exited; -1 if killed by a signal */

    /* Private. */
    int output_fd;
    char line[512];
    size_t line_len;
};

/* Starts a program. If that fails, describes why in u->result and returns DI_NOT_FOUND. */
enum di_err subprocess_start(const struct update *u, struct subprocess *t,
                             const char *const argv[]);
/*
 * Waits until a program produces output or exits. Returns false if none is running, or if the
 * update is cancelled.
 */
bool subprocess_read(const struct update *u, struct subprocess *processes, size_t count);
/* Terminates the program if it is running. */
void subprocess_stop(struct subprocess *t);

#endif
