/* The thread "signals" waits for signals. */
#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/widget/terminal.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>
#include <unistd.h>

/*
 * timeout(1) and others signal both the process and its group, so a signal repeated within this
 * window counts only once.
 */
#define DUPLICATE_WINDOW_US (100 * CLOCK_US_PER_MS)

static sigset_t handled_signals;
static struct thread signal_thread;
static struct wake_fd signal_wake = {-1, -1};
static _Atomic(int) exit_code;
static atomic_bool keeps_exit_code;
static atomic_bool is_stopping;

/* A function that the signal thread calls while it holds `lock`. */
struct callback {
    struct lock lock;
    void (*fn)(void *arg); /* may be NULL */
    void *arg;
};
static struct callback first_signal_callback = {.lock = LOCK_INITIALIZER};
static struct callback sigio_callback = {.lock = LOCK_INITIALIZER};

static void set_callback(struct callback *c, void (*fn)(void *arg), void *arg)
{
    lock_acquire(&c->lock);
    c->fn = fn;
    c->arg = arg;
    lock_release(&c->lock);
}

static void run_callback(struct callback *c, bool once)
{
    lock_acquire(&c->lock);
    if (c->fn != NULL)
        c->fn(c->arg);
    if (once)
        c->fn = NULL;
    lock_release(&c->lock);
}

static void wait_for_signals(void *arg)
{
    int first_sig = 0;
    int64_t first_us = 0;

    (void)arg;
    for (;;) {
        int sig = 0;
        if (sigwait(&handled_signals, &sig) != 0)
            continue;
        if (sig == SIGUSR1 && is_stopping)
            return;
        if (sig == SIGUSR1)
            continue; /* this SIGUSR1 is not from signals_stop */
        if (sig == SIGIO) {
            run_callback(&sigio_callback, false);
            continue;
        }
        if (sig == first_sig && clock_mono_us() - first_us < DUPLICATE_WINDOW_US)
            continue;
        int code = sig == SIGINT ? 130 : 143;
        int none = 0;
        if (!atomic_compare_exchange_strong(&exit_code, &none, code)) {
            terminal_restore(); /* second signal: restore the terminal and exit at once */
            _exit(code);
        }
        first_sig = sig;
        first_us = clock_mono_us();
        terminal_arm_watchdog();
        wake_fd_signal(signal_wake);
        run_callback(&first_signal_callback, true);
    }
}

static void noop_handler(int sig)
{
    (void)sig;
}

enum di_err signals_start(void)
{
    struct sigaction hup;

    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN); /* a write beyond ulimit -f then fails, as on a full disk */
    if (signals_in_background(STDOUT_FILENO) || signals_in_background(STDERR_FILENO))
        (void)signal(SIGTTOU, SIG_IGN); /* with `stty tostop`, each write would stop the process */
    sigemptyset(&handled_signals);
    sigaddset(&handled_signals, SIGINT);
    sigaddset(&handled_signals, SIGTERM);
    sigaddset(&handled_signals, SIGUSR1);
    sigaddset(&handled_signals, SIGIO);
    /*
     * Background jobs start with SIGINT ignored, but `kill -INT` must still end the program. Only
     * an ignored SIGHUP (nohup) stays ignored.
     */
    if (sigaction(SIGHUP, NULL, &hup) == 0 && hup.sa_handler != SIG_IGN)
        sigaddset(&handled_signals, SIGHUP);
    if (pthread_sigmask(SIG_BLOCK, &handled_signals, NULL) != 0)
        return DI_INVALID;
    /*
     * Stop ignoring these signals, or the system may discard them before sigwait sees them. This is
     * safe, since they are already blocked.
     */
    (void)signal(SIGINT, SIG_DFL);
    (void)signal(SIGTERM, SIG_DFL);
    (void)signal(SIGIO, noop_handler); /* macOS ignores SIGIO by default */
    if (wake_fd_open(&signal_wake) != 0)
        return di_err_from_errno(errno);
    return thread_start(&signal_thread, "signals", wait_for_signals, NULL);
}

bool signals_in_background(int fd)
{
    pid_t group = tcgetpgrp(fd); /* -1: fd is not the controlling terminal */

    return group >= 0 && group != getpgrp();
}

void signals_stop(void)
{
    is_stopping = true;
    if (signal_thread.is_started)
        (void)pthread_kill(signal_thread.id, SIGUSR1);
    thread_join(&signal_thread);
    is_stopping = false;
    wake_fd_close(signal_wake);
    signal_wake = (struct wake_fd){-1, -1};
}

int signals_exit_code(void)
{
    return atomic_load(&exit_code);
}

enum cli_exit signals_exit_or(enum cli_exit code)
{
    int by_signal = signals_exit_code();
    return by_signal == 0 || keeps_exit_code ? code : (enum cli_exit)by_signal;
}

void signals_keep_exit_code(void)
{
    keeps_exit_code = true;
}

int signals_fd(void)
{
    return signal_wake.fd;
}

void signals_set_exit_callback(void (*fn)(void *arg), void *arg)
{
    set_callback(&first_signal_callback, fn, arg);
    if (signals_exit_code() != 0)
        run_callback(&first_signal_callback, true);
}

void signals_set_sigio_callback(void (*fn)(void *arg), void *arg)
{
    set_callback(&sigio_callback, fn, arg);
}
