/*
 * Starts child processes and does non-blocking I/O on their pipes. Runs on the experiment thread.
 */
#include "child.h"

#include "p2pdi/common/base/program.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define LINE_BYTES_MAX (4u << 20)

void child_init(struct child *c)
{
    *c = (struct child){.stdin_fd = -1, .stdout_fd = -1};
    buf_init(&c->input, LINE_BYTES_MAX);
    buf_init(&c->output, LINE_BYTES_MAX);
}

/*
 * Sets up the child and executes the program. The parent may have threads, so only async-signal-safe
 * calls are allowed here.
 */
static void exec_child(const char *program, const char *const argv[], const int fds[3],
                       pid_t parent)
{
    union {
        const char *const *as_const;
        char *const *as_mutable; /* execvp does not modify argv, but its parameter is not const */
    } args = {argv};
    sigset_t none;

    /*
     * A separate process group shields the child from Ctrl-C; the parent handles it and stops its
     * children.
     */
    setpgid(0, 0);
    system_exit_with_parent(parent);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    signal(SIGPIPE, SIG_DFL);
    for (int i = 0; i < 3; i++) {
        if (dup2(fds[i], i) < 0)
            _exit(127);
    }
    execvp(program, args.as_mutable);
    _exit(127);
}

static void close_fd(int *fd)
{
    close_if_open(*fd);
    *fd = -1;
}

enum di_err child_start(struct child *c, const char *program, const char *const argv[],
                        const char *log)
{
    int in[2] = {-1, -1}, out[2] = {-1, -1}, err_fd = -1;
    enum di_err err = DI_OK;
    pid_t parent = getpid();

    snprintf(c->log_path, sizeof(c->log_path), "%s", log);
    if (system_pipe(in) != 0 || system_pipe(out) != 0)
        goto failed;
    err_fd = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
    if (err_fd < 0 || fcntl(in[1], F_SETFL, O_NONBLOCK) != 0 ||
        fcntl(out[0], F_SETFL, O_NONBLOCK) != 0)
        goto failed;

    system_lock_fd_creation(true);
    c->pid = fork();
    if (c->pid == 0)
        exec_child(program, argv, (int[]){in[0], out[1], err_fd}, parent);
    system_lock_fd_creation(false);
    if (c->pid < 0) {
        c->pid = 0;
        goto failed;
    }
    c->stdin_fd = in[1];
    c->stdout_fd = out[0];
    in[1] = out[0] = -1;
    goto done;
failed:
    err = di_err_from_errno(errno);
done:
    for (int i = 0; i < 2; i++) {
        close_fd(&in[i]);
        close_fd(&out[i]);
    }
    close_fd(&err_fd);
    return err;
}

void child_fini(struct child *c)
{
    close_fd(&c->stdin_fd);
    close_fd(&c->stdout_fd);
    if (c->pid > 0) {
        kill(c->pid, SIGKILL);
        program_reap(c->pid, &c->wait_status);
        c->pid = 0;
    }
    buf_fini(&c->input);
    buf_fini(&c->output);
}

void child_close_input(struct child *c)
{
    c->should_close_input = true;
    if (c->input.len == 0)
        close_fd(&c->stdin_fd);
}

void child_fill_pollfds(const struct child *c, struct pollfd fds[2])
{
    fds[0] = (struct pollfd){.fd = c->input.len > 0 ? c->stdin_fd : -1, .events = POLLOUT};
    fds[1] = (struct pollfd){.fd = c->stdout_fd, .events = POLLIN};
}

/*
 * Writes queued input to the child. SIGPIPE is ignored (experiment.h), and so is EPIPE: a child
 * that has closed its input will soon exit and report why. Other errors are returned, since the
 * child would otherwise wait forever for the rest of its commands.
 */
static enum di_err write_some(struct child *c)
{
    ssize_t n = write(c->stdin_fd, buf_bytes(&c->input), c->input.len);

    if (n > 0)
        buf_consume(&c->input, (size_t)n);
    else if (n < 0 && errno == EPIPE)
        buf_clear(&c->input);
    else if (n < 0 && errno != EAGAIN && errno != EINTR)
        return di_err_from_errno(errno);
    if (c->input.len == 0 && c->should_close_input)
        close_fd(&c->stdin_fd);
    return DI_OK;
}

static enum di_err read_some(struct child *c)
{
    char *room = buf_reserve(&c->output, 65536);
    ssize_t n;

    if (room == NULL)
        return buf_status(&c->output);
    n = read(c->stdout_fd, room, 65536);
    if (n > 0)
        buf_commit(&c->output, (size_t)n);
    else if (n == 0)
        close_fd(&c->stdout_fd);
    else if (errno != EAGAIN && errno != EINTR)
        return di_err_from_errno(errno);
    return DI_OK;
}

enum di_err child_handle_io(struct child *c, const struct pollfd fds[2])
{
    if (buf_status(&c->input) != DI_OK)
        return buf_status(&c->input);
    enum di_err err = c->stdin_fd >= 0 && fds[0].revents != 0 ? write_some(c) : DI_OK;
    if (err != DI_OK)
        return err;
    return c->stdout_fd >= 0 && fds[1].revents != 0 ? read_some(c) : DI_OK;
}

bool child_reap(struct child *c)
{
    if (c->pid <= 0 || c->stdout_fd >= 0 || waitpid(c->pid, &c->wait_status, WNOHANG) != c->pid)
        return false;
    c->pid = 0;
    close_fd(&c->stdin_fd);
    return true;
}

void child_last_error_line(const struct child *c, char out[200])
{
    FILE *f = fopen(c->log_path, "re");
    char line[1024];

    out[0] = '\0';
    while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] != '\0')
            text_sanitise(out, 200, slice_of(line));
    }
    if (f != NULL)
        fclose(f);
}
