/* Starts other programs. Any thread. */
#ifndef P2PDI_BASE_PROGRAM_H
#define P2PDI_BASE_PROGRAM_H

#include <stdbool.h>
#include <sys/types.h>

/* Zeroed: the program has our standard streams and our terminal. */
struct program_setup {
    int input_fd;      /* becomes its standard input */
    int output_fd;     /* becomes its standard output and standard error */
    bool drops_errors; /* with output_fd: its standard error goes nowhere */
    bool own_session;  /* Ctrl-C at our terminal does not reach it */
};

/*
 * Starts argv[0], which is looked for in PATH, without a shell. It inherits neither our blocked
 * signals nor that we ignore SIGPIPE. The caller waits for it. Returns 0, or an errno.
 */
int program_start(const char *const argv[], const struct program_setup *setup, pid_t *pid);
/*
 * Waits for a program, and ends it once should_stop says so, which is asked many times a second.
 * Returns its exit code; -1 after a signal.
 */
int program_wait(pid_t pid, bool (*should_stop)(void *arg), void *arg);

#endif
