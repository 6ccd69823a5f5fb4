/* Lists that many clients ask for: written once, shared, never too many at a time. */
/* ld: -Wl,--wrap=clock_mono_us,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup,--wrap=coding_encode */
#include "../../support/failing_alloc.h"
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/service/list_cache.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#define LENGTH 1000
#define LONG (4 << 20) /* a text that takes long to compress */

static _Atomic(int64_t) now_us;

int64_t __wrap_clock_mono_us(void);
int64_t __wrap_clock_mono_us(void)
{
    return atomic_load(&now_us);
}

/* A source whose lists are LENGTH bytes; each takes took_us to write. */
struct source {
    enum list_lifetime life;
    _Atomic(int) version, written;
    int64_t took_us;
    struct lock lock;
    struct cond changed;
    bool is_closed, is_writing; /* guarded by lock: a thread that writes waits while it is closed */
};

static void write_when_open(struct source *s)
{
    lock_acquire(&s->lock);
    s->is_writing = true;
    cond_broadcast(&s->changed);
    while (s->is_closed)
        cond_wait(&s->changed, &s->lock);
    lock_release(&s->lock);
}

static enum list_lifetime look(void *ctx, const struct list_key *key,
                               char version[PAGE_VERSION_SIZE])
{
    struct source *s = ctx;
    (void)key;
    snprintf(version, PAGE_VERSION_SIZE, "%d", atomic_load(&s->version));
    return s->life;
}

static enum di_err write_list(void *ctx, const struct list_key *key, struct buf *text,
                              struct shared_body_meta *about)
{
    struct source *s = ctx;
    (void)look(s, key, about->version);
    write_when_open(s);
    for (int i = 0; i < LENGTH; i++)
        buf_append_char(text, 'x');
    atomic_fetch_add(&s->written, 1);
    atomic_fetch_add(&now_us, s->took_us);
    return DI_OK;
}

static const struct list_source source = {look, write_list};
static struct source from;
static struct list_cache *cache;

static int setup(void **state)
{
    (void)state;
    from = (struct source){.version = 1};
    lock_init(&from.lock);
    cond_init(&from.changed);
    atomic_store(&now_us, CLOCK_US_PER_S);
    assert_int_equal(list_cache_new(&source, &from, 5 * LENGTH, &cache), DI_OK);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    list_cache_free(cache);
    cond_fini(&from.changed);
    lock_fini(&from.lock);
    return 0;
}

#define TEST_CACHE(name) TEST_WITH(name, setup, teardown)

static struct shared_body *get(const struct list_key *key, enum di_err expected)
{
    struct shared_body *page = NULL;
    assert_int_equal(list_cache_get(cache, key, atomic_load(&now_us), &page), expected);
    return page;
}

/* How many lists are written when a client asks so much later, and the version is another one. */
static int written_after(int64_t later_us, int changes)
{
    const struct list_key key = {0};
    int before = atomic_load(&from.written);
    atomic_fetch_add(&now_us, later_us);
    atomic_fetch_add(&from.version, changes);
    shared_body_unref(get(&key, DI_OK));
    return atomic_load(&from.written) - before;
}

TEST_CACHE(a_list_is_written_anew_when_its_life_is_over)
{
    static const struct {
        enum list_lifetime life;
        int64_t took_us, later_us;
        int changes, written;
    } cases[] = {
        {LIST_UNTIL_CHANGE, 0, 60 * CLOCK_US_PER_S, 0, 0},
        {LIST_UNTIL_CHANGE, 0, 1, 1, 1},
        {LIST_WITH_TTLS, 0, CLOCK_US_PER_S - 1, 0, 0},
        {LIST_WITH_TTLS, 0, CLOCK_US_PER_S, 0, 1},
        {LIST_WITH_TTLS, 0, 1, 1, 1},
        {LIST_ONE_SECOND, 0, CLOCK_US_PER_S - 1, 1, 0},
        {LIST_ONE_SECOND, 0, CLOCK_US_PER_S, 0, 1},
        {LIST_HUGE, 0, CLOCK_US_PER_S - 1, 1, 0},
        {LIST_HUGE, 0, CLOCK_US_PER_S, 1, 1},
        {LIST_HUGE, 500000, 4999999, 1, 0},
        {LIST_HUGE, 500000, 5 * CLOCK_US_PER_S, 1, 1},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        from.life = cases[i].life;
        from.took_us = cases[i].took_us;
        (void)written_after(60 * CLOCK_US_PER_S, 1);
        int written = written_after(cases[i].later_us, cases[i].changes);
        if (written != cases[i].written)
            fail_msg("case %zu: written %d times, not %d", i, written, cases[i].written);
    }
}

TEST_CACHE(a_list_begun_after_the_question_is_new_enough)
{
    const struct list_key key = {.since_version = "1"};
    struct shared_body *page[3];
    int64_t asked_us = atomic_load(&now_us);
    for (size_t i = 0; i < 3; i++) {
        atomic_fetch_add(&now_us, 1);
        atomic_fetch_add(&from.version, 1);
        assert_int_equal(list_cache_get(cache, &key, asked_us, &page[i]), DI_OK);
        assert_ptr_equal(page[i], page[0]);
        assert_true(shared_body_get_meta(page[i])->is_delta);
    }
    for (size_t i = 0; i < 3; i++)
        shared_body_unref(page[i]);
}

