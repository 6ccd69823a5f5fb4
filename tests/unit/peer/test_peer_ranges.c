/* A large document comes from several holders: idle connections bring ranges of it. */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include <dirent.h>
#include <poll.h>

/* ld: -Wl,--wrap=sched_conn_is_too_slow */

#define SIZE 1000000
#define PATIENCE_US (300 * CLOCK_US_PER_S)
#define KEPT_PIECES 8 /* that a helper brings before it is held; about half of the document */

static _Atomic(size_t) late_checks; /* a session asks before it reads more bytes */

bool __real_sched_conn_is_too_slow(const struct sched *s, uint32_t link, int64_t now_us,
                                   int64_t *again_us);
bool __wrap_sched_conn_is_too_slow(struct sched *s, uint32_t link, int64_t now_us,
                                   int64_t *again_us);

/* A stalled holder is not given up, however slowly the others come. test_sched_pieces has that rule. */
bool __wrap_sched_conn_is_too_slow(struct sched *s, uint32_t link, int64_t now_us,
                                   int64_t *again_us)
{
    late_checks++;
    (void)__real_sched_conn_is_too_slow(s, link, now_us, again_us);
    return false;
}

static bool take_transfer(void *arg, const struct peer_transfer *t)
{
    *(struct peer_transfer *)arg = *t;
    return true;
}

static struct peer_transfer last_transfer(struct node *n)
{
    struct peer_transfer t = {0};

    peer_walk_transfers(n->peer, take_transfer, &t);
    return t;
}

/* Waits longer than node_wait: some holders have to be given up first. */
static void wait_until_done(struct node *n, uint32_t rfc, struct seen *done)
{
    int64_t deadline_us = clock_mono_us() + PATIENCE_US;

    while (node_seen(n, PEER_EV_DONE, rfc, done) == 0 && clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 10);
    assert_int_equal(node_seen(n, PEER_EV_DONE, rfc, done), 1);
    assert_true(node_holds(n, rfc, 5, SIZE));
}

/* n wants everything. Waits until it has asked the only holder, and has stored so many bytes. */
static void wait_for_front(struct node *n, const struct fake *holder, size_t bytes)
{
    assert_int_equal(peer_sync(n->peer), DI_OK);
    WAIT_UNTIL(holder->document_requests > 0 && last_transfer(n).wire_bytes >= holder->bytes &&
               last_transfer(n).stored_bytes >= bytes);

    const size_t checks = late_checks;

    WAIT_UNTIL(late_checks > checks); /* it has decompressed all that came */
}

static const struct stall {
    enum fake_manner manner;
    size_t at;         /* the byte where it stalls */
    size_t wait_for;   /* bytes that are stored before the other holder comes */
    size_t pieces_min; /* that the other one is asked for */
} stalls[] = {
    {FAKE_STALLS, 0, 0, 16},
    {FAKE_STALLS, SIZE / 4, SIZE / 4, 10},
    {FAKE_STALLS, SIZE - SIZE / 100, SIZE - SIZE / 100, 1},
    {FAKE_ZSTD_STALLS, 100000, 1, 2}, /* sends the document compressed */
};

/* A is asked for the whole document, and stalls. B comes then, and brings the rest in pieces. */
static void try_stall(const struct stall *stall)
{
    struct fake a, b;
    struct node n;
    struct seen done;

    node_init(&n, "n");
    n.compress = PEER_COMPRESS_ALWAYS;
    fake_start(&a, &world, stall->manner, 500, 5, SIZE);
    a.bytes = stall->at;
    node_start(&n, &world);
    wait_for_front(&n, &a, stall->wait_for);
    fake_start(&b, &world, FAKE_HONEST, 500, 5, SIZE);
    wait_until_done(&n, 500, &done);
    assert_int_equal(a.document_requests, 1);
    assert_in_range(b.document_requests, stall->pieces_min, SIZE);
    assert_true(addr_equal(&done.ev.addr, &a.addr));
    assert_int_equal(STATS_GET(peer_stats(n.peer), mismatches_total), 0);
    /* At most a part of the piece in which A stalled came twice. */
    assert_in_range(STATS_GET(peer_stats(n.peer), download_unused_bytes_total), 0, 65536);
    node_fini(&n);
    fake_stop(&a);
    fake_stop(&b);
}

TEST(the_rest_of_a_stalled_document_comes_in_pieces_from_another_holder)
{
    for (size_t i = 0; i < sizeof stalls / sizeof stalls[0]; i++) {
        world_start(&world);
        try_stall(&stalls[i]);
        world_stop(&world);
    }
}

