/* ld: -Wl,--wrap=ZSTD_decompressDCtx */
/* Compressed answers: when a peer sends them, and what it makes of those that it gets. */
#include "../../support/line_service.h"
#include "../../support/test.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/coding.h"
#include "p2pdi/library/compressed/compressed.h"
#include "p2pdi/web/web.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>
#include <zstd_errors.h>

#define SIZE 60000

/* A peer that holds RFC 8609 and some more. */
static void start_holder(struct node *n, enum peer_compress compress)
{
    node_init(n, "holder");
    n->compress = compress;
    n->addon = &web_addon;
    node_write(n, 8609, 1, SIZE);
    for (uint32_t i = 1; i <= 20; i++)
        node_write(n, i, i, 1000 * i);
    node_start(n, &world);
    assert_int_equal(peer_register(n->peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_wait_rfcs(n->peer, 21, WORLD_WAIT_US), DI_OK);
}

/* An answer on a connection of its own. */
struct answer {
    char *head; /* NUL behind the body, too */
    const char *body;
    size_t len;
};

static struct answer ask(const struct node *n, const char *request, const char *accept)
{
    char text[300];
    size_t len = 0;
    struct answer a;
    snprintf(text, sizeof(text),
             "%s\r\nHost: a\r\nAccept-Encoding: %s\r\nConnection: close\r\n\r\n", request, accept);
    a.head = raw_exchange(peer_addr(n->peer), text, &len);
    char *end = strstr(a.head, "\r\n\r\n");
    assert_non_null(end);
    end[2] = '\0';
    a.body = end + 4;
    a.len = len - (size_t)(a.body - a.head);
    return a;
}

/* ---- serving --------------------------------------------------------------------------------- */

#define FRAMED "GET RFC 8609 P2P-DI/1.0"
#define INDEX "GET RFC-Index P2P-DI/1.0"
#define HTTP "GET /rfc/8609.txt HTTP/1.1"

static const struct {
    enum peer_compress compress;
    const char *request, *accept;
    enum coding coding;
} answers[] = {
    /* Decoding costs more than sending to this machine; but an HTTP client gets what it asks for. */
    {PEER_COMPRESS_AUTO, FRAMED, "zstd", CODING_IDENTITY},
    {PEER_COMPRESS_AUTO, INDEX, "zstd", CODING_IDENTITY},
    {PEER_COMPRESS_AUTO, HTTP, "gzip, deflate, br, zstd", CODING_ZSTD},
    {PEER_COMPRESS_AUTO, HTTP, "gzip, deflate", CODING_GZIP},
    {PEER_COMPRESS_AUTO, HTTP, "zstd;q=0, gzip;q=0.5", CODING_GZIP},
    {PEER_COMPRESS_AUTO, HTTP, "gzip;q=0", CODING_IDENTITY},
    {PEER_COMPRESS_AUTO, HTTP, "br", CODING_IDENTITY},
    {PEER_COMPRESS_AUTO, HTTP, "gzip;q=0.000, zstd;q=0.0", CODING_IDENTITY},
    {PEER_COMPRESS_AUTO, "GET / HTTP/1.1", "zstd", CODING_ZSTD},
    {PEER_COMPRESS_AUTO, "GET /index.tsv HTTP/1.1", "gzip", CODING_GZIP},
    {PEER_COMPRESS_AUTO, "GET /index.json HTTP/1.1", "zstd", CODING_ZSTD},
    {PEER_COMPRESS_ALWAYS, FRAMED, "zstd", CODING_ZSTD},
    {PEER_COMPRESS_ALWAYS, FRAMED, "gzip", CODING_IDENTITY}, /* that is for HTTP */
    {PEER_COMPRESS_ALWAYS, INDEX, "zstd", CODING_ZSTD},
    {PEER_COMPRESS_NEVER, FRAMED, "zstd", CODING_IDENTITY},
    {PEER_COMPRESS_NEVER, HTTP, "gzip", CODING_IDENTITY},
};

TEST_WITH(an_answer_is_compressed_as_the_client_and_the_configuration_say, world_setup,
          world_teardown)
{
    struct node n;
    for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
        bool is_http = strstr(answers[i].request, "HTTP") != NULL;
        char field[60] = "";
        struct buf text;
        if (i == 0 || answers[i].compress != answers[i - 1].compress)
            start_holder(&n, answers[i].compress);
        struct answer plain = ask(&n, answers[i].request, "identity");
        struct answer a = ask(&n, answers[i].request, answers[i].accept);
        if (answers[i].coding != CODING_IDENTITY)
            snprintf(field, sizeof(field), "\r\nContent-Encoding: %s\r\n",
                     coding_name(answers[i].coding));
        if (strstr(a.head, " 200 OK\r\n") == NULL || strstr(a.head, field) == NULL ||
            (field[0] == '\0' && strstr(a.head, "Content-Encoding") != NULL))
            fail_msg("case %zu: %s", i, a.head);
        assert_true(is_http == (strstr(a.head, "\r\nVary: Accept-Encoding\r\n") != NULL));

        buf_init(&text, (size_t)1 << 20);
        if (answers[i].coding == CODING_GZIP)
            assert_memory_equal(a.body, "\x1f\x8b", 2);
        else if (answers[i].coding == CODING_ZSTD)
            assert_int_equal(coding_decode(a.body, a.len, &text), DI_OK);
        else
            buf_append(&text, a.body, a.len);
        if (answers[i].coding != CODING_GZIP) {
            assert_int_equal(text.len, plain.len);
            assert_memory_equal(buf_bytes(&text), plain.body, plain.len);
        }
        buf_fini(&text);
        free(a.head);
        free(plain.head);
        if (i + 1 == sizeof(answers) / sizeof(answers[0]) ||
            answers[i].compress != answers[i + 1].compress)
            node_fini(&n);
    }
}

