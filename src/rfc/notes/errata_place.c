/*
 * Finds where an RFC has the old text that an erratum quotes. Pure.
 * People wrap the old text anew, mark it with "|" and "^", and copy page breaks
 * with it. So both texts are compared without these, and without blanks, hyphens and quotes.
 *
 * An RFC may have many errata, so the text is not read once for each. It is cut into grams of eight
 * bytes, and these go into a hash table. Wherever an old text stands, one of its first eight
 * positions begins a gram. Short old texts, and a text that repeats itself, still cost more. So all
 * errata together have a budget.
 */
#include "p2pdi/rfc/notes/errata_place.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/parse.h"

#include <stdlib.h>
#include <string.h>

#define PIECE_MIN 24 /* a single quoted line needs this many bytes to locate an erratum */
#define GRAM sizeof(uint64_t)
#define BUDGET_PASSES 16 /* the search may read the RFC and the quoted texts this many times */
#define STEP_COST 8      /* budget, in bytes, charged for visiting a hash entry, line or section */

static const bool is_left_out[256] = {
    [' '] = true, ['|'] = true, ['^'] = true, ['-'] = true, ['"'] = true, ['\''] = true};

struct squeezed {
    char *bytes;
    size_t *starts; /* each line's offset in `bytes`, and then the total length */
    size_t count;   /* the number of lines */
};

static void squeezed_fini(struct squeezed *s)
{
    free(s->bytes);
    free(s->starts);
}

static enum di_err squeeze(const struct rfc_text *t, struct squeezed *out)
{
    size_t size = 1, n = 0;

    for (size_t i = 0; i < t->count; i++)
        size += t->lines[i].len;
    *out = (struct squeezed){malloc(size), calloc(t->count + 1, sizeof(size_t)), t->count};
    if (out->bytes == NULL || out->starts == NULL)
        return DI_NOMEM;

    char *bytes = out->bytes;

    for (size_t i = 0; i < t->count; i++) {
        /* Stores every byte and overwrites the unwanted ones, so that the loop needs no branch. */
        for (const char *s = line_words(&t->lines[i]); *s != '\0'; s++) {
            bytes[n] = *s;
            n += is_left_out[(uint8_t)*s] ? 0 : 1;
        }
        out->starts[i + 1] = n;
    }
    return DI_OK;
}

static struct slice lines_of(const struct squeezed *s, size_t line, size_t end)
{
    return (struct slice){s->bytes + s->starts[line], s->starts[end] - s->starts[line]};
}

