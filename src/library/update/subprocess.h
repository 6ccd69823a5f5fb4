/* Runs external programs (rsync, curl), and reads their output by lines. The caller's thread. */
#ifndef P2PDI_UPDATE_SUBPROCESS_H
#define P2PDI_UPDATE_SUBPROCESS_H

#include "run.h"

#include <sys/types.h>

#define TOOLS_MAX 4 /* programs that run at the same time */

/* Begin with all zero, and set on_line and arg. */
struct subprocess {
    void (*on_line)(void *arg, struct slice line);
    void *arg;
    int timeout_ms; /* the program is stopped unless it prints within this time; 0: never */

    pid_t pid;  /* 0: the program is not running */
    int status; /* exit status, once the program has ended; -1: killed by a signal */

    /* Private. */
    int fd;
    char line[512];
    size_t len;
};

/* Starts a program. If that fails, describes why in u->result and returns DI_NOT_FOUND. */
enum di_err subprocess_start(const struct update *u, struct subprocess *t, const char *const argv[])
    DI_MUST_CHECK;
/* Waits until a program says something or ends. false: none runs, or the update is cancelled. */
bool subprocess_read(const struct update *u, struct subprocess *tools, size_t count);
/* Ends the program if it runs. */
void subprocess_stop(struct subprocess *t);

#endif
