/* A registration server for each test, and a client's requests to it. */
#ifndef P2PDI_TESTS_RS_FIXTURE_H
#define P2PDI_TESTS_RS_FIXTURE_H

#include "../../support/test.h"

#include "../caller.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/rs/rs.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

static char dir[64];
static struct rs *rs;
static void (*on_news)(void *arg); /* NULL: the server has no screen */

/* The server keeps its port. A new one could be that of a stopped peer, which would then seem alive. */
static uint16_t rs_port;

static inline void restart(size_t records_max)
{
    struct rs_config cfg = {.listen_addr = addr_ipv4(127, 0, 0, 1, rs_port),
                            .state_dir = dir,
                            .worker_count = 2,
                            .dead_after_us = 20 * CLOCK_US_PER_MS,
                            .on_change = on_news,
                            .records_max = records_max};
    char why[256] = "";
    rs_stop(rs);
    if (rs_start(&cfg, &rs, why) != DI_OK)
        fail_msg("rs_start: %s", why);
    rs_port = rs_addr(rs)->port;
}

static inline int setup(void **state)
{
    (void)state;
    snprintf(dir, sizeof(dir), "/tmp/test_rs.XXXXXX");
    assert_non_null(mkdtemp(dir));
    rs_port = 0;
    restart(0);
    return 0;
}

static inline int remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
    (void)st;
    (void)flag;
    (void)ftw;
    return remove(path);
}

static inline int teardown(void **state)
{
    (void)state;
    rs_stop(rs);
    rs = NULL;
    nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    return 0;
}

#define TEST_RS(name) TEST_WITH(name, setup, teardown)

/* ---- a client -------------------------------------------------------------------------------- */

/* A cookie of 0 is not sent. */
static inline int ask(struct caller *c, const char *method, uint64_t cookie, const char *fields)
{
    char with[40] = "";
    if (cookie != 0)
        snprintf(with, sizeof(with), "Cookie: %llu\r\n", (unsigned long long)cookie);
    caller_send(c, "%s P2P-DI/1.0\r\n%s%s\r\n", method, with, fields);
    return caller_wait(c);
}

static inline uint64_t enter(struct caller *c, unsigned port)
{
    char field[40];
    snprintf(field, sizeof(field), "Port: %u\r\n", port);
    assert_int_equal(ask(c, "REGISTER", 0, field), 200);
    return c->r.cookie;
}

static inline size_t rows(const struct caller *c, struct wire_peer_row *last)
{
    const struct slice body = {buf_bytes(&c->body), c->body.len};
    struct wire_rows_cursor cursor = {0};
    size_t n = 0;
    while (wire_peer_rows_next(&cursor, body, last))
        n++;
    assert_string_equal(cursor.error_text, "");
    return n;
}

/* How many are active. */
static inline size_t count_active(struct caller *c)
{
    struct wire_peer_row row;
    int status = ask(c, "PQUERY", 0, "");
    assert_true(status == 200 || status == 204);
    return status == 204 ? 0 : rows(c, &row);
}

static inline void since(const struct caller *c, const char *also, char out[120])
{
    snprintf(out, 120, "Since: %s\r\n%s", c->version, also);
}

#endif
