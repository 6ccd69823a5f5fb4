/*
 * Runs external programs (rsync, curl), and reads their output line by line. Runs on the caller's
 * thread.
 */
#include "subprocess.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/program.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Gives up if the program has exited; its output then shows why. */
static void write_input(int fd, struct slice input)
{
    while (input.n > 0) {
        const ssize_t n = write(fd, input.p, input.n);
        if (n > 0)
            input = slice_after(input, (size_t)n);
        else if (errno != EINTR)
            return;
    }
}

/* Starts a program with stdout and stderr redirected to one pipe. Returns 0 or an errno value. */
static int spawn_with_pipes(const char *const argv[], struct subprocess *t)
{
    int in[2] = {-1, -1}, out[2] = {-1, -1};
    int errnum = system_pipe(out) != 0 || (t->input.n > 0 && system_pipe(in) != 0) ? errno : 0;
    const struct program_options options = {.input_fd = DI_MAX(in[0], 0), .output_fd = out[1]};
    if (errnum == 0)
        errnum = program_start(argv, &options, &t->pid);
    close_if_open(in[0]);
    close_if_open(out[1]);
    if (errnum == 0)
        write_input(in[1], t->input);
    else
        close_if_open(out[0]);
    close_if_open(in[1]);
    t->output_fd = out[0];
    return errnum;
}

enum di_err subprocess_start(const struct update *u, struct subprocess *t, const char *const argv[])
{
    char hint[96];
    const int errnum = spawn_with_pipes(argv, t);
    t->line_len = 0;
    if (errnum == 0)
        return DI_OK;
    t->pid = 0;
    if (errnum != ENOENT)
        return update_fail(u, DI_NOT_FOUND, "cannot run", argv[0], strerror(errnum),
                           HINT_OTHER_SOURCE);
    (void)snprintf(hint, sizeof hint, HOST_INSTALLER " %s, or p2pdi update --from DIRECTORY",
                   argv[0]);
    return update_fail(u, DI_NOT_FOUND, "cannot run", argv[0], "it is not installed", hint);
}

static void reap(struct subprocess *t)
{
    int status = -1;
    (void)close(t->output_fd);
    program_reap(t->pid, &status);
    t->exit_status = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    t->pid = 0;
}

void subprocess_stop(struct subprocess *t)
{
    if (t->pid == 0)
        return;
    (void)kill(t->pid, SIGTERM);
    reap(t);
    t->exit_status = -1;
}

/* Passes the available output to on_line. Returns whether the program has closed its output. */
static bool read_lines(struct subprocess *t)
{
    char bytes[1 << 16]; /* the capacity of a pipe */
    const ssize_t n = read(t->output_fd, bytes, sizeof bytes);
    t->first_output_timeout_ms = 0;
    for (ssize_t i = 0; i < n; i++) {
        if (bytes[i] == '\n' || bytes[i] == '\r') {
            t->on_line(t->arg, (struct slice){t->line, t->line_len});
            t->line_len = 0;
        } else if (t->line_len < sizeof t->line) {
            t->line[t->line_len++] = bytes[i];
        }
    }
    return n <= 0;
}

bool subprocess_read(const struct update *u, struct subprocess *processes, size_t count)
{
    struct pollfd fds[1 + SUBPROCESSES_MAX] = {{.fd = u->cfg->cancel_fd, .events = POLLIN}};
    struct subprocess *silent = NULL;
    size_t running = 0;
    for (size_t i = 0; i < count; i++) {
        fds[1 + i] =
            (struct pollfd){processes[i].pid != 0 ? processes[i].output_fd : -1, POLLIN, 0};
        if (processes[i].pid != 0)
            running++;
        if (processes[i].pid != 0 && processes[i].first_output_timeout_ms > 0)
            silent = &processes[i];
    }
    if (running == 0)
        return false;
    const int ready =
        poll(fds, (nfds_t)count + 1, silent != NULL ? silent->first_output_timeout_ms : -1);
    if (fds[0].revents != 0 || (ready < 0 && errno != EINTR))
        return false;
    if (ready == 0 && silent != NULL)
        subprocess_stop(silent);
    for (size_t i = 0; i < count; i++)
        if (fds[1 + i].revents != 0 && read_lines(&processes[i]))
            reap(&processes[i]);
    return true;
}
