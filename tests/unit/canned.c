/* See canned.h. */
#include "canned.h"

#include "../support/send_copy.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/service/service.h"

#include "../support/test.h"

#include <string.h>

static void serve(void *ctx, struct server_conn *conn, const char *message, size_t len)
{
    struct canned *c = ctx;
    struct wire_request q = {0};
    struct wire_fault fault = {0};
    const char *answer = NULL;
    size_t bytes = 0;

    lock_acquire(&c->lock);
    bool is_good = wire_request_parse(message, len, &q, &fault) == 0;
    if (is_good && q.method == WIRE_GET_RFC && !q.has_if_match) { /* a look, and no download */
        answer = "P2P-DI/1.0 404 Not Found\r\nContent-Length: 0\r\n\r\n";
        bytes = strlen(answer);
        c->looks++;
    } else if (is_good) {
        const char **says = c->says[q.method];
        size_t at = c->asked[q.method]++, last = 0;

        while (last + 1 < CANNED_ANSWERS && says[last + 1] != NULL)
            last++;
        answer = says[at < last ? at : last];
        bytes = answer == NULL || c->len[q.method] > 0 ? c->len[q.method] : strlen(answer);
        cond_broadcast(&c->was_asked);
    }
    if (answer != NULL)
        send_copy(conn, answer, bytes);
    else
        server_conn_close_after_send(conn);
    lock_release(&c->lock);
}

void canned_say(struct canned *c, enum wire_method method, const char *first, const char *second)
{
    lock_acquire(&c->lock);
    c->says[method][0] = first;
    c->says[method][1] = second;
    c->len[method] = 0;
    c->asked[method] = 0;
    lock_release(&c->lock);
}

void canned_say_bytes(struct canned *c, enum wire_method method, const char *bytes, size_t len)
{
    lock_acquire(&c->lock);
    c->says[method][0] = bytes;
    c->says[method][1] = NULL;
    c->len[method] = len;
    c->asked[method] = 0;
    lock_release(&c->lock);
}

void canned_wait(struct canned *c, enum wire_method method, size_t times)
{
    int64_t end_us = clock_mono_us() + 60 * CLOCK_US_PER_S;

    lock_acquire(&c->lock);
    while (c->asked[method] < times)
        if (!cond_wait_until(&c->was_asked, &c->lock, end_us))
            fail_msg("not asked %zu times", times);
    lock_release(&c->lock);
}

void canned_start(struct canned *c)
{
    static const struct server_callbacks service = {
        .find_frame = service_frame_request,
        .serve = serve,
        .write_refusal = service_format_refusal,
    };
    struct server_config cfg = {
        .listen_addr = addr_ipv4(127, 0, 0, 1, 0),
        .worker_count = 2,
        .message_max_bytes = WIRE_HEAD_MAX,
        .thread_prefix = "canned",
    };
    char why[160];

    *c = (struct canned){0};
    lock_init(&c->lock);
    cond_init(&c->was_asked);
    assert_int_equal(server_start(&cfg, &service, c, &c->stats, &c->server, why), DI_OK);
    c->addr = *server_addr(c->server);
}

void canned_stop(struct canned *c)
{
    server_stop(c->server, 0);
    server_free(c->server);
    cond_fini(&c->was_asked);
    lock_fini(&c->lock);
}
