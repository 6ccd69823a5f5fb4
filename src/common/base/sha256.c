/* See sha256.h. */
#include "p2pdi/common/base/sha256.h"

#include "sha256_blocks.h"

#include <string.h>

void sha256_start(struct sha256_stream *s)
{
    *s = (struct sha256_stream){.state = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                                          0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19}};
}

void sha256_add(struct sha256_stream *s, const void *data, size_t len)
{
    const uint8_t *p = data;
    size_t waiting = s->bytes % sizeof(s->block);

    if (len == 0)
        return;
    s->bytes += len;
    if (waiting > 0) {
        size_t n = sizeof(s->block) - waiting < len ? sizeof(s->block) - waiting : len;

        memcpy(s->block + waiting, p, n);
        if (waiting + n < sizeof(s->block))
            return;
        sha256_blocks(s->state, s->block, 1);
        p += n;
        len -= n;
    }
    sha256_blocks(s->state, p, len / sizeof(s->block));
    memcpy(s->block, p + len / sizeof(s->block) * sizeof(s->block), len % sizeof(s->block));
}

void sha256_finish(struct sha256_stream *s, struct sha256 *out)
{
    static const uint8_t padding[64] = {0x80};
    uint64_t bits = s->bytes * 8;
    uint8_t length[8];

    for (size_t i = 0; i < 8; i++)
        length[i] = (uint8_t)(bits >> (56 - 8 * i));
    sha256_add(s, padding, 1 + (119 - s->bytes % 64) % 64); /* leaves 8 bytes of the last block */
    sha256_add(s, length, sizeof(length));
    for (size_t i = 0; i < sizeof(out->byte); i++)
        out->byte[i] = (uint8_t)(s->state[i / 4] >> (24 - 8 * (i % 4)));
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

/* -1 if c is no hexadecimal digit. A table, since no processor can predict the kind of a digit. */
static int digit_value(char c)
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
        int high = digit_value(hex.p[2 * i]);
        int low = digit_value(hex.p[2 * i + 1]);

        if (high < 0 || low < 0)
            return false;
        d.byte[i] = (uint8_t)(high << 4 | low);
    }
    *out = d;
    return true;
}
