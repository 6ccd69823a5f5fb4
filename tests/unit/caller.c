/* See caller.h. */
#include "../support/test.h"

#include "caller.h"

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/client/client_env.h"

#include <stdio.h>

#define SOON (clock_mono_us() + 30 * CLOCK_US_PER_S)
#define BODY_MAX ((size_t)16 << 20)

void caller_open(struct caller *c, const struct addr *to)
{
    static struct client_env no_sink;
    *c = (struct caller){0};
    buf_init(&c->body, BODY_MAX);
    assert_int_equal(client_open(&no_sink, to, CLIENT_BUFFER, NULL, SOON, &c->client), DI_OK);
}

void caller_close(struct caller *c)
{
    client_close(c->client);
    buf_fini(&c->body);
}

void caller_send(struct caller *c, const char *fmt, ...)
{
    struct buf text;
    va_list ap;
    buf_init(&text, BODY_MAX);
    va_start(ap, fmt);
    buf_vprintf(&text, fmt, ap);
    va_end(ap);
    assert_int_equal(client_send(c->client, &text, SOON), DI_OK);
    buf_fini(&text);
}

int caller_wait(struct caller *c)
{
    struct buf sent;
    enum di_err err = client_read_head(c->client, &c->r, SOON);
    if (err == DI_CLOSED)
        return 0;
    assert_int_equal(err, DI_OK);
    snprintf(c->version, sizeof(c->version), "%.*s", (int)c->r.index_version.n,
             c->r.index_version.p == NULL ? "" : c->r.index_version.p);
    buf_init(&sent, BODY_MAX);
    while (sent.len < c->r.content_length) {
        const char *bytes = NULL;
        size_t len = 0;
        assert_int_equal(
            client_read_some(c->client, c->r.content_length - sent.len, &bytes, &len, SOON), DI_OK);
        buf_append(&sent, bytes, len);
    }
    buf_clear(&c->body);
    if (c->r.encoding == WIRE_ZSTD)
        assert_int_equal(coding_decode(buf_bytes(&sent), sent.len, &c->body), DI_OK);
    else
        buf_append(&c->body, buf_bytes(&sent), sent.len);
    buf_fini(&sent);
    return c->r.status;
}