/* Returns how many lines begin before that byte. */
static size_t lines_before(const struct squeezed *s, size_t byte)
{
    size_t low = 0, high = s->count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (s->starts[middle] < byte)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* ---- finding a piece of text ----------------------------------------------------------------- */

struct placer {
    const struct rfc_text *t;
    struct squeezed text;
    /*
     * Hash chains of the text's 8-byte pieces (grams), in order. Grams count from 1; 0 ends a
     * chain.
     */
    uint32_t *first; /* for each hash value: the first gram of its chain */
    uint32_t *next;  /* for each gram: the next one in its chain */
    uint32_t gram_count;
    size_t budget; /* how many more bytes the search may read */
};

/* Takes from the budget. Returns false if it is used up. */
static bool spend(struct placer *p, size_t cost)
{
    p->budget -= DI_MIN(cost, p->budget);
    return p->budget > 0;
}

static uint32_t *chain_of(const struct placer *p, const char *gram)
{
    uint64_t word;

    memcpy(&word, gram, sizeof(word));
    return &p->first[(word * 0x9e3779b97f4a7c15U >> 32) * p->gram_count >> 32];
}

static enum di_err index_grams(struct placer *p)
{
    p->gram_count = (uint32_t)(p->text.starts[p->text.count] / GRAM);
    p->first = calloc(p->gram_count + (size_t)1, sizeof(*p->first));
    p->next = calloc(p->gram_count + (size_t)1, sizeof(*p->next));
    if (p->first == NULL || p->next == NULL)
        return DI_NOMEM;
    for (uint32_t gram = p->gram_count; gram > 0; gram--) {
        uint32_t *chain = chain_of(p, p->text.bytes + (gram - 1) * GRAM);

        p->next[gram] = *chain;
        *chain = gram;
    }
    return DI_OK;
}

/* Returns the first place of a piece in a part of the text. NULL: there is none, or no budget. */
static const char *find(struct placer *p, struct slice in, struct slice piece)
{
    const char *found = NULL;

    if (piece.n == 0 || piece.n > in.n)
        return NULL;
    if (piece.n < 2 * GRAM - 1) /* too short to be sure to contain an indexed gram */
        return spend(p, in.n) ? memmem(in.p, in.n, piece.p, piece.n) : NULL;

    size_t from = (size_t)(in.p - p->text.bytes), to = from + in.n - piece.n;

    for (size_t skip = 0; skip < GRAM; skip++)
        for (uint32_t gram = *chain_of(p, piece.p + skip); gram > 0; gram = p->next[gram]) {
            size_t at = (gram - 1) * GRAM;

            if (!spend(p, STEP_COST + piece.n / GRAM))
                return NULL;
            if (at > to + skip)
                break;
            if (at >= from + skip && memcmp(p->text.bytes + at - skip, piece.p, piece.n) == 0) {
                to = at - skip;
                found = p->text.bytes + to;
            }
        }
    return found;
}

/* ---- placing --------------------------------------------------------------------------------- */

/*
 * Locates a quoted piece: its first match in the section, or else its only match in the whole text.
 */
static bool place_piece(struct placer *p, const struct rfc_section *section, struct slice piece,
                        struct rfc_erratum_place *out)
{
    struct slice all = lines_of(&p->text, 0, p->text.count);
    const char *at = NULL;

    if (section != NULL)
        at = find(p, lines_of(&p->text, section->line, section->end), piece);
    if (at == NULL) {
        at = find(p, all, piece);
        if (at == NULL ||
            find(p, (struct slice){at + 1, (size_t)(all.p + all.n - at - 1)}, piece) != NULL ||
            p->budget == 0)
            return false;
    }

    size_t byte = (size_t)(at - all.p);

    *out = (struct rfc_erratum_place){.how = RFC_PLACED_BY_TEXT,
                                      .line = lines_before(&p->text, byte + 1) - 1,
                                      .end = lines_before(&p->text, byte + piece.n)};
    return true;
}

/* Places the whole old text, or else the longest of its lines that can be placed. */
static void place_old_text(struct placer *p, const struct rfc_section *section,
                           const struct squeezed *old, struct rfc_erratum_place *out)
{
    size_t longest = PIECE_MIN - 1;

    if (place_piece(p, section, lines_of(old, 0, old->count), out))
        return;
    for (size_t i = 0; i < old->count; i++) {
        struct slice piece = lines_of(old, i, i + 1);

        if (piece.n > longest && place_piece(p, section, piece, out))
            longest = piece.n;
    }
}

/* Finds the first section that words such as "Appendix A", "4.1." or "2, pg.3" name. */
static const struct rfc_section *find_section(struct placer *p, const char *words)
{
    const struct rfc_text *t = p->t;
    const struct rfc_section *found = NULL;
    char number[RFC_SECTION_SIZE];

    for (const char *s = words; *s != '\0' && found == NULL; s++)
        if ((s == words || s[-1] == ' ') && scan_section(s, number) > 0)
            found = rfc_text_section(t, number);
    for (size_t i = 0;
         i < t->section_count && found == NULL && *words != '\0' && spend(p, STEP_COST); i++)
        if (strcasecmp(t->sections[i].title, words) == 0)
            found = &t->sections[i];
    return found;
}

static enum di_err place(struct placer *p, const struct rfc_erratum *e,
                         struct rfc_erratum_place *out)
{
    const struct rfc_text *t = p->t;
    struct rfc_text old = {0};
    struct squeezed wanted = {0};
    enum di_err err = lines_read(&old, slice_of(e->original));

    p->budget += BUDGET_PASSES * old.size_bytes;

    const struct rfc_section *s = find_section(p, e->section);

    *out = (struct rfc_erratum_place){0};
    if (s != NULL)
        *out = (struct rfc_erratum_place){
            .how = RFC_PLACED_BY_SECTION, .line = s->line, .end = s->line + s->heading_lines};
    if (err == DI_OK || err == DI_LIMIT) {
        pages_fold(&old);
        err = squeeze(&old, &wanted);
    }
    if (err == DI_OK)
        place_old_text(p, s, &wanted, out);
    out->erratum = e;
    out->before = out->end;
    while (out->how == RFC_PLACED_BY_TEXT && out->before < t->count &&
           t->lines[out->before].len > 0 && spend(p, STEP_COST))
        out->before++;
    squeezed_fini(&wanted);
    free(old.lines);
    free(old.bytes);
    return err;
}

static int compare_places(const void *x, const void *y)
{
    const struct rfc_erratum_place *a = x, *b = y;

    if (a->before != b->before)
        return a->before < b->before ? -1 : 1;
    if (a->erratum != b->erratum)
        return a->erratum < b->erratum ? -1 : 1;
    return 0;
}

enum di_err rfc_errata_place(const struct rfc_text *t, const struct rfc_erratum *errata,
                             size_t count, struct rfc_erratum_place *places)
{
    struct placer p = {.t = t, .budget = BUDGET_PASSES * t->size_bytes};

    if (count == 0)
        return DI_OK;

    enum di_err err = squeeze(t, &p.text);

    if (err == DI_OK)
        err = index_grams(&p);
    for (size_t i = 0; i < count && err == DI_OK; i++)
        err = rfc_text_is_cancelled(t, 0) ? DI_CANCELLED : place(&p, &errata[i], &places[i]);
    for (struct rfc_erratum_place *at = places; at < places + count && err == DI_OK; at++)
        at->section = at->how != RFC_PLACED_AT_TOP ? rfc_text_section_at(t, at->line) : NULL;
    if (err == DI_OK)
        qsort(places, count, sizeof(*places), compare_places);
    free(p.next);
    free(p.first);
    squeezed_fini(&p.text);
    return err;
}
