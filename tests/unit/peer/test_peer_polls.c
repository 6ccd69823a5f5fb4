/* Long polls of a peer's index. */
/* ld: -Wl,--wrap=wire_index_row_format,--wrap=coding_encode,--wrap=server_wake,--wrap=waiters_add */
#include "../../support/test.h"
#include "../caller.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/service/service.h"
#include "p2pdi/peer/catalog/catalog.h"

#include <stdatomic.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAITING 60
#define ROWS 200
/* A client whose request comes a little later may be answered in a round of its own. */
#define ROUNDS 4

static struct node node;
static _Atomic(size_t) rows_written, bodies_encoded, wakes;
/* This document is dropped just before the next request waits; 0: none. */
static _Atomic(uint32_t) dropped_before_waiting;

void __real_wire_index_row_format(struct buf *b, const struct wire_index_row *row);
void __wrap_wire_index_row_format(struct buf *b, const struct wire_index_row *row);
enum di_err __real_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out);
enum di_err __wrap_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out);

void __wrap_wire_index_row_format(struct buf *b, const struct wire_index_row *row)
{
    atomic_fetch_add(&rows_written, 1);
    __real_wire_index_row_format(b, row);
}

enum di_err __wrap_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out)
{
    atomic_fetch_add(&bodies_encoded, 1);
    return __real_coding_encode(c, level, bytes, len, out);
}

void __real_server_wake(struct server *s);
void __wrap_server_wake(struct server *s);

void __wrap_server_wake(struct server *s)
{
    atomic_fetch_add(&wakes, 1);
    __real_server_wake(s);
}

enum di_err __real_waiters_add(struct waiters *w, struct server_token token, int64_t deadline_us,
                               void *request);
enum di_err __wrap_waiters_add(struct waiters *w, struct server_token token, int64_t deadline_us,
                               void *request);

enum di_err __wrap_waiters_add(struct waiters *w, struct server_token token, int64_t deadline_us,
                               void *request)
{
    uint32_t rfc = atomic_exchange(&dropped_before_waiting, 0);
    if (rfc != 0)
        catalog_drop_own(peer_modules(node.peer).catalog, rfc);
    return __real_waiters_add(w, token, deadline_us, request);
}

static int start(void **state)
{
    (void)state;
    world_start(&world);
    node_init(&node, "polled");
    node_write(&node, 7, 1, 300);
    node.compress = PEER_COMPRESS_ALWAYS;
    node_start(&node, &world);
    assert_int_equal(peer_wait_rfcs(node.peer, 1, WORLD_WAIT_US), DI_OK);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    node_fini(&node);
    world_stop(&world);
    return 0;
}

/* ---- clients that wait ----------------------------------------------------------------------- */

static void wait_for_news(struct caller *c, enum rfc_scope scope, bool zstd, unsigned wait_s)
{
    char version[CHANGES_VERSION_SIZE];
    catalog_version(peer_modules(node.peer).catalog, scope, version);
    caller_open(c, peer_addr(node.peer));
    caller_send(c, "GET RFC-Index P2P-DI/1.0\r\n%s%sSince: %s\r\nWait: %u\r\n\r\n",
                scope == RFC_SCOPE_OWN ? "Scope: own\r\n" : "",
                zstd ? "Accept-Encoding: zstd\r\n" : "", version, wait_s);
}

static void expect_waiting(int64_t count)
{
    int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;
    while (STATS_GET(peer_stats(node.peer), connections_parked) != count) {
        assert_true(clock_mono_us() < deadline_us);
        clock_retry_sleep();
    }
}

/* The answer has these rows, and the connection closes. */
static void expect_news(struct caller *c, uint32_t first, size_t count)
{
    struct wire_index_row row;
    struct wire_rows_cursor cursor = {0};
    size_t n = 0;
    assert_int_equal(caller_wait(c), 200);
    assert_true(c->r.is_delta);
    const struct slice rows = {buf_bytes(&c->body), c->body.len};
    for (; wire_index_rows_next(&cursor, rows, &row); n++)
        assert_int_equal(row.rfc, first + n);
    assert_string_equal(cursor.error_text, "");
    assert_int_equal(n, count);
    caller_close(c);
}

