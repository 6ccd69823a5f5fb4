/* SHA-256 against the vectors of FIPS 180-4's examples. */
#include "../../support/test.h"

#include <string.h>

#include "p2pdi/common/base/sha256.h"

#define ABC "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define EMPTY "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define MILLION_A "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0"

static void assert_digest(const struct sha256 *d, const char *hex)
{
    char text[SHA256_HEX_SIZE];

    sha256_format(d, text);
    assert_string_equal(text, hex);
}

TEST(one_call_gives_the_published_digests)
{
    struct sha256 d;

    sha256_of("abc", 3, &d);
    assert_digest(&d, ABC);
    sha256_of("", 0, &d);
    assert_digest(&d, EMPTY);
}

TEST(the_digest_does_not_depend_on_the_pieces)
{
    char text[1000];
    struct sha256_stream s;
    struct sha256 d;

    memset(text, 'a', sizeof(text));
    sha256_start(&s);
    for (int i = 0; i < 1000; i++)
        sha256_add(&s, text, sizeof(text));
    sha256_finish(&s, &d);
    assert_digest(&d, MILLION_A);
    for (size_t len = 0; len < 200; len++) {
        for (size_t piece = 1; piece <= 70; piece += 23) {
            struct sha256 whole;

            sha256_of(text, len, &whole);
            sha256_start(&s);
            for (size_t at = 0; at < len; at += piece)
                sha256_add(&s, text + at, piece < len - at ? piece : len - at);
            sha256_finish(&s, &d);
            assert_true(sha256_equal(&d, &whole));
        }
    }
}

TEST(hex_is_read_in_either_case_and_only_whole)
{
    struct sha256 d, e;

    assert_true(sha256_parse(SLICE(ABC), &d));
    assert_digest(&d, ABC);
    assert_true(sha256_parse(
        SLICE("BA7816BF8F01CFEA414140DE5DAE2223B00361A396177A9CB410FF61F20015AD"), &e));
    assert_true(sha256_equal(&d, &e));
    e.byte[31] ^= 1;
    assert_false(sha256_equal(&d, &e));
    assert_false(sha256_parse(SLICE(""), &d));
    assert_false(sha256_parse(SLICE(ABC "0"), &d));
    assert_false(sha256_parse((struct slice){ABC, 63}, &d));
    assert_false(sha256_parse(
        SLICE("ga7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"), &d));
    assert_digest(&d, ABC);
}
