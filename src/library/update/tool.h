/* Runs programs of the system, and reads what they say. The caller's thread. */
#ifndef P2PDI_UPDATE_TOOL_H
#define P2PDI_UPDATE_TOOL_H

#include "run.h"

#include <sys/types.h>

#define TOOLS_MAX 4 /* at a time */

/* Begin with all zero, and set on_line and arg. */
struct tool {
    void (*on_line)(void *arg, struct slice line);
    void *arg;
    int timeout_ms; /* it is ended unless it says something within that time; 0: never */

    pid_t pid;  /* 0: it does not run */
    int status; /* once it has ended; -1: by a signal */

    /* Private. */
    int fd;
    char line[512];
    size_t len;
};

/* Starts a program. DI_NOT_FOUND, with the failure described. */
enum di_err tool_start(const struct update *u, struct tool *t, const char *const argv[])
    DI_MUST_CHECK;
/* Waits until a program says something or ends. false: none runs, or the update is cancelled. */
bool tool_read(const struct update *u, struct tool *tools, size_t count);
/* Ends the program if it runs. */
void tool_stop(struct tool *t);

#endif
