/* Starts other programs. Any thread. */
#include "p2pdi/common/base/program.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/*
 * Does the program need its own session? rsync catches SIGHUP even under nohup, so only a separate
 * session protects it from our terminal's SIGHUP.
 */
static bool needs_own_session(const struct program_options *setup)
{
    struct sigaction hup;

    return setup->has_own_session || (setup->output_fd != 0 && sigaction(SIGHUP, NULL, &hup) == 0 &&
                                      hup.sa_handler == SIG_IGN);
}

int program_start(const char *const argv[], const struct program_options *setup, pid_t *pid)
{
    char *const *args = NULL; /* posix_spawnp takes a non-const argv, but does not modify it */
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t set;

    memcpy(&args, &argv, sizeof(args));
    posix_spawnattr_init(&attr);
    posix_spawnattr_setflags(&attr, (short)(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                            (needs_own_session(setup) ? POSIX_SPAWN_SETSID : 0)));
    sigemptyset(&set);
    posix_spawnattr_setsigmask(&attr, &set);
    sigaddset(&set, SIGPIPE); /* a program that writes to us must end if we are killed */
    posix_spawnattr_setsigdefault(&attr, &set);
    posix_spawn_file_actions_init(&files);
    if (setup->input_fd != 0)
        posix_spawn_file_actions_adddup2(&files, setup->input_fd, STDIN_FILENO);
    if (setup->output_fd != 0) {
        posix_spawn_file_actions_adddup2(&files, setup->output_fd, STDOUT_FILENO);
        if (setup->should_discard_stderr)
            posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
        else
            posix_spawn_file_actions_adddup2(&files, setup->output_fd, STDERR_FILENO);
    }
    system_lock_fd_creation(true);
    const int errnum = posix_spawnp(pid, argv[0], &files, &attr, args, environ);
    system_lock_fd_creation(false);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attr);
    return errnum;
}

void program_reap(pid_t pid, int *status)
{
    while (waitpid(pid, status, 0) < 0 && errno == EINTR)
        continue;
}

int program_wait(pid_t pid, bool (*should_stop)(void *arg), void *arg)
{
    bool is_signalled = false; /* SIGTERM was sent; a second one might interrupt the clean-up */
    int status = 0;

    while (waitpid(pid, &status, WNOHANG) == 0) {
        if (should_stop(arg) && !is_signalled) {
            is_signalled = kill(pid, SIGTERM) == 0;
            (void)kill(pid, SIGCONT); /* resume it if stopped, so that it handles SIGTERM */
        }
        clock_retry_sleep();
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}
