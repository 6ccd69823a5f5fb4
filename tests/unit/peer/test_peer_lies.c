/* Silent peers and wrong indexes do not keep a peer from the documents of honest peers. */
#include "../../support/test.h"

#include "../canned.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/timeout.h"
#include <inttypes.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SIZE 60000
#define SILENT 80
#define INDEX_HEADER "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n"

/* ---- silence --------------------------------------------------------------------------------- */

/* Registers a port on which the kernel accepts connections and nobody answers. */
static int register_silent(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(at);
    char request[100];
    size_t got = 0;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(listen(fd, 64), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &len), 0);
    snprintf(request, sizeof(request),
             "REGISTER P2P-DI/1.0\r\nPort: %u\r\nConnection: close\r\n\r\n", ntohs(at.sin_port));

    char *answer = raw_exchange(&world.rs_addr, request, &got);

    assert_non_null(strstr(answer, " 200 "));
    free(answer);
    return fd;
}

/* One peer has RFC 500. SILENT others registered before it. */
static void among_the_silent(void (*attempt)(struct node *n))
{
    struct fake holder;
    struct node n;
    int fds[SILENT];

    for (size_t i = 0; i < SILENT; i++)
        fds[i] = register_silent();
    fake_start(&holder, &world, FAKE_HONEST, 500, 5, SIZE);
    node_init(&n, "n");
    node_start(&n, &world);
    timeout_set_factor(1);
    attempt(&n);
    assert_true(timeout_read_factor());
    assert_true(node_holds(&n, 500, 5, SIZE));
    node_fini(&n);
    fake_stop(&holder);
    for (size_t i = 0; i < SILENT; i++)
        assert_int_equal(close(fds[i]), 0);
}

static void get_one(struct node *n)
{
    assert_int_equal(node_get(n, 500, NULL).done_count, 1);
}

#define LIES_TEST(f) TEST_WITH(f, world_setup, world_teardown)

LIES_TEST(silent_peers_do_not_hide_the_one_that_answers)
{
    among_the_silent(get_one);
}

static void get_all(struct node *n)
{
    struct peer_result r = node_get_all(n);

    assert_int_equal(r.done_count, 1);
    assert_int_equal(r.failed_count, 0);
    assert_true(r.silent_peer_count > 0);
}

LIES_TEST(get_all_finds_the_documents_among_silent_peers)
{
    among_the_silent(get_all);
}

/* ---- lies ------------------------------------------------------------------------------------ */

static void append_row(struct buf *out, uint32_t rfc, const struct addr *holder, uint64_t size)
{
    buf_printf(out, "%" PRIu32 "\tT\t127.0.0.1\t%u\t7200\t%" PRIu64 "\t%064x\n", rfc,
               (unsigned)holder->port, size, (unsigned)rfc);
}

/* c answers with that table. The caller frees answer. */
static void say_index(struct canned *c, struct buf *answer, const struct buf *table)
{
    buf_init(answer, (size_t)1 << 26);
    buf_printf(answer, P "200 OK" E "Index-Version: b.1" E "Content-Length: %zu" E E, table->len);
    buf_append(answer, buf_bytes(table), table->len);
    canned_say_bytes(c, WIRE_GET_INDEX, buf_bytes(answer), answer->len);
}

LIES_TEST(no_row_is_believed_of_a_table_with_an_error_at_its_end)
{
    struct canned liar;
    struct buf table, answer;
    struct node n;

    canned_start(&liar);
    buf_init(&table, (size_t)1 << 20);
    buf_append_str(&table, INDEX_HEADER);
    for (uint32_t rfc = 1; rfc <= 1000; rfc++)
        append_row(&table, rfc, &liar.addr, SIZE);
    buf_append_str(&table, "1001\tT\n");
    say_index(&liar, &answer, &table);
    node_init(&n, "n");
    node_start(&n, &world);
    assert_int_equal(peer_rfcquery(n.peer, &liar.addr, WORLD_WAIT_US), DI_PROTOCOL);
    assert_int_equal(node_get(&n, 5, &liar.addr).failed_count, 1);
    assert_int_equal(liar.asked[WIRE_GET_RFC], 0);
    node_fini(&n);
    canned_stop(&liar);
    buf_fini(&table);
    buf_fini(&answer);
}

LIES_TEST(a_table_that_grows_too_much_when_decompressed_is_refused)
{
    struct canned liar;
    struct buf table, frame, answer;
    struct node n;

    canned_start(&liar);
    buf_init(&table, (size_t)1 << 24);
    buf_init(&frame, (size_t)1 << 24);
    buf_init(&answer, (size_t)1 << 24);
    buf_append_str(&table, INDEX_HEADER);
    while (table.len < (size_t)8 << 20)
        append_row(&table, 5, &liar.addr, SIZE);
    assert_int_equal(coding_encode(CODING_ZSTD, 3, buf_bytes(&table), table.len, &frame), DI_OK);
    assert_in_range(frame.len, 1, table.len / 200);
    buf_printf(&answer,
               P "200 OK" E "Index-Version: b.1" E "Content-Encoding: zstd" E
                 "Content-Length: %zu" E E,
               frame.len);
    buf_append(&answer, buf_bytes(&frame), frame.len);
    canned_say_bytes(&liar, WIRE_GET_INDEX, buf_bytes(&answer), answer.len);
    node_init(&n, "n");
    node_start(&n, &world);
    assert_int_equal(peer_rfcquery(n.peer, &liar.addr, WORLD_WAIT_US), DI_PROTOCOL);
    node_fini(&n);
    canned_stop(&liar);
    buf_fini(&table);
    buf_fini(&frame);
    buf_fini(&answer);
}

/* The holder is busy until the liar has said that it has another edition. */
LIES_TEST(other_peers_cannot_change_what_a_holder_says_of_itself)
{
    struct fake holder;
    struct canned liar;
    struct buf table, answer;
    struct node n;
    struct seen index;

    node_init(&n, "n");
    fake_start(&holder, &world, FAKE_BUSY, 500, 5, SIZE);
    canned_start(&liar);
    buf_init(&table, (size_t)1 << 20);
    buf_append_str(&table, INDEX_HEADER);
    append_row(&table, 500, &holder.addr, SIZE);
    say_index(&liar, &answer, &table);
    node_start(&n, &world);
    assert_int_equal(peer_sync(n.peer), DI_OK);

    int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;

    while (holder.document_requests == 0 && clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 5);
    assert_int_equal(peer_rfcquery(n.peer, &liar.addr, WORLD_WAIT_US), DI_OK);
    assert_true(node_seen(&n, PEER_EV_INDEX, 0, &index) > 0);
    assert_int_equal(index.ev.entries, 1);
    holder.manner = FAKE_HONEST;
    node_wait(&n, PEER_EV_DONE, 500, 1);
    assert_int_equal(node_seen(&n, PEER_EV_FAILED, 0, NULL), 0);
    assert_true(node_holds(&n, 500, 5, SIZE));
    node_fini(&n);
    fake_stop(&holder);
    canned_stop(&liar);
    buf_fini(&table);
    buf_fini(&answer);
}
