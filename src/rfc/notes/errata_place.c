/*
 * Finds the original text that an erratum quotes in its RFC. Pure. People rewrap the quotation,
 * mark it with "|" and "^", and copy page breaks along with it. Both texts are therefore compared
 * without these, and without spaces, hyphens and quotes.
 *
 * An RFC may have many errata, so the text is not scanned once for each. It is split into 8-byte
 * grams, which are stored in a hash table. Wherever a quotation occurs, one of its first eight
 * positions starts a gram. Short quotations and repetitive texts still cost more, so all errata
 * share a work budget.
 */
#include "p2pdi/rfc/notes/errata_place.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdlib.h>
#include <string.h>

#define PIECE_MIN 24 /* minimum bytes for a single quoted line to locate an erratum */
#define GRAM_BYTES sizeof(uint64_t)
#define BUDGET_PASSES 16 /* search budget, in passes over the RFC and the quotations */
#define STEP_COST 8      /* budget, in bytes, charged for visiting a hash entry, line or section */

static const bool is_ignored_char[256] = {
    [' '] = true, ['|'] = true, ['^'] = true, ['-'] = true, ['"'] = true, ['\''] = true};

struct stripped_text {
    char *bytes;
    size_t *line_offsets; /* each line's offset in `bytes`, and then the total length */
    size_t line_count;
};

static void stripped_text_fini(struct stripped_text *s)
{
    free(s->bytes);
    free(s->line_offsets);
}

static enum di_err strip_text(const struct rfc_text *t, struct stripped_text *out)
{
    size_t size = 1, n = 0;

    for (size_t i = 0; i < t->count; i++)
        size += t->lines[i].len;
    *out = (struct stripped_text){malloc(size), calloc(t->count + 1, sizeof(size_t)), t->count};
    if (out->bytes == NULL || out->line_offsets == NULL)
        return DI_NOMEM;

    char *bytes = out->bytes;

    for (size_t i = 0; i < t->count; i++) {
        /*
         * Copy every byte, but advance only past the wanted ones, so that the loop is branch-free.
         */
        for (const char *s = line_after_indent(&t->lines[i]); *s != '\0'; s++) {
            bytes[n] = *s;
            n += is_ignored_char[(uint8_t)*s] ? 0 : 1;
        }
        out->line_offsets[i + 1] = n;
    }
    return DI_OK;
}

static struct slice line_range(const struct stripped_text *s, size_t line, size_t end)
{
    return (struct slice){s->bytes + s->line_offsets[line],
                          s->line_offsets[end] - s->line_offsets[line]};
}