TEST_WITH(a_wrong_piece_is_not_blamed_on_the_holder_of_the_rest, world_setup, world_teardown)
{
    struct fake a, liar;
    struct node n;
    struct seen done;

    node_init(&n, "n");
    fake_start(&a, &world, FAKE_STALLS, 501, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    wait_for_front(&n, &a, SIZE / 4);
    a.bytes = 2 * SIZE; /* asked again, it sends all */
    fake_start(&liar, &world, FAKE_LIES, 501, 5, SIZE);
    wait_until_done(&n, 501, &done);
    assert_true(liar.document_requests > 1);
    assert_int_equal(a.document_requests, 2);
    assert_int_equal(a.range_first, 0);
    assert_true(addr_equal(&done.ev.addr, &a.addr));
    assert_int_equal(STATS_GET(peer_stats(n.peer), mismatches_total), 0);
    node_fini(&n);
    fake_stop(&a);
    fake_stop(&liar);
}

TEST_WITH(holders_that_fail_to_bring_a_piece_do_no_harm, world_setup, world_teardown)
{
    struct fake a, dies, busy, b;
    struct node n;

    node_init(&n, "n");
    fake_start(&a, &world, FAKE_STALLS, 502, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    wait_for_front(&n, &a, SIZE / 4);
    fake_start_at(&dies, &world, FAKE_DIES, SIZE - 1, 502, 5, SIZE);
    fake_start(&busy, &world, FAKE_BUSY, 502, 5, SIZE);
    fake_start(&b, &world, FAKE_HONEST, 502, 5, SIZE);
    wait_until_done(&n, 502, NULL);
    assert_int_equal(a.document_requests, 1);
    node_fini(&n);
    fake_stop(&a);
    fake_stop(&dies);
    fake_stop(&busy);
    fake_stop(&b);
}

/* A stalls at a quarter. B brings pieces from the end, and is held. Returns where these pieces begin. */
static size_t start_helped(struct node *n, struct fake *a, struct fake *b, uint32_t rfc)
{
    node_init(n, "n");
    fake_start_at(a, &world, FAKE_STALLS, SIZE / 4, rfc, 5, SIZE);
    node_start(n, &world);
    wait_for_front(n, a, SIZE / 4);
    fake_start_held(b, &world, FAKE_HONEST, KEPT_PIECES, rfc, 5, SIZE);
    WAIT_UNTIL(b->document_requests > KEPT_PIECES);
    assert_in_range(b->range_first, SIZE / 3, SIZE / 3 * 2);
    return b->range_first;
}

static bool is_front(struct node *n, const struct fake *holder)
{
    const struct peer_transfer t = last_transfer(n);

    return addr_equal(&t.holder, &holder->addr);
}

/* A brings the document from its front and leaves while B helps. Then B goes on alone. */
TEST_WITH(pieces_are_kept_when_the_first_holder_leaves, world_setup, world_teardown)
{
    struct fake a, b;
    struct node n;
    struct seen done;
    const size_t kept_from = start_helped(&n, &a, &b, 504);

    b.bytes = kept_from;
    b.manner = FAKE_STALLS; /* it does not send these pieces again */
    fake_stop(&a);
    WAIT_UNTIL(!is_front(&n, &a));
    b.answers_max = SIZE_MAX;
    wait_until_done(&n, 504, &done);
    assert_true(addr_equal(&done.ev.addr, &b.addr));
    assert_in_range(b.range_first, SIZE / 4, kept_from);
    node_fini(&n);
    fake_stop(&b);
}

/*
 * B has brought pieces of one edition. Then two holders fail to bring another edition. After that
 * the last holder is only asked for what is missing.
 */
TEST_WITH(pieces_are_kept_while_another_edition_is_tried, world_setup, world_teardown)
{
    struct fake a, b, x, y, last;
    struct node n;
    const size_t kept_from = start_helped(&n, &a, &b, 505);

    b.manner = FAKE_BUSY;
    b.answers_max = SIZE_MAX;
    fake_stop(&b);
    fake_start_held(&x, &world, FAKE_DIES, 1, 505, 6, SIZE);
    fake_start_held(&y, &world, FAKE_DIES, 1, 505, 6, SIZE);
    WAIT_UNTIL(x.index_requests > 1 && y.index_requests > 1); /* n has read their first answers */
    fake_stop(&a);
    /* At the second request the first one has failed. While that is held, n does not give up. */
    WAIT_UNTIL(x.document_requests > 1 || y.document_requests > 1);
    fake_start_at(&last, &world, FAKE_STALLS, kept_from, 505, 5, SIZE);
    WAIT_UNTIL(last.index_requests > 1);
    x.answers_max = y.answers_max = SIZE_MAX;
    wait_until_done(&n, 505, NULL);
    assert_int_equal(node_seen(&n, PEER_EV_FAILED, 505, NULL), 0);
    assert_int_equal(a.document_requests, 1);
    assert_int_equal(last.document_requests, 1);
    assert_in_range(last.range_first, SIZE / 4, SIZE / 2);
    node_fini(&n);
    fake_stop(&x);
    fake_stop(&y);
    fake_stop(&last);
}

static size_t open_descriptors(void)
{
    size_t count = 0;
    DIR *dir = opendir("/proc/self/fd");

    assert_non_null(dir);
    while (readdir(dir) != NULL)
        count++;
    (void)closedir(dir);
    return count;
}

/* Another holder has them, too, but is busy. So they stay wanted. */
TEST(refused_documents_keep_no_descriptors)
{
    enum { COUNT = 400 };
    struct fake lacks, busy;
    struct node n;
    size_t before, most = 0;
    int64_t deadline_us = clock_mono_us() + PATIENCE_US;
    world_start(&world);
    node_init(&n, "n");
    fake_start(&lacks, &world, FAKE_LACKS, 1000, 5, SIZE);
    fake_start(&busy, &world, FAKE_BUSY, 1000, 5, SIZE);
    lacks.more = busy.more = COUNT - 1;
    node_start(&n, &world);
    before = open_descriptors();
    assert_int_equal(peer_sync(n.peer), DI_OK);
    while (lacks.document_requests < COUNT * 9 / 10 && clock_mono_us() < deadline_us) {
        size_t now = open_descriptors();

        most = now > most ? now : most;
        (void)poll(NULL, 0, 1);
    }
    most = open_descriptors() > most ? open_descriptors() : most;
    assert_in_range(lacks.document_requests, COUNT * 9 / 10, COUNT);
    /* Each request in flight has a part: one or two windows. */
    assert_in_range(most, before, before + COUNT / 2);
    node_fini(&n);
    fake_stop(&lacks);
    fake_stop(&busy);
    world_stop(&world);
}
