/*
 * One thread handles all signals with sigwait; the others block them. The first SIGINT, SIGTERM or
 * SIGHUP makes the program unregister, shut down and exit with status 130 or 143. A second one
 * terminates the process immediately, unless it is a duplicate of the first.
 */
#ifndef P2PDI_CONSOLE_SIGNALS_H
#define P2PDI_CONSOLE_SIGNALS_H

#include "p2pdi/front/console/problem.h"

/*
 * Starts the signal thread. Call it before any other thread starts. It ignores SIGPIPE, leaves
 * SIGHUP ignored under nohup, and ignores SIGTTOU if the process is in the background.
 */
enum di_err signals_start(void);
void signals_stop(void);
/* Is fd a terminal on which the process is in the background (`p2pdi rs &`, bg)? Any thread. */
bool signals_in_background(int fd);

/* Returns the exit code for the first signal (130 or 143), or 0 if none has arrived. Any thread. */
int signals_exit_code(void);
/* Returns the exit code for the first signal, or `code` if none has arrived. */
enum cli_exit signals_exit_or(enum cli_exit code);
/* Makes signals_exit_or ignore signals from now on, because the command has done its work. */
void signals_keep_exit_code(void);
/* Returns a descriptor that becomes readable once a signal has arrived. Never read from it. */
int signals_fd(void);
/*
 * Registers fn(arg), which the signal thread calls once, on the first signal. If one has already
 * arrived, fn is called immediately. fn must be quick. NULL removes the callback, and waits for a
 * running call to finish. Main thread.
 */
void signals_set_exit_callback(void (*fn)(void *arg), void *arg);

/*
 * Registers fn(arg), which the signal thread calls on each SIGIO, so that no other thread has to
 * wait for an O_ASYNC descriptor. fn must be quick. NULL removes the callback, and waits for a
 * running call to finish.
 */
void signals_set_sigio_callback(void (*fn)(void *arg), void *arg);

#endif
