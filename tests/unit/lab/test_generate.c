/* Generated documents: the shape of an RFC, the sizes of RFCs, the same bytes for the same seed. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/experiment/experiment.h"

static struct buf doc;

static int set_up(void **state)
{
    (void)state;
    buf_init(&doc, 4u << 20);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    buf_fini(&doc);
    return 0;
}

static void generate(uint64_t seed, uint32_t number)
{
    buf_clear(&doc);
    experiment_generate_rfc(seed, number, &doc);
    assert_int_equal(buf_status(&doc), DI_OK);
}

#define TEST_HERE(f) TEST_WITH(f, set_up, tear_down)

TEST_HERE(the_same_seed_gives_the_same_bytes)
{
    struct sha256 a, b, c, again;

    generate(1, EXPERIMENT_RFC_FIRST);
    sha256_of(buf_bytes(&doc), doc.len, &a);
    generate(2, EXPERIMENT_RFC_FIRST);
    sha256_of(buf_bytes(&doc), doc.len, &b);
    generate(1, EXPERIMENT_RFC_FIRST + 1);
    sha256_of(buf_bytes(&doc), doc.len, &c);
    assert_false(sha256_equal(&a, &b));
    assert_false(sha256_equal(&a, &c));
    generate(1, EXPERIMENT_RFC_FIRST);
    sha256_of(buf_bytes(&doc), doc.len, &again);
    assert_true(sha256_equal(&a, &again));
}

/* Every page has 58 lines; all but the first begin with the header, all end with the footer. */
TEST_HERE(pages_have_58_lines_header_and_footer)
{
    for (uint32_t number = EXPERIMENT_RFC_FIRST; number < EXPERIMENT_RFC_FIRST + 30; number++) {
        char want_header[24], want_footer[24];
        size_t page = 1;
        const char *at, *end;

        generate(7, number);
        buf_append_char(&doc, '\0');
        at = buf_bytes(&doc);
        end = at + doc.len - 1;
        snprintf(want_header, sizeof(want_header), "RFC %u ", number);
        for (;; page++) {
            const char *last = at;

            if (page > 1)
                assert_memory_equal(at, want_header, strlen(want_header));
            for (int line = 1; line <= 58; line++) {
                size_t n = strcspn(at, "\n");

                assert_true(n <= 72);
                assert_null(memchr(at, '\f', n));
                assert_true(n == 0 || at[n - 1] != ' ');
                last = at;
                at += n + 1;
            }
            snprintf(want_footer, sizeof(want_footer), "[Page %zu]\n", page);
            assert_memory_equal(at - strlen(want_footer), want_footer, strlen(want_footer));
            assert_int_equal(at - last, 73);
            if (at == end)
                break;
            assert_memory_equal(at, "\f\n", 2);
            at += 2;
        }
    }
}

TEST_HERE(the_head_says_what_it_is)
{
    generate(1, 90042);
    buf_append_char(&doc, '\0');
    assert_non_null(strstr(buf_bytes(&doc), "\nRequest for Comments: 90042 "));
    assert_non_null(strstr(buf_bytes(&doc), "It is not an RFC"));
}

TEST_HERE(sizes_are_those_of_rfcs)
{
    enum { COUNT = 400 };
    static size_t sizes[COUNT];
    unsigned below_median = 0, small = 0, large = 0;

    for (uint32_t i = 0; i < COUNT; i++) {
        generate(11, EXPERIMENT_RFC_FIRST + i);
        sizes[i] = doc.len;
        assert_in_range(sizes[i], 4800, 510000);
        below_median += sizes[i] < 45000;
        small += sizes[i] < 16100;
        large += sizes[i] > 125400;
    }
    assert_in_range(below_median, 160, 240);
    assert_in_range(small, 20, 65);
    assert_in_range(large, 20, 65);
}

TEST_HERE(it_compresses_as_text_does)
{
    uLongf packed_len = 1u << 20;
    Bytef *packed = malloc(packed_len);

    assert_non_null(packed);
    generate(1, EXPERIMENT_RFC_FIRST);
    assert_int_equal(compress2(packed, &packed_len, (const Bytef *)buf_bytes(&doc), doc.len, 6),
                     Z_OK);
    assert_in_range(doc.len * 10 / packed_len, 30, 60); /* real ones: 3 to 5 times */
    free(packed);
}

TEST_HERE(a_full_buffer_is_an_error_not_a_crash)
{
    struct buf small;

    for (size_t max = 0; max < 3000; max += 100) {
        buf_init(&small, max);
        experiment_generate_rfc(1, EXPERIMENT_RFC_FIRST, &small);
        assert_int_equal(buf_status(&small), DI_LIMIT);
        buf_fini(&small);
    }
}
