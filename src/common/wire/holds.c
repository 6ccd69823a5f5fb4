/* Parses the Holds field (the RFCs that a peer has), and writes its bitmap. Pure. */
#include "p2pdi/common/wire/holds.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Introduces the bitmap, which is used when the RFC numbers are too scattered for exact ranges. */
#define BITMAP_WORD "bitmap"
#define BITMAP_DIGITS_MAX 1800 /* leaves room for the companions and a few ranges */
#define DIGIT_BITS 6
static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

struct wire_holds_cursor wire_holds_begin(struct slice value)
{
    struct wire_holds_cursor h = {0};

    h.ranges = slice_trim(slice_split(value, ';', &h.extra_items));
    h.is_malformed = h.ranges.n == 0;
    if (slice_equal(h.ranges, SLICE("none")))
        h.ranges.n = 0;
    for (struct slice rest = h.extra_items; rest.p != NULL && h.bitmap.n == 0;) {
        struct slice words = slice_trim(slice_split(rest, ',', &rest));

        if (slice_equal(slice_split(words, ' ', &words), SLICE(BITMAP_WORD)) &&
            text_parse_u32(slice_split(words, ' ', &words), WIRE_RFC_MAX, &h.bitmap_first_rfc))
            h.bitmap = words;
    }
    return h;
}

bool wire_holds_next_range(struct wire_holds_cursor *h)
{
    if (h->is_malformed || h->ranges.n == 0)
        return false;
    const struct slice range = slice_trim(slice_split(h->ranges, ',', &h->ranges));
    struct slice last, first = slice_split(range, '-', &last);

    if (last.p == NULL)
        last = first;
    h->is_malformed = !text_parse_u32(first, WIRE_RFC_MAX, &h->first_rfc) ||
                      !text_parse_u32(last, WIRE_RFC_MAX, &h->last_rfc) || h->first_rfc == 0 ||
                      h->first_rfc > h->last_rfc;
    return !h->is_malformed;
}

bool wire_holds_has_rfc(const struct wire_holds_cursor *h, uint32_t rfc)
{
    if (rfc < h->first_rfc || rfc > h->last_rfc)
        return false;
    if (rfc < h->bitmap_first_rfc || (rfc - h->bitmap_first_rfc) / DIGIT_BITS >= h->bitmap.n)
        return true;
    const char *digit = strchr(digits, h->bitmap.p[(rfc - h->bitmap_first_rfc) / DIGIT_BITS]);
    const unsigned bit = 1U << (rfc - h->bitmap_first_rfc) % DIGIT_BITS;

    /* Treat an invalid digit as if all its bits were set. */
    return digit == NULL || ((unsigned)(digit - digits) & bit) != 0;
}

void wire_holds_append_bitmap(const uint32_t *held, size_t count, char items[WIRE_HOLDS_MAX])
{
    const uint32_t first = held[0];
    size_t next = 0;

    text_append(items, WIRE_HOLDS_MAX, "%s" BITMAP_WORD " %" PRIu32 " ",
                items[0] != '\0' ? ", " : "", first);
    size_t len = strlen(items);
    for (size_t digit = 0; digit < BITMAP_DIGITS_MAX && next < count; digit++) {
        unsigned bits = 0;

        for (; next < count && (held[next] - first) / DIGIT_BITS == digit; next++)
            bits |= 1U << (held[next] - first) % DIGIT_BITS;
        items[len++] = digits[bits];
    }
    items[len] = '\0';
}