TEST_CACHE(slow_readers_hold_a_bounded_amount_of_lists)
{
    enum { READERS = 20 };
    const struct list_key key = {0}, other = {.kind = 1}, delta = {.since_version = "1"};
    struct shared_body *held[READERS];
    for (size_t i = 0; i < READERS; i++) {
        atomic_fetch_add(&from.version, 1);
        held[i] = get(&key, DI_OK);
    }
    assert_int_equal(atomic_load(&from.written), 6); /* five are read, the newest is kept */
    assert_ptr_equal(held[READERS - 1], held[5]);
    shared_body_unref(get(&other, DI_OK));
    shared_body_unref(get(&delta, DI_OK));
    list_cache_evict_stale(cache, INT64_MAX); /* the newest is needed */
    shared_body_unref(get(&key, DI_OK));
    assert_int_equal(atomic_load(&from.written), 8);
    for (size_t i = 0; i < READERS; i++)
        shared_body_unref(held[i]);
    shared_body_unref(get(&key, DI_OK));
    assert_int_equal(atomic_load(&from.written), 9);
}

static void ask(void *arg)
{
    shared_body_unref(get(arg, DI_OK));
}

static void set_closed(bool closed)
{
    lock_acquire(&from.lock);
    from.is_closed = closed;
    from.is_writing = false;
    cond_broadcast(&from.changed);
    lock_release(&from.lock);
}

/* Starts a thread, and waits until it writes a list, or compresses a long one. */
static void start_writing(struct thread *t, void (*write)(void *arg), void *arg)
{
    set_closed(true);
    assert_int_equal(thread_start(t, "writer", write, arg), DI_OK);
    lock_acquire(&from.lock);
    while (!from.is_writing)
        assert_true(cond_wait_until(&from.changed, &from.lock, test_deadline_us()));
    lock_release(&from.lock);
}

TEST_CACHE(no_thread_waits_for_a_huge_list_that_another_one_writes)
{
    struct list_key key = {0};
    const struct list_key other = {.kind = 1};
    struct thread writer = {0};
    from.life = LIST_HUGE;
    struct shared_body *first = get(&key, DI_OK);
    atomic_fetch_add(&now_us, 60 * CLOCK_US_PER_S);
    start_writing(&writer, ask, &key);
    struct shared_body *same = get(&key, DI_OK);
    assert_ptr_equal(same, first);
    (void)get(&other, DI_BUSY); /* there is none before it */
    set_closed(false);
    thread_join(&writer);
    shared_body_unref(get(&other, DI_OK));
    shared_body_unref(first);
    shared_body_unref(same);
}

TEST_CACHE(threads_that_ask_for_the_same_list_wait_for_one_that_writes_it)
{
    enum { THREADS = 8 };
    struct list_key key = {0};
    struct thread t[THREADS] = {{0}};
    start_writing(&t[0], ask, &key);
    for (size_t i = 1; i < THREADS; i++)
        assert_int_equal(thread_start(&t[i], "reader", ask, &key), DI_OK);
    set_closed(false);
    for (size_t i = 0; i < THREADS; i++)
        thread_join(&t[i]);
    assert_int_equal(atomic_load(&from.written), 1);
}

enum di_err __real_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out);
enum di_err __wrap_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out);
enum di_err __wrap_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out)
{
    if (len > LONG)
        write_when_open(&from);
    return __real_coding_encode(c, level, bytes, len, out);
}

static enum coding compress(struct shared_body *page)
{
    enum coding c = CODING_GZIP;
    (void)shared_body_encoded(page, &c, 1);
    return c;
}

static void compress_aside(void *page)
{
    assert_int_equal(compress(page), CODING_GZIP);
}

TEST_CACHE(no_thread_waits_for_a_long_text_that_another_one_compresses)
{
    struct shared_body *page[2];
    struct thread writer = {0};
    for (size_t i = 0; i < 2; i++) {
        struct buf text;
        buf_init(&text, 2 * LONG);
        buf_printf(&text, "%0*d", i == 0 ? 2 * LONG : 2 * LENGTH, 0);
        page[i] = shared_body_new(&text, NULL);
        assert_non_null(page[i]);
    }
    start_writing(&writer, compress_aside, page[0]);
    assert_int_equal(compress(page[0]), CODING_IDENTITY);
    assert_int_equal(compress(page[1]), CODING_GZIP);
    set_closed(false);
    thread_join(&writer);
    assert_int_equal(compress(page[0]), CODING_GZIP);
    shared_body_unref(page[0]);
    shared_body_unref(page[1]);
}

TEST_CACHE(without_memory_there_is_no_list_and_then_there_is)
{
    const struct list_key key = {0};
    bool failed = true;
    int n = 0;
    while (failed) {
        struct shared_body *page = NULL;
        failing_alloc_at(++n);
        enum di_err err = list_cache_get(cache, &key, atomic_load(&now_us), &page);
        failed = failing_alloc_off();
        assert_int_equal(err, failed ? DI_NOMEM : DI_OK);
        shared_body_unref(page);
    }
    assert_true(n > 2);
}
