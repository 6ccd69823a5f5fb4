/* The service and client of line_service.h. serve() runs in workers, the rest in the test. */
#include "line_service.h"

#include "send_copy.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/server/tether.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "test.h"

#define WAIT_US (60 * CLOCK_US_PER_S)
#define FDS_MAX 8192 /* more than a test opens */
#define ZEROS_MAX ((size_t)1 << 20)

/* ---- the service ---- */

static void hold(struct line_service *ls)
{
    lock_acquire(&ls->lock);
    ls->holding++;
    cond_broadcast(&ls->changed);
    while (!ls->resumed)
        cond_wait(&ls->changed, &ls->lock);
    lock_release(&ls->lock);
}

static enum frame_status frame(void *ctx, struct server_frame *f, const char *data, size_t len)
{
    if (data[0] == '!')
        return FRAME_MALFORMED;
    if (len == 6 && memcmp(data, "stall\n", 6) == 0)
        hold(ctx);

    const char *end = memchr(data + f->scanned_bytes, '\n', len - f->scanned_bytes);

    f->scanned_bytes = len;
    f->can_end_by_pause = len > 6 && memcmp(data, "pause ", 6) == 0;
    if (end == NULL)
        return FRAME_INCOMPLETE;
    f->message_len = (size_t)(end - data) + 1;
    if (len > 5 && memcmp(data, "body ", 5) == 0)
        f->discard_len = strtoull(data + 5, NULL, 10);
    return FRAME_COMPLETE;
}

static void give_back(void *arg)
{
    struct line_service *ls = arg;

    lock_acquire(&ls->lock);
    ls->released++;
    cond_broadcast(&ls->changed);
    lock_release(&ls->lock);
}

static void borrow(struct line_service *ls)
{
    lock_acquire(&ls->lock);
    ls->borrowed++;
    lock_release(&ls->lock);
}

static bool read_file(void *arg, uint64_t offset, void *out, size_t len)
{
    const struct line_service *ls = arg;

    return pread(ls->file_fd, out, len, (off_t)offset) == (ssize_t)len;
}

static void send_zeros(struct line_service *ls, struct server_conn *c, uint64_t n)
{
    while (n > 0) {
        size_t piece = n < ls->zeros_len ? (size_t)n : ls->zeros_len;

        borrow(ls);
        server_conn_send_shared(c, ls->zeros, piece, give_back, ls);
        n -= piece;
    }
}

static void park(struct line_service *ls, struct server_conn *c)
{
    struct server_token token = server_conn_park(c);

    lock_acquire(&ls->lock);
    ls->tokens[ls->parked++ % TOKENS_MAX] = token;
    cond_broadcast(&ls->changed);
    lock_release(&ls->lock);
}

static void answer(struct line_service *ls, struct server_token token, const char *text,
                   const char *shared)
{
    struct server_shared_bytes piece = {.bytes = shared, .release = give_back, .arg = ls};
    struct buf b;

    buf_init(&b, 1000);
    buf_append_str(&b, text);
    if (shared != NULL) {
        piece.len = strlen(shared);
        borrow(ls);
    }
    server_respond(ls->server, token, &b, &piece, shared != NULL);
    buf_fini(&b);
}

static void be_slow(struct line_service *ls)
{
    int64_t until_us = clock_mono_us() + 10 * CLOCK_US_PER_MS;

    while (clock_mono_us() < until_us)
        line_nap();
    lock_acquire(&ls->lock);
    ls->slow++;
    lock_release(&ls->lock);
}

static void serve(void *ctx, struct server_conn *c, const char *message, size_t len)
{
    struct line_service *ls = ctx;
    char line[LINE_MAX_BYTES + 1];
    struct buf b;

    if (len > LINE_MAX_BYTES)
        abort();
    memcpy(line, message, len);
    line[len] = '\0';
    buf_init(&b, LINE_MAX_BYTES);
    if (strncmp(line, "echo ", 5) == 0) {
        send_copy(c, line + 5, len - 5);
    } else if (strncmp(line, "close ", 6) == 0) {
        buf_append(&b, line + 6, len - 6);
        server_conn_send_buf(c, &b);
        server_conn_close_after_send(c);
    } else if (strncmp(line, "tie ", 4) == 0) {
        send_copy(c, line + 4, len - 4);
        ls->tether = server_tether_new(c);
    } else if (strncmp(line, "pause ", 6) == 0) {
        send_copy(c, line + 6, len - 6);
        buf_append_str(&b, "later");
        server_conn_send_delayed(c, &b);
    } else if (strncmp(line, "zeros ", 6) == 0) {
        send_zeros(ls, c, strtoull(line + 6, NULL, 10));
    } else if (strcmp(line, "file\n") == 0) {
        send_copy(c, "file:", 5);
        borrow(ls);
        server_conn_send_from_reader(c, read_file, 0, ls->file_len, give_back, ls);
        send_copy(c, "\n", 1);
    } else if (strncmp(line, "body ", 5) == 0) {
        send_copy(c, "ok\n", 3);
    } else if (strcmp(line, "park\n") == 0) {
        park(ls, c);
    } else if (strcmp(line, "self\n") == 0) {
        struct server_token token = server_conn_park(c);

        server_conn_close_after_send(c);
        answer(ls, token, "self\n", NULL);
    } else if (strcmp(line, "hold\n") == 0) {
        hold(ls);
        send_copy(c, "held\n", 5);
    } else if (strcmp(line, "last\n") == 0) {
        hold(ls);
        send_copy(c, "last\n", 5);
        server_conn_close_after_send(c);
    } else if (strcmp(line, "slow\n") == 0) {
        be_slow(ls);
        send_copy(c, "slow\n", 5);
    } else if (strcmp(line, "slows\n") == 0) {
        lock_acquire(&ls->lock);
        buf_printf(&b, "%u\n", ls->slow);
        lock_release(&ls->lock);
        server_conn_send_buf(c, &b);
    } else if (strcmp(line, "local\n") == 0) {
        char text[ADDR_TEXT_SIZE];

        addr_format(server_conn_local(c), text);
        buf_printf(&b, "%s\n", text);
        server_conn_send_buf(c, &b);
    } else {
        send_copy(c, "what?\n", 6);
    }
    buf_fini(&b);
}

