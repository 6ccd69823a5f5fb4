/* Starts child processes and serves their pipes without blocking. The lab's thread. */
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
    *c = (struct child){.in = -1, .out = -1};
    buf_init(&c->to, LINE_BYTES_MAX);
    buf_init(&c->from, LINE_BYTES_MAX);
}

/*
 * Sets up the child and executes the program. The parent may have threads, so only async-signal-safe
 * calls are allowed here.
 */
static void exec_child(const char *program, const char *const argv[], const int fds[3],
                       pid_t parent)
{
    union {
        const char *const *given;
        char *const *wanted; /* execvp does not write to argv, but its type lacks the const */
    } args = {argv};
    sigset_t none;

    /* In a process group of its own, the child gets no Ctrl-C. The lab gets it, and ends its children. */
    setpgid(0, 0);
    system_exit_with_parent(parent);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    signal(SIGPIPE, SIG_DFL);
    for (int i = 0; i < 3; i++) {
        if (dup2(fds[i], i) < 0)
            _exit(127);
    }
    execvp(program, args.wanted);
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

    snprintf(c->log, sizeof(c->log), "%s", log);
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
    c->in = in[1];
    c->out = out[0];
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
    close_fd(&c->in);
    close_fd(&c->out);
    if (c->pid > 0) {
        kill(c->pid, SIGKILL);
        program_reap(c->pid, &c->status);
        c->pid = 0;
    }
    buf_fini(&c->to);
    buf_fini(&c->from);
}

void child_close_input(struct child *c)
{
    c->closing = true;
    if (c->to.len == 0)
        close_fd(&c->in);
}

void child_poll(const struct child *c, struct pollfd fds[2])
{
    fds[0] = (struct pollfd){.fd = c->to.len > 0 ? c->in : -1, .events = POLLOUT};
    fds[1] = (struct pollfd){.fd = c->out, .events = POLLIN};
}

/*
 * Writes queued input to the child. SIGPIPE is ignored (experiment.h), and so is EPIPE: a child that has
 * closed its input ends soon and says why. Other errors are returned, since the child would wait for
 * ever for the rest of its commands.
 */
static enum di_err write_some(struct child *c)
{
    ssize_t n = write(c->in, buf_bytes(&c->to), c->to.len);

    if (n > 0)
        buf_consume(&c->to, (size_t)n);
    else if (n < 0 && errno == EPIPE)
        buf_clear(&c->to);
    else if (n < 0 && errno != EAGAIN && errno != EINTR)
        return di_err_from_errno(errno);
    if (c->to.len == 0 && c->closing)
        close_fd(&c->in);
    return DI_OK;
}

static enum di_err read_some(struct child *c)
{
    char *room = buf_reserve(&c->from, 65536);
    ssize_t n;

    if (room == NULL)
        return buf_status(&c->from);
    n = read(c->out, room, 65536);
    if (n > 0)
        buf_commit(&c->from, (size_t)n);
    else if (n == 0)
        close_fd(&c->out);
    else if (errno != EAGAIN && errno != EINTR)
        return di_err_from_errno(errno);
    return DI_OK;
}

enum di_err child_handle(struct child *c, const struct pollfd fds[2])
{
    if (buf_status(&c->to) != DI_OK)
        return buf_status(&c->to);
    enum di_err err = c->in >= 0 && fds[0].revents != 0 ? write_some(c) : DI_OK;
    if (err != DI_OK)
        return err;
    return c->out >= 0 && fds[1].revents != 0 ? read_some(c) : DI_OK;
}

bool child_reap(struct child *c)
{
    if (c->pid <= 0 || c->out >= 0 || waitpid(c->pid, &c->status, WNOHANG) != c->pid)
        return false;
    c->pid = 0;
    close_fd(&c->in);
    return true;
}

void child_last_words(const struct child *c, char out[200])
{
    FILE *f = fopen(c->log, "re");
    char line[1024];

    out[0] = '\0';
    while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] != '\0')
            text_clean(out, 200, slice_of(line));
    }
    if (f != NULL)
        fclose(f);
}
