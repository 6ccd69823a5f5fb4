/*
 * Writes this peer's library as ranges of numbers, and compares another peer's ranges with a get.
 * The ranges may name too many numbers, but never too few. Any thread.
 */
#include "holds.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/number_set.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/companion_sync/companion_sync.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A peer may name a range of any length, so a comparison stops at this many lacking numbers. */
#define LACKING_MAX 20000

/* The bitmap of a library whose numbers are too scattered for exact ranges. */
#define BITMAP_WORD "bitmap"
#define BITMAP_DIGITS_MAX 1800 /* leaves room for the companions and a few ranges */
#define DIGIT_BITS 6
static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

struct bitmap {
    uint64_t first; /* the number for which the lowest bit of the first digit stands */
    struct slice digits;
};

/* ---- this peer ------------------------------------------------------------------------------- */

bool holds_may_tell(struct getter *g)
{
    return catalog_is_scanned(g->catalog) && !addr_is_loopback(&g->env->addr) &&
           !g->env->cfg.is_manual;
}

/* Replaces `out` with a Holds value. Numbers that lie at most `step` apart make one range. */
static void write_value(struct numbers *s, uint32_t step, const char *items, struct buf *out)
{
    buf_clear(out);
    if (numbers_sort(s) != DI_OK)
        return;
    number_set_format_ranges(s->n, s->count, step, out);
    if (s->count == 0)
        buf_append_str(out, "none");
    if (items[0] != '\0')
        buf_printf(out, "; %s", items);
}

/* Appends the bitmap of the lowest numbers to the items. `held` is ascending, and not empty. */
static void append_bitmap(const struct numbers *held, char items[WIRE_HOLDS_MAX])
{
    const uint32_t first = held->n[0];
    size_t len = strlen(items), next = 0;

    len += (size_t)snprintf(items + len, WIRE_HOLDS_MAX - len, "%s" BITMAP_WORD " %" PRIu32 " ",
                            len > 0 ? ", " : "", first);
    for (size_t digit = 0; digit < BITMAP_DIGITS_MAX && next < held->count; digit++) {
        unsigned bits = 0;

        for (; next < held->count && (held->n[next] - first) / DIGIT_BITS == digit; next++)
            bits |= 1U << (held->n[next] - first) % DIGIT_BITS;
        items[len++] = digits[bits];
    }
    items[len] = '\0';
}

void holds_write(struct getter *g, struct buf *out)
{
    struct numbers held = {0}, filled = {0};
    char items[WIRE_HOLDS_MAX];

    if (!holds_may_tell(g))
        return;
    companions_format_field(library_companions(g->env->library), items);
    select_held(g->catalog, &(struct peer_get){.all = true}, &held);
    write_value(&held, 1, items, out);
    /*
     * A library in the middle of a download has too many gaps to fit into the Holds header. Numbers
     * that other peers offer fill the gaps first, because no get will lack those numbers.
     */
    if (buf_status(out) == DI_LIMIT && numbers_sorted(&held, &filled) == DI_OK) {
        (void)select_known(g->catalog, 1, WIRE_RFC_MAX, NULL, &filled);
        write_value(&filled, 1, items, out);
    }
    /* Older programs skip the bitmap, so the ranges beside it still have to name every number. */
    if (buf_status(out) == DI_LIMIT && held.count > 0)
        append_bitmap(&held, items);
    for (uint32_t step = 1; buf_status(out) == DI_LIMIT && step / 2 <= WIRE_RFC_MAX; step *= 2)
        write_value(&held, step, items, out);
    numbers_fini(&filled);
    numbers_fini(&held);
}

/* ---- other peers ----------------------------------------------------------------------------- */

/*
 * Finds the bitmap in the part of a Holds value after the semicolon. If there is none, the result
 * is empty.
 */
static struct bitmap find_bitmap(struct slice items)
{
    while (items.p != NULL) {
        struct slice words = slice_trim(slice_split(items, ',', &items));
        uint64_t first = 0;

        if (slice_equal(slice_split(words, ' ', &words), SLICE(BITMAP_WORD)) &&
            text_parse_u64(slice_split(words, ' ', &words), WIRE_RFC_MAX, &first))
            return (struct bitmap){first, words};
    }
    return (struct bitmap){0};
}

/* Does the bitmap say that the peer lacks the RFC? A character that is no digit says nothing. */
static bool rules_out(const struct bitmap *b, uint32_t rfc)
{
    if (rfc < b->first || (rfc - b->first) / DIGIT_BITS >= b->digits.n)
        return false;
    const char *digit = strchr(digits, b->digits.p[(rfc - b->first) / DIGIT_BITS]);
    const unsigned bit = 1U << (rfc - b->first) % DIGIT_BITS;

    return digit != NULL && ((unsigned)(digit - digits) & bit) == 0;
}

/* Adds the numbers that lie in both ranges, and that are neither here nor offered. */
static void add_lacking(struct catalog *catalog, const struct bitmap *bitmap, struct rfc_range held,
                        struct rfc_range wanted, struct numbers *out)
{
    const uint32_t last = DI_MIN(held.last, wanted.last);

    for (uint32_t rfc = DI_MAX(held.first, wanted.first); rfc <= last; rfc++) {
        if (out->count >= LACKING_MAX || out->err != DI_OK)
            return;
        if (!rules_out(bitmap, rfc) && !select_can_have(catalog, rfc))
            numbers_add(out, rfc);
    }
}

static enum rfc_set_part next_range(struct slice *rest, struct rfc_range *out)
{
    struct slice word;

    if (slice_equal(*rest, SLICE("none")))
        return RFC_SET_END;
    return rfc_set_next(rest, WIRE_RFC_MAX, out, &word);
}

bool holds_compare(struct getter *g, const char *holds, const struct peer_get *what,
                   struct holds_surplus *out)
{
    struct numbers lacking = {0};
    struct slice items, rest = slice_split(slice_of(holds), ';', &items);
    const struct bitmap bitmap = find_bitmap(items);
    struct rfc_range held;
    enum rfc_set_part part;

    while ((part = next_range(&rest, &held)) == RFC_SET_RANGE) {
        if (what->all)
            add_lacking(g->catalog, &bitmap, held, held, &lacking);
        for (size_t i = 0; i < what->count; i++)
            add_lacking(g->catalog, &bitmap, held, what->ranges[i], &lacking);
    }
    const bool is_valid = part == RFC_SET_END && numbers_sort(&lacking) == DI_OK;

    *out = (struct holds_surplus){.rfcs = rfc_summary_of(&lacking)};
    if (what->all)
        out->companions = companion_sync_unoffered(g->companion_sync, items);
    numbers_fini(&lacking);
    return is_valid;
}

uint32_t holds_find(const char *holds, const struct numbers *rfcs)
{
    struct slice items, rest = slice_split(slice_of(holds), ';', &items);
    const struct bitmap bitmap = find_bitmap(items);
    struct rfc_range held;

    while (next_range(&rest, &held) == RFC_SET_RANGE)
        for (size_t i = 0; i < rfcs->count; i++)
            if (rfcs->n[i] >= held.first && rfcs->n[i] <= held.last &&
                !rules_out(&bitmap, rfcs->n[i]))
                return rfcs->n[i];
    return 0;
}
