/* The byte buffer: order, bounds, sticking errors. */
#include "../../support/test.h"

#include <stdlib.h>
#include <string.h>

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/random.h"

/* ld: -Wl,--wrap=malloc */

void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);
static int fail_mallocs;

void *__wrap_malloc(size_t size)
{
    if (fail_mallocs > 0 && fail_mallocs-- > 0)
        return NULL;
    return size > SIZE_MAX / 4 ? NULL : __real_malloc(size); /* sanitizers call that a bug */
}

static void assert_holds(const struct buf *b, const char *want)
{
    assert_int_equal(b->len, strlen(want));
    assert_memory_equal(buf_bytes(b), want, b->len);
}

TEST(empty_buffer_has_bytes_to_point_at)
{
    struct buf b;

    buf_init(&b, 10);
    assert_non_null(buf_bytes(&b));
    assert_int_equal(b.len, 0);
    buf_append(&b, NULL, 0);
    assert_int_equal(buf_status(&b), DI_OK);
    buf_fini(&b);
}

TEST(appends_keep_their_order)
{
    struct buf b;

    buf_init(&b, 1000);
    buf_append(&b, "GET", 3);
    buf_append_char(&b, ' ');
    buf_append_str(&b, "RFC ");
    buf_append_u64(&b, 8650);
    buf_printf(&b, " %s/%d.%d", "P2P-DI", 1, 0);
    assert_int_equal(buf_status(&b), DI_OK);
    assert_holds(&b, "GET RFC 8650 P2P-DI/1.0");
    buf_fini(&b);
    assert_int_equal(b.len, 0);
    buf_append_str(&b, "again");
    assert_holds(&b, "again");
    buf_fini(&b);
}

TEST(numbers_have_all_their_digits)
{
    struct buf b;

    buf_init(&b, 100);
    buf_append_u64(&b, 0);
    buf_append_char(&b, ' ');
    buf_append_u64(&b, UINT64_MAX);
    assert_holds(&b, "0 18446744073709551615");
    buf_fini(&b);
}

TEST(exactly_max_fits_and_one_more_does_not)
{
    struct buf b;

    buf_init(&b, 5);
    buf_append_str(&b, "12345");
    assert_int_equal(buf_status(&b), DI_OK);
    buf_append_char(&b, '6');
    assert_int_equal(buf_status(&b), DI_LIMIT);
    assert_holds(&b, "12345");
    buf_fini(&b);
}

TEST(an_error_sticks_until_cleared)
{
    struct buf b;

    buf_init(&b, 5);
    buf_append_str(&b, "too long");
    buf_append_str(&b, "ok");
    assert_int_equal(b.len, 0);
    assert_int_equal(buf_status(&b), DI_LIMIT);
    assert_null(buf_reserve(&b, 1));
    buf_clear(&b);
    buf_append_str(&b, "ok");
    assert_int_equal(buf_status(&b), DI_OK);
    assert_holds(&b, "ok");
    buf_fini(&b);
}

TEST(huge_requests_do_not_wrap)
{
    struct buf b;

    buf_init(&b, SIZE_MAX);
    buf_append_str(&b, "abc");
    assert_null(buf_reserve(&b, SIZE_MAX));
    assert_int_equal(buf_status(&b), DI_LIMIT);
    buf_clear(&b);
    assert_null(buf_reserve(&b, SIZE_MAX));
    assert_int_equal(buf_status(&b), DI_NOMEM);
    buf_fini(&b);
}

TEST(running_out_of_memory_leaves_the_contents)
{
    struct buf b;
    char block[1000];

    memset(block, 'x', sizeof(block));
    buf_init(&b, 10000);
    buf_append_str(&b, "kept");
    fail_mallocs = 1;
    buf_append(&b, block, sizeof(block));
    fail_mallocs = 0;
    assert_int_equal(buf_status(&b), DI_NOMEM);
    assert_holds(&b, "kept");
    buf_fini(&b);
}

TEST(long_printf_is_whole)
{
    struct buf b;
    char word[3001];

    memset(word, 'w', 3000);
    word[3000] = '\0';
    buf_init(&b, 3002);
    buf_printf(&b, "<%s>", word);
    assert_int_equal(buf_status(&b), DI_OK);
    assert_int_equal(b.len, 3002);
    assert_int_equal(buf_bytes(&b)[3001], '>');
    buf_printf(&b, "%s", word);
    assert_int_equal(buf_status(&b), DI_LIMIT);
    buf_fini(&b);
}

TEST(reserve_and_commit_append)
{
    struct buf b;

    buf_init(&b, 100);
    buf_append_str(&b, "ab");
    char *room = buf_reserve(&b, 50);
    assert_non_null(room);
    memcpy(room, "cd", 2);
    buf_commit(&b, 2);
    assert_holds(&b, "abcd");
    buf_fini(&b);
}

TEST(a_detached_buffer_belongs_to_the_caller)
{
    struct buf b;
    char *bytes, *block;
    size_t len;

    buf_init(&b, 100);
    assert_null(buf_detach(&b, &bytes, &len));
    assert_int_equal(len, 0);
    buf_append_str(&b, "hello");
    buf_consume(&b, 2);
    block = buf_detach(&b, &bytes, &len);
    assert_int_equal(len, 3);
    assert_memory_equal(bytes, "llo", 3);
    assert_int_equal(b.len, 0);
    free(block);
    buf_append_str(&b, "new");
    assert_holds(&b, "new");
    buf_fini(&b);
}

/* Against a plain array: whatever is appended and consumed, the bytes are right, memory is bounded. */
TEST(a_queue_of_bytes_never_mixes_them_up)
{
    enum { MAX = 3000 };
    struct buf b;
    struct prng p;
    uint64_t in = 0, out = 0;

    prng_seed(&p, 1);
    buf_init(&b, MAX);
    for (int i = 0; i < 20000; i++) {
        if (prng_below(&p, 2) == 0) {
            size_t n = prng_below(&p, 400);

            if (b.len + n > MAX)
                continue;
            char *to = buf_reserve(&b, n);
            assert_non_null(to);
            for (size_t k = 0; k < n; k++)
                to[k] = (char)(uint8_t)(in++ * 7);
            buf_commit(&b, n);
        } else {
            size_t n = prng_below(&p, b.len + 1);

            for (size_t k = 0; k < n; k++)
                assert_int_equal((uint8_t)buf_bytes(&b)[k], (uint8_t)(out++ * 7));
            buf_consume(&b, n);
        }
        assert_true(b.cap <= 2 * MAX);
    }
    assert_true(out > 100000);
    buf_fini(&b);
}