/* Returns the number of lines that begin before offset `byte`. */
static size_t count_lines_before(const struct stripped_text *s, size_t byte)
{
    size_t low = 0, high = s->line_count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (s->line_offsets[middle] < byte)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* ---- finding a piece of text ----------------------------------------------------------------- */

struct erratum_locator {
    const struct rfc_text *text;
    struct stripped_text stripped;
    /*
     * Hash chains of the text's 8-byte grams, in text order. Grams are numbered from 1; 0 ends a
     * chain.
     */
    uint32_t *chain_heads; /* for each hash value: the first gram of its chain */
    uint32_t *chain_next;  /* for each gram: the next one in its chain */
    uint32_t gram_count;
    size_t budget_bytes; /* how many more bytes the search may read */
};

/* Charges `cost` to the budget. Returns false if the budget is exhausted. */
static bool spend_budget(struct erratum_locator *p, size_t cost)
{
    p->budget_bytes -= DI_MIN(cost, p->budget_bytes);
    return p->budget_bytes > 0;
}

static uint32_t *chain_head(const struct erratum_locator *p, const char *gram)
{
    uint64_t word;

    memcpy(&word, gram, sizeof(word));
    return &p->chain_heads[(word * 0x9e3779b97f4a7c15U >> 32) * p->gram_count >> 32];
}

static enum di_err index_grams(struct erratum_locator *p)
{
    p->gram_count = (uint32_t)(p->stripped.line_offsets[p->stripped.line_count] / GRAM_BYTES);
    p->chain_heads = calloc(p->gram_count + (size_t)1, sizeof(*p->chain_heads));
    p->chain_next = calloc(p->gram_count + (size_t)1, sizeof(*p->chain_next));
    if (p->chain_heads == NULL || p->chain_next == NULL)
        return DI_NOMEM;
    for (uint32_t gram = p->gram_count; gram > 0; gram--) {
        uint32_t *chain = chain_head(p, p->stripped.bytes + (gram - 1) * GRAM_BYTES);

        p->chain_next[gram] = *chain;
        *chain = gram;
    }
    return DI_OK;
}

/*
 * Returns the first occurrence of `piece` in a range of the text, or NULL if there is none or the
 * budget is exhausted.
 */
static const char *find_fragment(struct erratum_locator *p, struct slice range, struct slice piece)
{
    const char *found = NULL;

    if (piece.n == 0 || piece.n > range.n)
        return NULL;
    if (piece.n < 2 * GRAM_BYTES - 1) /* a piece this short may not contain an indexed gram */
        return spend_budget(p, range.n) ? memmem(range.p, range.n, piece.p, piece.n) : NULL;

    size_t from = (size_t)(range.p - p->stripped.bytes), to = from + range.n - piece.n;

    for (size_t skip = 0; skip < GRAM_BYTES; skip++)
        for (uint32_t gram = *chain_head(p, piece.p + skip); gram > 0; gram = p->chain_next[gram]) {
            size_t at = (gram - 1) * GRAM_BYTES;

            if (!spend_budget(p, STEP_COST + piece.n / GRAM_BYTES))
                return NULL;
            if (at > to + skip)
                break;
            if (at >= from + skip && memcmp(p->stripped.bytes + at - skip, piece.p, piece.n) == 0) {
                to = at - skip;
                found = p->stripped.bytes + to;
            }
        }
    return found;
}

/* ---- locating errata ------------------------------------------------------------------------- */

/*
 * Locates a quoted piece: its first match in the section, or else its only match in the whole text.
 */
static bool locate_fragment(struct erratum_locator *p, const struct rfc_section *section,
                            struct slice piece, struct rfc_erratum_place *out)
{
    struct slice all = line_range(&p->stripped, 0, p->stripped.line_count);
    const char *at = NULL;

    if (section != NULL)
        at = find_fragment(p, line_range(&p->stripped, section->line, section->end), piece);
    if (at == NULL) {
        at = find_fragment(p, all, piece);
        if (at == NULL ||
            find_fragment(p, (struct slice){at + 1, (size_t)(all.p + all.n - at - 1)}, piece) !=
                NULL ||
            p->budget_bytes == 0)
            return false;
    }

    size_t byte = (size_t)(at - all.p);

    *out = (struct rfc_erratum_place){.placement = RFC_PLACED_BY_TEXT,
                                      .line = count_lines_before(&p->stripped, byte + 1) - 1,
                                      .end = count_lines_before(&p->stripped, byte + piece.n)};
    return true;
}

/* Locates the complete quotation, or else the longest of its lines that can be located. */
static void locate_quotation(struct erratum_locator *p, const struct rfc_section *section,
                             const struct stripped_text *old, struct rfc_erratum_place *out)
{
    size_t longest = PIECE_MIN - 1;

    if (locate_fragment(p, section, line_range(old, 0, old->line_count), out))
        return;
    for (size_t i = 0; i < old->line_count; i++) {
        struct slice piece = line_range(old, i, i + 1);

        if (piece.n > longest && locate_fragment(p, section, piece, out))
            longest = piece.n;
    }
}

/* Finds the first section named in a string such as "Appendix A", "4.1." or "2, pg.3". */
static const struct rfc_section *find_section(struct erratum_locator *p, const char *words)
{
    const struct rfc_text *t = p->text;
    const struct rfc_section *found = NULL;
    char number[RFC_SECTION_SIZE];

    for (const char *s = words; *s != '\0' && found == NULL; s++)
        if ((s == words || s[-1] == ' ') && scan_section(s, number) > 0)
            found = rfc_text_find_section(t, number);
    for (size_t i = 0;
         i < t->section_count && found == NULL && *words != '\0' && spend_budget(p, STEP_COST); i++)
        if (strcasecmp(t->sections[i].title, words) == 0)
            found = &t->sections[i];
    return found;
}

static enum di_err locate_erratum(struct erratum_locator *p, const struct rfc_erratum *e,
                                  struct rfc_erratum_place *out)
{
    const struct rfc_text *t = p->text;
    struct rfc_text old = {0};
    struct stripped_text wanted = {0};
    enum di_err err = lines_read(&old, slice_of(e->original_text));

    p->budget_bytes += BUDGET_PASSES * old.size_bytes;

    const struct rfc_section *s = find_section(p, e->section);

    *out = (struct rfc_erratum_place){0};
    if (s != NULL)
        *out = (struct rfc_erratum_place){
            .placement = RFC_PLACED_BY_SECTION, .line = s->line, .end = s->line + s->heading_lines};
    if (err == DI_OK || err == DI_LIMIT) {
        pages_remove_breaks(&old);
        err = strip_text(&old, &wanted);
    }
    if (err == DI_OK)
        locate_quotation(p, s, &wanted, out);
    out->erratum = e;
    out->insert_before = out->end;
    while (out->placement == RFC_PLACED_BY_TEXT && out->insert_before < t->count &&
           t->lines[out->insert_before].len > 0 && spend_budget(p, STEP_COST))
        out->insert_before++;
    stripped_text_fini(&wanted);
    free(old.lines);
    free(old.bytes);
    return err;
}

static int compare_places(const void *x, const void *y)
{
    const struct rfc_erratum_place *a = x, *b = y;

    if (a->insert_before != b->insert_before)
        return a->insert_before < b->insert_before ? -1 : 1;
    if (a->erratum != b->erratum)
        return a->erratum < b->erratum ? -1 : 1;
    return 0;
}

enum di_err rfc_errata_place(const struct rfc_text *t, const struct rfc_erratum *errata,
                             size_t count, struct rfc_erratum_place *places)
{
    struct erratum_locator p = {.text = t, .budget_bytes = BUDGET_PASSES * t->size_bytes};

    if (count == 0)
        return DI_OK;

    enum di_err err = strip_text(t, &p.stripped);

    if (err == DI_OK)
        err = index_grams(&p);
    for (size_t i = 0; i < count && err == DI_OK; i++)
        err =
            rfc_text_is_cancelled(t, 0) ? DI_CANCELLED : locate_erratum(&p, &errata[i], &places[i]);
    for (struct rfc_erratum_place *at = places; at < places + count && err == DI_OK; at++)
        at->section = at->placement != RFC_PLACED_AT_TOP ? rfc_text_section_at(t, at->line) : NULL;
    if (err == DI_OK)
        qsort(places, count, sizeof(*places), compare_places);
    free(p.chain_next);
    free(p.chain_heads);
    stripped_text_fini(&p.stripped);
    return err;
}