static void refuse(void *ctx, enum server_refusal why, const char *data, size_t len,
                   struct buf *out)
{
    static const char *const words[] = {
        [SERVER_REFUSE_BAD] = "bad\n",
        [SERVER_REFUSE_TIMEOUT] = "timeout\n",
        [SERVER_REFUSE_BUSY] = "busy\n",
        [SERVER_REFUSE_LIMIT] = "limit\n",
    };

    (void)ctx;
    if (len > 5 && memcmp(data, "name ", 5) == 0)
        buf_append(out, data + 5, len - 5);
    buf_append_str(out, words[why]);
}

static void on_dropped(void *ctx, struct server_token token)
{
    struct line_service *ls = ctx;

    (void)token;
    lock_acquire(&ls->lock);
    ls->dropped++;
    cond_broadcast(&ls->changed);
    lock_release(&ls->lock);
}

static void on_tick(void *ctx, int64_t now_us)
{
    struct line_service *ls = ctx;

    (void)now_us;
    lock_acquire(&ls->lock);
    ls->ticks++;
    cond_broadcast(&ls->changed);
    lock_release(&ls->lock);
}

struct server_config line_config(void)
{
    return (struct server_config){
        .listen_addr = addr_ipv4(127, 0, 0, 1, 0),
        .worker_count = 2,
        .message_max_bytes = LINE_MAX_BYTES,
        .thread_prefix = "line",
    };
}

struct line_service *line_service_start(const struct server_config *cfg)
{
    static const struct server_callbacks service = {
        .find_frame = frame,
        .serve = serve,
        .write_refusal = refuse,
        .on_parked_closed = on_dropped,
        .tick = on_tick,
    };
    struct line_service *ls = calloc(1, sizeof(*ls));
    char why[160] = "";

    assert_non_null(ls);
    signal(SIGPIPE, SIG_IGN);
    ls->file_fd = -1;
    ls->zeros_len = ZEROS_MAX;
    ls->zeros = calloc(1, ls->zeros_len);
    assert_non_null(ls->zeros);
    lock_init(&ls->lock);
    cond_init(&ls->changed);
    if (server_start(cfg, &service, ls, &ls->stats, &ls->server, why) != DI_OK)
        fail_msg("%s", why);
    return ls;
}

void line_service_stop(struct line_service *ls)
{
    server_stop(ls->server, CLOCK_US_PER_S);
    line_service_free(ls);
}

void line_service_free(struct line_service *ls)
{
    server_free(ls->server);
    if (ls->file_fd >= 0)
        close(ls->file_fd);
    assert_int_equal(ls->borrowed, ls->released);
    assert_int_equal(STATS_GET(&ls->stats, connections_open), 0);
    assert_int_equal(STATS_GET(&ls->stats, connections_parked), 0);
    cond_fini(&ls->changed);
    lock_fini(&ls->lock);
    free(ls->zeros);
    free(ls);
}

void line_service_file(struct line_service *ls, uint64_t len)
{
    char path[] = "/tmp/p2pdi-test-XXXXXX";

    ls->file_fd = mkstemp(path);
    ls->file_len = len;
    assert_true(ls->file_fd >= 0);
    unlink(path);
    assert_int_equal(ftruncate(ls->file_fd, (off_t)len), 0);
}

void line_service_wait(struct line_service *ls, const unsigned *count, unsigned n)
{
    int64_t end = clock_mono_us() + WAIT_US;
    bool in_time = true;

    lock_acquire(&ls->lock);
    while (*count < n && in_time)
        in_time = cond_wait_until(&ls->changed, &ls->lock, end);
    lock_release(&ls->lock);
    if (!in_time)
        fail_msg("waited in vain for %u", n);
}

