/* Long indexes of many holders at a time take a bounded amount of memory. */
/* ld: -Wl,--wrap=malloc,--wrap=free */
#include "../../support/test.h"

#include "../canned.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/coding.h"
#include <malloc.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define INDEX_HEADER "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n"
#define ASKERS 8
#define LARGE ((size_t)16 << 20)

/* ---- counts large blocks of memory ----------------------------------------------------------- */

void *__real_malloc(size_t size); // NOLINT(bugprone-reserved-identifier)
void __real_free(void *p);        // NOLINT(bugprone-reserved-identifier)
void *__wrap_malloc(size_t size); // NOLINT(bugprone-reserved-identifier)
void __wrap_free(void *p);        // NOLINT(bugprone-reserved-identifier)

static _Atomic(int) large, most;

void *__wrap_malloc(size_t size) // NOLINT(bugprone-reserved-identifier)
{
    void *p = __real_malloc(size);
    if (p != NULL && malloc_usable_size(p) >= LARGE) {
        int now = atomic_fetch_add(&large, 1) + 1;
        int seen = most;
        while (now > seen && !atomic_compare_exchange_weak(&most, &seen, now))
            ;
    }
    return p;
}

void __wrap_free(void *p) // NOLINT(bugprone-reserved-identifier)
{
    if (p != NULL && malloc_usable_size(p) >= LARGE)
        atomic_fetch_sub(&large, 1);
    __real_free(p);
}

/* ---- askers ---------------------------------------------------------------------------------- */

struct asker {
    struct thread thread;
    struct peer *peer;
    struct canned holder;
    _Atomic(enum di_err) err;
    struct lock *lock;
    struct cond *ended;
    size_t *running; /* guarded by lock */
};

static void ask(void *arg)
{
    struct asker *a = arg;
    enum di_err err = peer_rfcquery(a->peer, &a->holder.addr, WORLD_WAIT_US);
    lock_acquire(a->lock);
    a->err = err;
    --*a->running;
    cond_broadcast(a->ended);
    lock_release(a->lock);
}

/* Asks so many holders at the same time, which all send that answer. Waits until only `left` requests are running. */
static void ask_all(struct asker *askers, size_t count, struct peer *p, const struct buf *answer,
                    size_t left)
{
    static struct lock lock = LOCK_INITIALIZER;
    static struct cond ended;
    static size_t running;
    cond_init(&ended);
    running = count;
    for (size_t i = 0; i < count; i++) {
        struct asker *a = &askers[i];
        *a = (struct asker){.peer = p, .lock = &lock, .ended = &ended, .running = &running};
        canned_start(&a->holder);
        canned_say_bytes(&a->holder, WIRE_GET_INDEX, buf_bytes(answer), answer->len);
    }
    for (size_t i = 0; i < count; i++)
        assert_int_equal(thread_start(&askers[i].thread, "asker", ask, &askers[i]), DI_OK);
    lock_acquire(&lock);
    while (running > left)
        assert_true(cond_wait_until(&ended, &lock, test_deadline_us()));
    lock_release(&lock);
}

static void end_all(struct asker *askers, size_t count)
{
    for (size_t i = 0; i < count; i++)
        canned_stop(&askers[i].holder);
    for (size_t i = 0; i < count; i++)
        thread_join(&askers[i].thread);
}

/* A compressed index of so many rows with so many bytes each, most of them in a column that peers ignore. */
static void make_answer(struct buf *answer, unsigned rows, int row_bytes)
{
    struct buf table, frame;
    buf_init(&table, (size_t)64 << 20);
    buf_init(&frame, (size_t)64 << 20);
    buf_init(answer, (size_t)64 << 20);
    buf_append_str(&table, INDEX_HEADER);
    for (uint32_t i = 1; i <= rows; i++) {
        char digest[SHA256_HEX_SIZE];
        struct sha256 d;
        sha256_of(&i, sizeof(i), &d);
        sha256_format(&d, digest);
        buf_printf(&table, "%u\tT\t127.0.0.1\t4000\t7200\t9\t%s\t%0*d\n", i, digest,
                   row_bytes - 100, 0);
    }
    assert_int_equal(coding_encode(CODING_ZSTD, 1, buf_bytes(&table), table.len, &frame), DI_OK);
    buf_printf(answer,
               P "200 OK" E "Index-Version: b.1" E "Content-Encoding: zstd" E
                 "Content-Length: %zu" E E,
               frame.len);
    buf_append(answer, buf_bytes(&frame), frame.len);
    buf_fini(&table);
    buf_fini(&frame);
}

#define TABLES_TEST(f) TEST_WITH(f, world_setup, world_teardown)

/* ---- tests ----------------------------------------------------------------------------------- */

TABLES_TEST(long_indexes_are_decoded_one_at_a_time)
{
    static struct asker askers[ASKERS];
    struct buf answer;
    struct node n;
    make_answer(&answer, 20000, 1300);
    assert_true(answer.len < LARGE);
    node_init(&n, "n");
    node_start(&n, &world);
    int before = large;
    most = before;
    ask_all(askers, ASKERS, n.peer, &answer, 0);
    assert_in_range(most, before + 1, before + 2); /* the index, and its trace */
    for (size_t i = 0; i < ASKERS; i++)
        assert_int_equal(askers[i].err, DI_OK);
    end_all(askers, ASKERS);
    node_fini(&n);
    buf_fini(&answer);
}

/* Two holders send 40 of 60 MiB and then stall. The peer gives one of them up at once. */
TABLES_TEST(two_stalled_long_indexes_leave_room_for_a_short_one)
{
    static struct asker two[2];
    struct canned third;
    struct buf endless, answer;
    struct node n;
    buf_init(&endless, (size_t)64 << 20);
    buf_printf(&endless, P "200 OK" E "Index-Version: b.1" E "Content-Length: %d" E E, 60 << 20);
    assert_non_null(buf_reserve(&endless, (size_t)40 << 20));
    memset(endless.data + endless.len, 'x', (size_t)40 << 20);
    buf_commit(&endless, (size_t)40 << 20);
    make_answer(&answer, 10, 200);
    node_init(&n, "n");
    node_start(&n, &world);
    ask_all(two, 2, n.peer, &endless, 1);
    assert_true(two[0].err == DI_BUSY || two[1].err == DI_BUSY);
    canned_start(&third);
    canned_say_bytes(&third, WIRE_GET_INDEX, buf_bytes(&answer), answer.len);
    assert_int_equal(peer_rfcquery(n.peer, &third.addr, WORLD_WAIT_US), DI_OK);
    canned_stop(&third);
    end_all(two, 2);
    node_fini(&n);
    buf_fini(&endless);
    buf_fini(&answer);
}

TABLES_TEST(an_index_of_more_than_32_mib_is_refused)
{
    struct canned liar;
    struct buf answer;
    struct node n;
    make_answer(&answer, 50000, 700);
    canned_start(&liar);
    canned_say_bytes(&liar, WIRE_GET_INDEX, buf_bytes(&answer), answer.len);
    node_init(&n, "n");
    node_start(&n, &world);
    const struct rfc_range many = {1, 1000};
    const struct get_request what = {
        .ranges = &many, .range_count = 1, .has_from = true, .from = liar.addr};
    struct peer_result r;
    assert_int_equal(peer_get(n.peer, &what, &r), DI_OK);
    assert_int_equal(r.silent_peer_count, 1);
    assert_true(liar.asked[WIRE_GET_INDEX] > 0);
    assert_int_equal(liar.asked[WIRE_GET_RFC], 0);
    node_fini(&n);
    canned_stop(&liar);
    buf_fini(&answer);
}
