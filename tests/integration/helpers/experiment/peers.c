/*
 * Preloaded into an experiment, it gets at the peers that the experiment starts. Any thread.
 *
 * PEER_LOGS=DIR     Each peer writes a file there. A record ends with a zero byte, and has a word, the
 *                   monotonic clock in microseconds and a text: an argument, its input or its output.
 * PEER_SCRIPT=FILE  That script runs in place of each peer.
 * EXTRA_SCRIPT=FILE That script runs in place of the extra peer, which records the messages.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

ssize_t logged_read(int fd, void *bytes, size_t len) __asm__("read");
ssize_t logged_write(int fd, void *bytes, size_t len) __asm__("write");

static int log_fd = -1;

static void record(const char *word, void *text, size_t len)
{
    struct timespec now;
    char head[64], end = '\0';

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    (void)snprintf(head, sizeof(head), "%s %lld ", word,
                   now.tv_sec * 1000000LL + now.tv_nsec / 1000);
    if (writev(log_fd, (struct iovec[]){{head, strlen(head)}, {text, len}, {&end, 1}}, 3) < 0)
        abort();
}

__attribute__((constructor)) static void begin(int argc, char **argv)
{
    const char *script = getenv("PEER_SCRIPT"), *dir = getenv("PEER_LOGS");
    char path[PATH_MAX];

    if (argc < 2 || strcmp(argv[1], "peer") != 0)
        return;
    for (int i = 2; i < argc && script == NULL; i++)
        if (strcmp(argv[i], "--trace") == 0)
            script = getenv("EXTRA_SCRIPT");
    if (script != NULL) {
        unsetenv("LD_PRELOAD");
        execv(script, argv);
    }
    if (dir == NULL)
        abort();
    (void)snprintf(path, sizeof(path), "%s/XXXXXX", dir);
    log_fd = mkostemp(path, O_APPEND | O_CLOEXEC);
    for (int i = 0; i < argc; i++)
        record("argument", argv[i], strlen(argv[i]));
}

ssize_t logged_read(int fd, void *bytes, size_t len)
{
    const ssize_t n = readv(fd, &(struct iovec){bytes, len}, 1);

    if (log_fd >= 0 && fd == STDIN_FILENO && n > 0)
        record("input", bytes, (size_t)n);
    return n;
}

ssize_t logged_write(int fd, void *bytes, size_t len)
{
    if (log_fd >= 0 && fd == STDOUT_FILENO)
        record("output", bytes, len);
    return writev(fd, &(struct iovec){bytes, len}, 1);
}
