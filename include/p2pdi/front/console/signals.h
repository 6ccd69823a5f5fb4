/*
 * One thread takes all signals with sigwait; the others block them. The first SIGINT, SIGTERM or
 * SIGHUP asks the program to leave, close and exit with 130 or 143. The second one, unless it is a
 * repetition of the first, ends the process at once.
 */
#ifndef P2PDI_CONSOLE_SIGNALS_H
#define P2PDI_CONSOLE_SIGNALS_H

#include "p2pdi/front/console/problem.h"

#include <stdbool.h>

/*
 * Starts the signal thread. Call it before any other thread starts. It ignores SIGPIPE, leaves
 * SIGHUP ignored under nohup, and ignores SIGTTOU if the process is in the background.
 */
enum di_err signals_start(void) DI_MUST_CHECK;
void signals_stop(void);
/* Is fd a terminal, and the process in its background, as after `p2pdi rs &` or bg? Any thread. */
bool signals_in_background(int fd);

/* The exit code of the first signal, 130 or 143; 0: none has come. Any thread. */
int signals_exit_code(void);
/* Returns the exit code of the first signal, or `code` if no signal has come. */
enum cli_exit signals_exit_or(enum cli_exit code);
/* Makes signals_exit_or ignore signals from now on, because the command has done its work. */
void signals_keep_exit_code(void);
/* A descriptor that is readable once a signal has come. Never read from it. */
int signals_fd(void);
/*
 * Has the signal thread call fn(arg) once when the first signal comes; if one has come, this calls
 * it at once. fn must be quick. With NULL no function is called, and none is running when this
 * returns. Main thread.
 */
void signals_notify(void (*fn)(void *arg), void *arg);

/*
 * Has the signal thread call fn(arg) each time SIGIO comes: a descriptor with O_ASYNC has become
 * ready. So no other thread has to wait for it. fn must be quick. With NULL no function is called,
 * and none is running when this returns.
 */
void signals_on_ready(void (*fn)(void *arg), void *arg);

#endif