void line_service_resume(struct line_service *ls)
{
    lock_acquire(&ls->lock);
    ls->resumed = true;
    cond_broadcast(&ls->changed);
    lock_release(&ls->lock);
}

void line_service_answer_shared(struct line_service *ls, unsigned n, const char *head,
                                const char *shared)
{
    lock_acquire(&ls->lock);
    struct server_token token = ls->tokens[n];

    lock_release(&ls->lock);
    answer(ls, token, head, shared);
}

void line_service_answer(struct line_service *ls, unsigned n, const char *text)
{
    line_service_answer_shared(ls, n, text, NULL);
}

/* ---- the client ---- */

void line_nap(void)
{
    nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

static int connect_with(const struct addr *to, int receive_buffer)
{
    struct sockaddr_storage sa = {0};
    socklen_t len;
    struct timeval limit = {.tv_sec = WAIT_US / CLOCK_US_PER_S};
    const int on = 1;
    int fd;

    if (addr_is_ipv4(to)) {
        struct sockaddr_in in = {.sin_family = AF_INET, .sin_port = htons(to->port)};

        memcpy(&in.sin_addr, to->ip + 12, 4);
        memcpy(&sa, &in, sizeof(in));
        len = sizeof(in);
    } else {
        struct sockaddr_in6 in6 = {.sin6_family = AF_INET6, .sin6_port = htons(to->port)};

        memcpy(&in6.sin6_addr, to->ip, 16);
        memcpy(&sa, &in6, sizeof(in6));
        len = sizeof(in6);
    }
    fd = socket(sa.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)), 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)), 0);
    assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)), 0);
    if (receive_buffer > 0)
        assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_buffer, sizeof(int)), 0);
    if (connect(fd, (struct sockaddr *)&sa, len) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

int line_try_connect(const struct addr *to)
{
    return connect_with(to, 0);
}

int line_connect(const struct addr *to)
{
    int fd = connect_with(to, 0);

    assert_true(fd >= 0);
    return fd;
}

int line_connect_narrow(const struct addr *to)
{
    int fd = connect_with(to, 4096);

    assert_true(fd >= 0);
    return fd;
}

void line_send_bytes(int fd, const void *bytes, size_t len)
{
    const char *at = bytes;

    while (len > 0) {
        ssize_t n = send(fd, at, len, MSG_NOSIGNAL);

        assert_true(n > 0);
        at += n;
        len -= (size_t)n;
    }
}

void line_send(int fd, const char *text)
{
    line_send_bytes(fd, text, strlen(text));
}

void line_expect(int fd, const char *text)
{
    char got[LINE_MAX_BYTES + 1];
    size_t want = strlen(text), have = 0;

    assert_true(want <= LINE_MAX_BYTES);
    while (have < want) {
        ssize_t n = recv(fd, got + have, want - have, 0);

        if (n <= 0)
            fail_msg("expected \"%s\", got \"%.*s\" and then %s", text, (int)have, got,
                     n == 0 ? "the end" : strerror(errno));
        have += (size_t)n;
    }
    got[have] = '\0';
    assert_string_equal(got, text);
}

void line_expect_zeros(int fd, uint64_t n)
{
    static char got[65536];

    while (n > 0) {
        size_t want = n < sizeof(got) ? (size_t)n : sizeof(got);
        ssize_t have = recv(fd, got, want, 0);

        if (have <= 0)
            fail_msg("%llu zeros missing: %s", (unsigned long long)n, strerror(errno));
        for (ssize_t i = 0; i < have; i++)
            assert_int_equal(got[i], 0);
        n -= (uint64_t)have;
    }
}

void line_expect_end(int fd, bool may_reset)
{
    char byte;
    ssize_t n = recv(fd, &byte, 1, 0);

    if (n < 0 && !(may_reset && errno == ECONNRESET))
        fail_msg("expected the end, got %s", strerror(errno));
    assert_true(n <= 0);
}

void line_talk(const struct addr *to, const char *request, const char *answer_text, bool ends)
{
    int fd = line_connect(to);

    line_send(fd, request);
    line_expect(fd, answer_text);
    if (ends)
        line_expect_end(fd, false);
    close(fd);
}

bool line_gets_an_answer(const struct addr *to)
{
    static const char want[] = "alive\n";
    char got[sizeof(want)] = "";
    int fd = line_connect(to);

    (void)!send(fd, "close alive\n", 12, MSG_NOSIGNAL);
    (void)!recv(fd, got, sizeof(want) - 1, MSG_WAITALL);
    close(fd);
    return strcmp(got, want) == 0;
}

uint64_t line_drain(int fd)
{
    static char got[65536];
    uint64_t total = 0;
    ssize_t n;

    while ((n = recv(fd, got, sizeof(got), 0)) > 0)
        total += (uint64_t)n;
    if (n < 0 && errno == EAGAIN)
        fail_msg("the end never came");
    return total;
}

unsigned line_count_fds(void)
{
    unsigned n = 0;

    for (int fd = 0; fd < FDS_MAX; fd++)
        n += fcntl(fd, F_GETFD) >= 0 ? 1 : 0;
    return n;
}
