/* Starts other programs. Any thread. */
#ifndef P2PDI_BASE_PROGRAM_H
#define P2PDI_BASE_PROGRAM_H

#include <stdbool.h>
#include <sys/types.h>

/* How to start a program. With all fields zero, it inherits our standard streams and terminal. */
struct program_setup {
    int input_fd;      /* becomes the program's standard input */
    int output_fd;     /* becomes the program's standard output and standard error */
    bool drops_errors; /* with output_fd: standard error goes to /dev/null instead */
    bool own_session;  /* Ctrl-C at our terminal does not reach the program */
};

/*
 * Starts argv[0], which is looked for in PATH, without a shell. It inherits neither our blocked
 * signals nor that we ignore SIGPIPE. The caller waits for it. Returns 0, or an errno.
 */
int program_start(const char *const argv[], const struct program_setup *setup, pid_t *pid);
/* Blocks until a child has ended. Sets *status as waitpid does, unless that fails or status is NULL. */
void program_reap(pid_t pid, int *status);
/*
 * Waits for a program, and ends it once should_stop says so, which is asked many times a second.
 * Returns its exit code; -1 after a signal.
 */
int program_wait(pid_t pid, bool (*should_stop)(void *arg), void *arg);

#endif