TEST_WITH(documents_travel_compressed_and_count_so, world_setup, world_teardown)
{
    struct node a, b;
    struct seen done;
    start_holder(&a, PEER_COMPRESS_ALWAYS);
    node_init(&b, "b");
    node_start(&b, &world);
    struct peer_result r = node_get_all(&b);
    assert_int_equal(r.done_count, 21);
    for (uint32_t i = 1; i <= 20; i++)
        assert_true(node_holds(&b, i, i, 1000 * i));
    assert_true(node_holds(&b, 8609, 1, SIZE));
    assert_int_equal(node_seen(&b, PEER_EV_DONE, 8609, &done), 1);
    assert_true(done.ev.bytes >= SIZE);
    assert_in_range(done.ev.wire_bytes, 1, done.ev.bytes * 3 / 4);
    /* 21 documents, and the list that named them. */
    assert_true(STATS_GET(peer_stats(a.peer), encoded_total) >= 22);
    node_fini(&b);
    node_fini(&a);
}

/* ---- downloading ------------------------------------------------------------------------------- */

TEST_WITH(without_compression_none_is_asked_for, world_setup, world_teardown)
{
    struct node n;
    struct fake f;
    struct seen done;
    fake_start(&f, &world, FAKE_ZSTD, 70, 5, SIZE);
    node_init(&n, "n");
    n.compress = PEER_COMPRESS_NEVER;
    node_start(&n, &world);
    assert_int_equal(node_get(&n, 70, NULL).done_count, 1);
    assert_int_equal(f.zstd_asked, 0);
    assert_int_equal(node_seen(&n, PEER_EV_DONE, 70, &done), 1);
    assert_int_equal(done.ev.wire_bytes, done.ev.bytes);
    node_fini(&n);
    fake_stop(&f);
}

TEST_WITH(a_compressed_document_is_sent_on_as_it_came, world_setup, world_teardown)
{
    struct fake f;
    struct node b;
    struct seen done;
    struct buf sent;
    fake_start(&f, &world, FAKE_ZSTD, 70, 5, SIZE);
    node_init(&b, "b");
    b.compress = PEER_COMPRESS_ALWAYS;
    node_start(&b, &world);
    assert_int_equal(node_get(&b, 70, NULL).done_count, 1);
    assert_true(node_holds(&b, 70, 5, SIZE));

    /* The fake compresses at another level than a peer does, so that one can tell. */
    buf_init(&sent, (size_t)1 << 20);
    assert_int_equal(coding_encode(CODING_ZSTD, 1, f.document, f.size, &sent), DI_OK);
    assert_int_equal(node_seen(&b, PEER_EV_DONE, 70, &done), 1);
    assert_int_equal(done.ev.wire_bytes, sent.len);
    struct answer r = ask(&b, "GET RFC 70 P2P-DI/1.0", "zstd");
    assert_int_equal(r.len, sent.len);
    assert_memory_equal(r.body, buf_bytes(&sent), sent.len);
    free(r.head);
    buf_fini(&sent);
    node_fini(&b);
    fake_stop(&f);
}

