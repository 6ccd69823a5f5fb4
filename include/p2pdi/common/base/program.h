/* Starts other programs. Any thread. */
#ifndef P2PDI_BASE_PROGRAM_H
#define P2PDI_BASE_PROGRAM_H

#include <sys/types.h>

/* Spawn options. If all are zero, the program inherits our standard streams and terminal. */
struct program_options {
    int input_fd;               /* becomes the program's standard input */
    int output_fd;              /* becomes the program's standard output and standard error */
    bool should_discard_stderr; /* with output_fd: redirect standard error to /dev/null instead */
    bool has_own_session;       /* Ctrl-C at our terminal does not reach the program */
};

/*
 * Starts argv[0], searching PATH, without a shell. The child inherits neither our signal mask nor
 * our ignoring of SIGPIPE. The caller must wait for it. Returns 0 or an errno value.
 */
int program_start(const char *const argv[], const struct program_options *setup, pid_t *pid);
/* Blocks until a child has ended. Sets *status as waitpid does, unless that fails or status is NULL. */
void program_reap(pid_t pid, int *status);
/*
 * Waits for a program, and terminates it if should_stop, which is polled many times per second,
 * returns true. Returns the exit status, or -1 if the program was killed by a signal.
 */
int program_wait(pid_t pid, bool (*should_stop)(void *arg), void *arg);

#endif