/* Another peer holds ROWS more documents, from that number on. */
static void learn(uint32_t first)
{
    static struct rfc_entry rows[ROWS];
    static bool believed[ROWS];
    struct addr holder = addr_ipv4(10, 0, 0, 1, 5000);
    for (uint32_t i = 0; i < ROWS; i++)
        rows[i] = (struct rfc_entry){.rfc = first + i,
                                     .holder = holder,
                                     .ttl_s = RFC_TTL_S,
                                     .size_bytes = 1000,
                                     .title = "A document"};
    assert_int_equal(
        catalog_merge_add(peer_modules(node.peer).catalog, rows, ROWS, &holder, believed), DI_OK);
    catalog_merge_end(peer_modules(node.peer).catalog, &holder, false);
}

/* ---- tests ----------------------------------------------------------------------------------- */

TEST(news_is_written_and_compressed_once_for_all_clients)
{
    struct caller c[WAITING];
    for (size_t i = 0; i < WAITING; i++)
        wait_for_news(&c[i], RFC_SCOPE_ALL, i % 2 == 0, 60);
    expect_waiting(WAITING);
    size_t rows = atomic_load(&rows_written), encoded = atomic_load(&bodies_encoded);
    learn(20000);
    for (size_t i = 0; i < WAITING; i++) {
        expect_news(&c[i], 20000, ROWS);
        assert_int_equal(c[i].r.encoding, i % 2 == 0 ? WIRE_ZSTD : WIRE_IDENTITY);
    }
    assert_in_range(atomic_load(&rows_written) - rows, ROWS, ROUNDS * ROWS);
    assert_in_range(atomic_load(&bodies_encoded) - encoded, 1, ROUNDS);
}

TEST(a_client_hears_only_of_the_documents_that_it_asked_for)
{
    struct caller own, all;
    wait_for_news(&own, RFC_SCOPE_OWN, false, 60);
    wait_for_news(&all, RFC_SCOPE_ALL, false, 60);
    expect_waiting(2);
    learn(30000);
    expect_news(&all, 30000, ROWS);
    expect_waiting(1);
    wait_for_news(&all, RFC_SCOPE_ALL, false, 60);
    expect_waiting(2);
    node_write(&node, 8, 1, 300);
    expect_news(&own, 8, 1);
    expect_news(&all, 8, 1);
}

TEST(a_long_poll_ends_when_its_time_is_over)
{
    struct caller c[2], longer;
    wait_for_news(&longer, RFC_SCOPE_ALL, false, 60);
    for (size_t i = 0; i < 2; i++)
        wait_for_news(&c[i], RFC_SCOPE_ALL, false, 1);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(caller_wait(&c[i]), 304);
        caller_close(&c[i]);
    }
    learn(40000);
    expect_news(&longer, 40000, ROWS);
}

TEST(a_new_long_poll_does_not_make_the_listener_look_at_the_others)
{
    struct caller c[WAITING];
    size_t before = atomic_load(&wakes);
    for (size_t i = 0; i < WAITING; i++)
        wait_for_news(&c[i], RFC_SCOPE_ALL, false, 60);
    expect_waiting(WAITING);
    assert_int_equal(atomic_load(&wakes) - before, 0);
    learn(50000);
    for (size_t i = 0; i < WAITING; i++)
        expect_news(&c[i], 50000, ROWS);
}

TEST(a_change_while_a_connection_is_being_parked_is_not_missed)
{
    struct caller c;
    size_t before = atomic_load(&wakes);
    atomic_store(&dropped_before_waiting, 8);
    wait_for_news(&c, RFC_SCOPE_ALL, false, 60);
    expect_news(&c, 8, 1);
    assert_int_equal(atomic_load(&wakes) - before, 1);
}

/* It would take long to write after each change. */
TEST(a_list_of_25000_rows_is_sent_again_although_some_changed)
{
    char before[CHANGES_VERSION_SIZE];
    struct caller c;
    int64_t end_us = clock_mono_us() + WORLD_WAIT_US;
    uint32_t rfc = 100000;
    caller_open(&c, peer_addr(node.peer));
    for (; rfc < 125000; rfc += ROWS)
        learn(rfc);
    do { /* on a busy machine the list may be too old by then */
        caller_send(&c, "GET RFC-Index P2P-DI/1.0\r\n\r\n");
        assert_int_equal(caller_wait(&c), 200);
        snprintf(before, sizeof(before), "%.39s", c.version);
        learn(rfc += ROWS);
        caller_send(&c, "GET RFC-Index P2P-DI/1.0\r\n\r\n");
        assert_int_equal(caller_wait(&c), 200);
    } while (strcmp(before, c.version) != 0 && clock_mono_us() < end_us);
    assert_string_equal(before, c.version);
    caller_close(&c);
}

TEST_GROUP(start, stop)
