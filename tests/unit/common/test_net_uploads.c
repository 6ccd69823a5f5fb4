/* When a server counts an upload as running. */
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/server/uploads.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#define ANSWER_BYTES                                                                               \
    12000 /* fits into the server's send buffer, but not into the client's buffer */
#define HANG_US (60 * CLOCK_US_PER_S)

static struct stats_counters stats;
static struct net_server *server;

/* Each byte is a request. */
static enum net_verdict frame(void *ctx, struct net_frame *f, const char *data, size_t len)
{
    (void)ctx;
    (void)data;
    (void)len;
    f->message_len = 1;
    return NET_WHOLE;
}

/* The answer to "u" is an upload. */
static void serve(void *ctx, struct net_conn *c, const char *message, size_t len)
{
    struct buf answer;

    (void)ctx;
    (void)len;
    if (message[0] == 'u')
        net_conn_begin_upload(c);
    buf_init(&answer, SIZE_MAX);
    buf_printf(&answer, "%*s", ANSWER_BYTES, "");
    net_conn_send_buf(c, &answer);
}

static int start(void **state)
{
    static const struct net_service service = {.frame = frame, .serve = serve};
    const struct net_server_config cfg = {.listen = addr_ipv4(127, 0, 0, 1, 0),
                                          .message_max = 16,
                                          .idle_us = 2 * HANG_US,
                                          .send_us = 2 * HANG_US};
    char why[DI_WHY_SIZE];

    (void)state;
    return net_server_start(&cfg, &service, NULL, &stats, &server, why) == DI_OK ? 0 : -1;
}

static int stop(void **state)
{
    (void)state;
    net_server_stop(server, 0);
    net_server_free(server);
    return 0;
}

/* Sends a request from a socket with a tiny buffer, and waits for the answer to begin. */
static int ask(char request)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(net_server_addr(server)->port),
                                   .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    const int buffer_bytes = 2048;
    char first = 0;

    assert_true(fd >= 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof(buffer_bytes)), 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&to, sizeof(to)), 0);
    assert_int_equal(write(fd, &request, 1), 1);
    assert_int_equal(recv(fd, &first, 1, MSG_PEEK), 1);
    return fd;
}

static void await_no_upload(void)
{
    const int64_t until_us = clock_mono_us() + HANG_US;

    while (net_server_uploads(server).running > 0) {
        assert_true(clock_mono_us() < until_us);
        clock_nap();
    }
}

TEST_WITH(an_upload_runs_until_the_client_has_all_of_it, start, stop)
{
    char answer[ANSWER_BYTES];
    const int fd = ask('u');
    const int other = ask('x'); /* so the only worker has finished with the upload */

    assert_int_equal(net_server_uploads(server).begun, 1);
#ifdef __linux__ /* other systems may not tell what the client has acknowledged */
    assert_int_equal(net_server_uploads(server).running, 1);
#endif
    assert_int_equal(recv(fd, answer, sizeof(answer), MSG_WAITALL), ANSWER_BYTES);
    await_no_upload();
    close(other);
    close(fd);
}

TEST_WITH(an_upload_ends_when_the_client_goes, start, stop)
{
    close(ask('u'));
    await_no_upload();
}