static void lose_a_holder(size_t size)
{
    struct fake dying, honest;
    struct node b;
    struct seen done;
    node_init(&b, "b");
    fake_start(&dying, &world, FAKE_ZSTD_DIES, 77, 5, size);
    struct buf sent;
    buf_init(&sent, (size_t)64 << 20);
    assert_int_equal(coding_encode(CODING_ZSTD, 1, dying.document, dying.size, &sent), DI_OK);
    dying.bytes = sent.len * 3 / 4;
    buf_fini(&sent);
    node_start(&b, &world);
    assert_int_equal(peer_sync(b.peer), DI_OK);
    node_wait(&b, PEER_EV_START, 77, 1);
    /* It is asked for the rest, too, and closes: what came before that was kept. */
    WAIT_UNTIL(dying.document_requests >= 2);
    fake_start(&honest, &world, FAKE_ZSTD, 77, 5, size);
    node_wait(&b, PEER_EV_DONE, 77, 1);
    assert_true(node_holds(&b, 77, 5, size));
    assert_true(honest.document_requests >= 1);
    /* What had been decoded is not asked for again, and what is left not compressed. */
    assert_true(honest.range_first > 0);
    assert_int_equal(honest.zstd_asked, 0);
    assert_int_equal(node_seen(&b, PEER_EV_DONE, 77, &done), 1);
    /* The bytes of both holders count, unless the download had failed before the second came. */
    const size_t rest = honest.size - honest.range_first;
    const bool had_failed = node_seen(&b, PEER_EV_FAILED, 77, NULL) > 0;
    assert_in_range(done.ev.wire_bytes, had_failed ? rest : rest + 1, rest + size);
    node_fini(&b);
    fake_stop(&dying);
    fake_stop(&honest);
}

/*
 * A document that is decoded as it arrives, one that is gathered first, and one that is too large
 * to be kept compressed.
 */
TEST_WITH(the_rest_of_a_compressed_document_comes_plain_from_the_next_holder, world_setup,
          world_teardown)
{
    lose_a_holder(900000);
    lose_a_holder(250000);
    lose_a_holder(COMPRESSED_DOCUMENT_MAX + 1000000);
}

TEST_WITH(a_compressed_body_that_is_not_the_document_is_refused, world_setup, world_teardown)
{
    static const enum fake_manner manners[] = {FAKE_ZSTD_CUT, FAKE_ZSTD_LONG, FAKE_ZSTD_SHORT,
                                               FAKE_ZSTD_DICTIONARY, FAKE_ZSTD_BOMB};
    for (size_t i = 0; i < sizeof(manners) / sizeof(manners[0]); i++) {
        struct fake bad;
        struct node b;
        struct seen failed;
        fake_start(&bad, &world, manners[i], 78, 5, 20000);
        node_init(&b, "b");
        node_start(&b, &world);
        struct peer_result r = node_get(&b, 78, &bad.addr);
        assert_int_equal(r.failed_count, 1);
        assert_int_equal(node_seen(&b, PEER_EV_FAILED, 78, &failed), 1);
        assert_int_equal(failed.ev.count, 1);
        if (failed.tried[0].why != SCHED_PROTOCOL && failed.tried[0].why != SCHED_MISMATCH)
            fail_msg("manner %d: why %d", (int)manners[i], (int)failed.tried[0].why);
        assert_false(node_holds(&b, 78, 5, 20000));
        node_fini(&b);
        fake_stop(&bad);
    }
}

static atomic_bool lacks_memory;

size_t __real_ZSTD_decompressDCtx(ZSTD_DCtx *d, void *to, size_t cap, const void *from, size_t len);
size_t __wrap_ZSTD_decompressDCtx(ZSTD_DCtx *d, void *to, size_t cap, const void *from, size_t len);
size_t __wrap_ZSTD_decompressDCtx(ZSTD_DCtx *d, void *to, size_t cap, const void *from, size_t len)
{
    if (atomic_load(&lacks_memory))
        return (size_t)-ZSTD_error_memory_allocation;
    return __real_ZSTD_decompressDCtx(d, to, cap, from, len);
}

TEST_WITH(no_memory_to_decompress_is_reported_and_no_fault_of_the_holder, world_setup,
          world_teardown)
{
    struct fake f;
    struct node b;
    fake_start(&f, &world, FAKE_ZSTD, 79, 5, 20000);
    node_init(&b, "b");
    node_start(&b, &world);
    atomic_store(&lacks_memory, true);
    assert_int_equal(node_get(&b, 79, &f.addr).failed_count, 1);
    atomic_store(&lacks_memory, false);
    assert_int_equal(node_seen(&b, PEER_EV_ERROR, 0, NULL), 1);
    assert_int_equal(node_get(&b, 79, &f.addr).done_count, 1);
    node_fini(&b);
    fake_stop(&f);
}
