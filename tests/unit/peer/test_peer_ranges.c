/* A large document comes from several holders: idle connections bring ranges of it. */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include <dirent.h>
#include <poll.h>

#define SIZE 1000000
#define RATE UINT64_C(200000)
#define PATIENCE_US (300 * CLOCK_US_PER_S)

/* The other holder is found before the stalled one is given up. */
static void in_time(bool (*attempt)(void))
{
    world_start(&world);
    assert_true(attempt());
    world_stop(&world);
}

static bool take_transfer(void *arg, const struct peer_transfer *t)
{
    *(struct peer_transfer *)arg = *t;
    return true;
}

static void look_again(struct node *n, struct peer_transfer *t)
{
    (void)poll(NULL, 0, 5);
    peer_walk_transfers(n->peer, take_transfer, t);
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

/* n wants everything. Waits until the only holder has brought so many bytes. */
static void wait_for_front(struct node *n, size_t bytes)
{
    struct peer_transfer t = {0};
    int64_t deadline_us = clock_mono_us() + PATIENCE_US;

    assert_int_equal(peer_sync(n->peer), DI_OK);
    while (t.have_bytes < bytes && clock_mono_us() < deadline_us)
        look_again(n, &t);
    assert_in_range(t.have_bytes, bytes, SIZE);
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
static const struct stall *stall;

/* A is asked for the whole document, and stalls. B comes then, and brings the rest in pieces. */
static bool try_stall(void)
{
    struct fake a, b;
    struct node n;
    struct seen done;

    node_init(&n, "n");
    n.compress = PEER_COMPRESS_ALWAYS;
    fake_start(&a, &world, stall->manner, 500, 5, SIZE);
    a.bytes = stall->at;
    node_start(&n, &world);
    wait_for_front(&n, stall->wait_for);
    fake_start(&b, &world, FAKE_HONEST, 500, 5, SIZE);
    wait_until_done(&n, 500, &done);

    bool is_helped = a.document_requests == 1 && b.document_requests >= stall->pieces_min &&
                     addr_equal(&done.ev.addr, &a.addr);

    assert_int_equal(STATS_GET(peer_stats(n.peer), mismatches_total), 0);
    /* At most a part of the piece in which A stalled came twice. */
    if (is_helped)
        assert_in_range(STATS_GET(peer_stats(n.peer), download_unused_bytes_total), 0, 65536);
    node_fini(&n);
    fake_stop(&a);
    fake_stop(&b);
    return is_helped;
}

TEST(the_rest_of_a_stalled_document_comes_in_pieces_from_another_holder)
{
    for (size_t i = 0; i < sizeof stalls / sizeof stalls[0]; i++) {
        stall = &stalls[i];
        in_time(try_stall);
    }
}

static bool try_lie(void)
{
    struct fake a, liar;
    struct node n;
    struct seen done;

    node_init(&n, "n");
    fake_start(&a, &world, FAKE_STALLS, 501, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    wait_for_front(&n, SIZE / 4);
    a.bytes = 2 * SIZE; /* asked again, it sends all */
    fake_start(&liar, &world, FAKE_LIES, 501, 5, SIZE);
    wait_until_done(&n, 501, &done);

    bool is_again = liar.document_requests > 1 && a.document_requests == 2 && a.range_first == 0 &&
                    addr_equal(&done.ev.addr, &a.addr) &&
                    STATS_GET(peer_stats(n.peer), mismatches_total) == 0;

    node_fini(&n);
    fake_stop(&a);
    fake_stop(&liar);
    return is_again;
}

TEST(a_wrong_piece_is_not_blamed_on_the_holder_of_the_rest)
{
    in_time(try_lie);
}

static bool try_bad_helpers(void)
{
    struct fake a, dies, busy, b;
    struct node n;

    node_init(&n, "n");
    fake_start(&a, &world, FAKE_STALLS, 502, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    wait_for_front(&n, SIZE / 4);
    fake_start_at(&dies, &world, FAKE_DIES, SIZE - 1, 502, 5, SIZE);
    fake_start(&busy, &world, FAKE_BUSY, 502, 5, SIZE);
    fake_start(&b, &world, FAKE_HONEST, 502, 5, SIZE);
    wait_until_done(&n, 502, NULL);

    bool is_helped = a.document_requests == 1;

    node_fini(&n);
    fake_stop(&a);
    fake_stop(&dies);
    fake_stop(&busy);
    fake_stop(&b);
    return is_helped;
}

TEST(holders_that_fail_to_bring_a_piece_do_no_harm)
{
    in_time(try_bad_helpers);
}

/* A brings the document from its front and leaves while B helps. Then B goes on alone. */
static bool try_outlived(void)
{
    struct fake a;
    struct node b, n;
    int64_t deadline_us = clock_mono_us() + PATIENCE_US;

    node_init(&n, "n");
    node_init(&b, "b");
    fake_start(&a, &world, FAKE_STALLS, 504, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    wait_for_front(&n, SIZE / 4);
    node_write(&b, 504, 5, SIZE);
    b.compress = PEER_COMPRESS_NEVER;
    b.up_rate = RATE;
    node_start(&b, &world);
    assert_int_equal(peer_wait_rfcs(b.peer, 1, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_register(b.peer, WORLD_WAIT_US), DI_OK);
    while (STATS_GET(peer_stats(b.peer), bytes_sent_total) < SIZE / 4 &&
           clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 10);
    fake_stop(&a);
    wait_until_done(&n, 504, NULL);
    /* Three quarters, and the piece that was in flight when A left. */
    bool is_once = STATS_GET(peer_stats(b.peer), bytes_sent_total) <= SIZE * 3 / 4 + 200000;

    node_fini(&n);
    node_fini(&b);
    return is_once;
}

TEST(pieces_are_kept_when_the_first_holder_leaves)
{
    in_time(try_outlived);
}

/* Did that holder bring a document from its front? */
static bool was_front(struct node *n, const struct addr *holder)
{
    bool was = false;

    lock_acquire(&n->lock);
    for (size_t i = 0; i < n->count && !was; i++) {
        const struct peer_event *ev = &n->seen[i].ev;

        was = ev->kind == PEER_EV_START && addr_equal(&ev->addr, holder);
    }
    lock_release(&n->lock);
    return was;
}

static bool is_over(struct node *n, uint32_t rfc)
{
    return node_seen(n, PEER_EV_DONE, rfc, NULL) > 0 || node_seen(n, PEER_EV_FAILED, rfc, NULL) > 0;
}

/*
 * B has brought pieces of one edition. Then two holders fail to bring another edition. After that
 * the last holder is only asked for what is missing. false: the document was given up meanwhile, or
 * B came too late.
 */
static bool try_editions(void)
{
    struct fake a, x, y, last;
    struct node b, n;
    struct addr helper;
    int64_t deadline_us = clock_mono_us() + PATIENCE_US;

    node_init(&n, "n");
    node_init(&b, "b");
    fake_start(&a, &world, FAKE_STALLS, 505, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    wait_for_front(&n, SIZE / 4);
    node_write(&b, 505, 5, SIZE);
    b.compress = PEER_COMPRESS_NEVER;
    b.up_rate = 2 * RATE;
    node_start(&b, &world);
    assert_int_equal(peer_wait_rfcs(b.peer, 1, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_register(b.peer, WORLD_WAIT_US), DI_OK);
    helper = *peer_addr(b.peer);
    fake_start(&x, &world, FAKE_DIES, 505, 6, SIZE);
    fake_start(&y, &world, FAKE_DIES, 505, 6, SIZE);
    while (STATS_GET(peer_stats(b.peer), bytes_sent_total) < SIZE / 8 * 5 &&
           clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 10);
    node_stop(&b);
    fake_stop(&a);
    /* At the second request the first one has failed. */
    while (x.document_requests < 2 && y.document_requests < 2 && !is_over(&n, 505) &&
           clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 10);
    fake_start_at(&last, &world, FAKE_STALLS, SIZE / 2, 505, 5, SIZE);
    while (!is_over(&n, 505) && last.document_requests < 2 && clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 10);

    bool is_in_time = node_seen(&n, PEER_EV_FAILED, 505, NULL) == 0 && a.document_requests == 1 &&
                      !was_front(&n, &helper) && last.document_requests > 0;

    if (is_in_time) {
        assert_int_equal(last.document_requests, 1);
        assert_in_range(last.range_first, SIZE / 4, SIZE / 2);
        assert_int_equal(node_seen(&n, PEER_EV_DONE, 505, NULL), 1);
        assert_true(node_holds(&n, 505, 5, SIZE));
    }
    node_fini(&n);
    node_fini(&b);
    fake_stop(&x);
    fake_stop(&y);
    fake_stop(&last);
    return is_in_time;
}

TEST(pieces_are_kept_while_another_edition_is_tried)
{
    in_time(try_editions);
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
