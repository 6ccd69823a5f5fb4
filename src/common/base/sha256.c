/*
 * SHA-256 via libcrypto, and digests as text.
 *
 * This uses the functions that OpenSSL 3 deprecates in favour of EVP. They run the same code, but
 * cannot fail and allocate nothing. The first EVP call also costs a process one or two
 * milliseconds.
 */
#include "p2pdi/common/base/sha256.h"

#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>
#include <string.h>

static_assert(sizeof(SHA256_CTX) <= sizeof(struct sha256_stream),
              "the buffer is too small for SHA256_CTX");

void sha256_start(struct sha256_stream *s)
{
    (void)SHA256_Init((SHA256_CTX *)s);
}

void sha256_add(struct sha256_stream *s, const void *data, size_t len)
{
    (void)SHA256_Update((SHA256_CTX *)s, data, len);
}

void sha256_finish(struct sha256_stream *s, struct sha256 *out)
{
    (void)SHA256_Final(out->byte, (SHA256_CTX *)s);
}

void sha256_of(const void *data, size_t len, struct sha256 *out)
{
    struct sha256_stream s;

    sha256_start(&s);
    sha256_add(&s, data, len);
    sha256_finish(&s, out);
}

bool sha256_equal(const struct sha256 *a, const struct sha256 *b)
{
    return memcmp(a->byte, b->byte, sizeof(a->byte)) == 0;
}

void sha256_format(const struct sha256 *d, char out[SHA256_HEX_SIZE])
{
    static const char digits[] = "0123456789abcdef";

    for (size_t i = 0; i < sizeof(d->byte); i++) {
        out[2 * i] = digits[d->byte[i] >> 4];
        out[2 * i + 1] = digits[d->byte[i] & 15];
    }
    out[SHA256_HEX_SIZE - 1] = '\0';
}

/* Returns the value of a hexadecimal digit, or -1. The table avoids mispredicted branches. */
static int hex_digit_value(char c)
{
    static const uint8_t plus_one[256] = {
        ['0'] = 1,  ['1'] = 2,  ['2'] = 3,  ['3'] = 4,  ['4'] = 5,  ['5'] = 6,
        ['6'] = 7,  ['7'] = 8,  ['8'] = 9,  ['9'] = 10, ['a'] = 11, ['b'] = 12,
        ['c'] = 13, ['d'] = 14, ['e'] = 15, ['f'] = 16, ['A'] = 11, ['B'] = 12,
        ['C'] = 13, ['D'] = 14, ['E'] = 15, ['F'] = 16,
    };

    return plus_one[(uint8_t)c] - 1;
}

bool sha256_parse(struct slice hex, struct sha256 *out)
{
    struct sha256 d;

    if (hex.n != 2 * sizeof(d.byte))
        return false;
    for (size_t i = 0; i < sizeof(d.byte); i++) {
        int high = hex_digit_value(hex.p[2 * i]);
        int low = hex_digit_value(hex.p[2 * i + 1]);

        if (high < 0 || low < 0)
            return false;
        d.byte[i] = (uint8_t)(high << 4 | low);
    }
    *out = d;
    return true;
}
