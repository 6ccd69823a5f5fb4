/* Sets of RFC numbers, as sorted arrays. Pure. */
#include "p2pdi/common/base/number_set.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/rfc_attrs.h"

#include <stdlib.h>
#include <string.h>

void number_set_fini(struct number_set *s)
{
    free(s->numbers);
    *s = (struct number_set){0};
}

size_t number_set_lower_bound(const struct number_set *s, uint32_t rfc)
{
    size_t low = 0, high = s->count;
    if (high > 0 && s->numbers[high - 1] < rfc)
        return high;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (s->numbers[middle] < rfc)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool number_set_has(const struct number_set *s, uint32_t rfc)
{
    size_t i = number_set_lower_bound(s, rfc);
    return i < s->count && s->numbers[i] == rfc;
}

bool number_set_add(struct number_set *s, uint32_t rfc)
{
    size_t i = number_set_lower_bound(s, rfc);
    if (i < s->count && s->numbers[i] == rfc)
        return false;
    if (s->count == NUMBER_SET_MAX || !ARRAY_ROOM(s->numbers, s->count, s->cap)) {
        s->has_failed = true;
        return false;
    }
    if (i < s->count)
        memmove(s->numbers + i + 1, s->numbers + i, (s->count - i) * sizeof *s->numbers);
    s->numbers[i] = rfc;
    s->count++;
    return true;
}

void number_set_remove(struct number_set *s, uint32_t rfc)
{
    const size_t i = number_set_lower_bound(s, rfc);
    if (i == s->count || s->numbers[i] != rfc)
        return;
    s->count--;
    memmove(s->numbers + i, s->numbers + i + 1, (s->count - i) * sizeof *s->numbers);
}

void number_set_add_all(struct number_set *s, const struct number_set *others)
{
    for (size_t i = 0; i < others->count; i++)
        (void)number_set_add(s, others->numbers[i]);
    s->has_failed |= others->has_failed;
}

void number_set_format_ranges(const uint32_t *rfcs, size_t count, uint32_t step, struct buf *out)
{
    for (size_t i = 0; i < count; i++) {
        size_t first = i;
        while (i + 1 < count && rfcs[i + 1] - rfcs[i] <= step)
            i++;
        buf_printf(out, "%s%u", first == 0 ? "" : ",", rfcs[first]);
        if (i > first)
            buf_printf(out, "-%u", rfcs[i]);
    }
}

void number_set_format(const struct number_set *s, struct buf *out)
{
    number_set_format_ranges(s->numbers, s->count, 1, out);
}

/*
 * Adds the numbers from rfc to last. Appends without a binary search where possible, since each
 * full-text search parses the ranges of a whole library.
 */
static void add_range(struct number_set *s, uint32_t rfc, uint32_t last)
{
    while (rfc <= last && !s->has_failed) {
        if (!number_set_add(s, rfc++) || s->numbers[s->count - 1] >= rfc)
            continue;
        while (rfc <= last && s->count < s->cap && s->count < NUMBER_SET_MAX)
            s->numbers[s->count++] = rfc++;
    }
}

bool number_set_parse(struct number_set *s, struct slice text)
{
    uint32_t before = 0;
    while (text.n > 0) {
        struct slice end, begin = slice_split(slice_split(text, ',', &text), '-', &end);
        uint32_t first = 0, last = 0;
        if (!text_parse_u32(begin, RFC_NUMBER_MAX, &first) || first <= before ||
            !text_parse_u32(end.p == NULL ? begin : end, RFC_NUMBER_MAX, &last) || last < first)
            return false;
        add_range(s, first, last);
        before = last;
    }
    return !s->has_failed;
}
