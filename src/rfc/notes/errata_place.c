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

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdlib.h>
#include <string.h>

#define PIECE_MIN 24 /* minimum bytes for a single quoted line to locate an erratum */
#define GRAM_BYTES sizeof(uint64_t)
#define BUDGET_PASSES 16 /* search budget, in passes over the RFC and the quotations */
#define STEP_COST 8      /* budget, in bytes, charged for visiting a hash entry, line or section */

static const bool is_ignored_char[256] = {[' '] = true, ['|'] = true, ['^'] = true,
                                          ['-'] = true, ['"'] = true, ['\''] = true};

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
    struct rfc_erratum_place *places;
    size_t place_count, place_cap;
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

/* ---- the sections that an erratum names ------------------------------------------------------ */

#define LISTED_MAX 32 /* the longest real list has 9 sections */
#define SECTION_WORDS "sections|section|sect|sec|s|appendices|appendix|appx|apdx|app|annex|\xc2\xa7"
#define FIGURE_WORDS "fig|table"
#define RANGE_WORDS "..|-|to |through "
#define LIST_WORDS ",|;|/|&|+|and |or "

struct listed_sections {
    const struct rfc_section *items[LISTED_MAX];
    size_t count;
};

static void list_section(struct listed_sections *l, const struct rfc_section *s)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->items[i] == s)
            return;
    if (s != NULL && l->count < LISTED_MAX)
        l->items[l->count++] = s;
}

/* Lists the sections between the last one and `to` that are on the level of either. */
static void list_range(struct erratum_locator *p, struct listed_sections *l,
                       const struct rfc_section *to)
{
    const struct rfc_section *from = l->items[l->count - 1];

    for (const struct rfc_section *s = from + 1; s < to && spend_budget(p, STEP_COST); s++)
        if (s->depth <= DI_MAX(from->depth, to->depth))
            list_section(l, s);
}

/* Returns the length of the "Section ", "App." or "A. " before a section number, or 0. */
static size_t scan_section_word(const char *s)
{
    char number[RFC_SECTION_SIZE];
    size_t n = scan_word(s, "A. ") > 0 && is_upper(s[3]) ? 1 : scan_word(s, SECTION_WORDS);

    n += n > 0 ? strspn(s + n, ".- ") : 0;
    return n > 0 && scan_section(s + n, number) > 0 ? n : 0;
}

/* Parses the ".4" of "3.4.3/.4". `number` holds the previous section, and receives this one. */
static size_t scan_sibling(const char *s, char number[RFC_SECTION_SIZE])
{
    char *dot = strrchr(number, '.');
    const size_t n = *s == '.' ? 1 + strspn(s + 1, "0123456789") : 0;

    if (n < 2 || dot == NULL || (size_t)(dot - number) + n >= RFC_SECTION_SIZE)
        return 0;
    memcpy(dot, s, n);
    dot[n] = '\0';
    return n;
}

/* What comes before a word in an erratum's list of sections. */
enum list_position { AT_ITEM, AT_RANGE_END, AFTER_SECTION, AFTER_FIGURE_WORD, AFTER_OTHER_WORD };

/*
 * Does a number without "Section" before it name a section? It does not in "8, page 48", "4.2 (2,3)",
 * "Figure 2.1", "3. TLS 1.2" or the paragraph "4.6.3-1".
 */
static bool is_listed_number(const char *number, enum list_position at,
                             const struct listed_sections *l)
{
    const bool has_dot = strchr(number, '.') != NULL;

    if (at == AT_RANGE_END)
        return l->count > 0 && has_dot == (strchr(l->items[l->count - 1]->number, '.') != NULL);
    if (at == AFTER_SECTION) /* as in "3.1 4.8 7" */
        return has_dot || l->count > 1;
    return at == AT_ITEM || (at == AFTER_OTHER_WORD && has_dot && l->count == 0);
}

/* Finds the sections in a string such as "Appendix A", "2, pg.3", "3.6.7; 4.5.7" or "4.2-4.4". */
static void list_numbered_sections(struct erratum_locator *p, const char *s,
                                   struct listed_sections *l)
{
    enum list_position at = AT_ITEM;
    char number[RFC_SECTION_SIZE] = "";

    if (scan_word(s, "A ") > 0 && is_lower(s[2]) && scan_word(s + 2, "and |to |says") == 0)
        s++; /* the article, as in "A number of details" */
    for (size_t n; *(s += strspn(s, " \t\r\n")) != '\0'; s += n) {
        const size_t word = scan_section_word(s);

        n = at == AT_ITEM ? scan_sibling(s, number) : 0;
        if (n == 0)
            n = word + scan_section(s + word, number);
        if (n > 0 && (word > 0 || is_listed_number(number, at, l))) {
            const struct rfc_section *found = rfc_text_find_section(p->text, number);

            if (at == AT_RANGE_END && found != NULL && l->count > 0)
                list_range(p, l, found);
            list_section(l, found);
            n += scan_word(s + n, "..") == 0 ? scan_word(s + n, ".") : 0;
            at = AFTER_SECTION;
        } else if ((n = scan_word(s, LIST_WORDS)) > 0) {
            at = at <= AFTER_SECTION ? AT_ITEM : at;
        } else if ((n = scan_word(s, RANGE_WORDS)) > 0) {
            at = at == AFTER_SECTION ? AT_RANGE_END : at;
        } else {
            n = *s == '(' ? 1 : strcspn(s, " \t\r\n,;");
            at = scan_word(s, FIGURE_WORDS) > 0 ? AFTER_FIGURE_WORD : AFTER_OTHER_WORD;
        }
    }
}

/* Finds the sections that an erratum names by their numbers, or else the one with that title. */
static struct listed_sections find_sections(struct erratum_locator *p, const char *words)
{
    const struct rfc_text *t = p->text;
    struct listed_sections l = {0};

    list_numbered_sections(p, words, &l);
    for (size_t i = 0;
         i < t->section_count && l.count == 0 && *words != '\0' && spend_budget(p, STEP_COST); i++)
        if (strcasecmp(t->sections[i].title, words) == 0)
            list_section(&l, &t->sections[i]);
    return l;
}

/* ---- locating errata ------------------------------------------------------------------------- */

/* Where to look for a quotation. */
struct search_scope {
    size_t line, end;
    bool may_be_elsewhere; /* also accept the only match in the whole text */
};

static bool locate_fragment(struct erratum_locator *p, struct search_scope scope,
                            struct slice piece, struct rfc_erratum_place *out)
{
    struct slice all = line_range(&p->stripped, 0, p->stripped.line_count);
    const char *at = find_fragment(p, line_range(&p->stripped, scope.line, scope.end), piece);

    if (at == NULL) {
        at = scope.may_be_elsewhere ? find_fragment(p, all, piece) : NULL;
        if (at == NULL ||
            find_fragment(p, (struct slice){at + 1, (size_t)(all.p + all.n - at - 1)}, piece) !=
                NULL ||
            p->budget_bytes == 0)
            return false;
    }

    size_t byte = (size_t)(at - all.p);

    out->placement = RFC_PLACED_BY_TEXT;
    out->line = count_lines_before(&p->stripped, byte + 1) - 1;
    out->end = count_lines_before(&p->stripped, byte + piece.n);
    return true;
}

/* Locates the complete quotation, or else the longest of its lines that can be located. */
static bool locate_quotation(struct erratum_locator *p, struct search_scope scope,
                             const struct stripped_text *old, struct rfc_erratum_place *out)
{
    size_t longest = PIECE_MIN - 1;

    if (locate_fragment(p, scope, line_range(old, 0, old->line_count), out))
        return true;
    for (size_t i = 0; i < old->line_count; i++) {
        struct slice piece = line_range(old, i, i + 1);

        if (piece.n > longest && locate_fragment(p, scope, piece, out))
            longest = piece.n;
    }
    return longest >= PIECE_MIN;
}

static enum di_err add_place(struct erratum_locator *p, struct rfc_erratum_place place)
{
    const struct rfc_text *t = p->text;

    if (!ARRAY_ROOM(p->places, p->place_count, p->place_cap))
        return DI_NOMEM;
    place.is_repeated =
        p->place_count > 0 && p->places[p->place_count - 1].erratum == place.erratum;
    if (place.placement != RFC_PLACED_AT_TOP)
        place.section = rfc_text_section_at(t, place.line);
    place.insert_before = place.end;
    while (place.placement == RFC_PLACED_BY_TEXT && place.insert_before < t->count &&
           t->lines[place.insert_before].len > 0 && spend_budget(p, STEP_COST))
        place.insert_before++;
    p->places[p->place_count++] = place;
    return DI_OK;
}

/* Returns the lines of a listed section, up to the first subsection that is listed too. */
static struct search_scope scope_of(const struct listed_sections *l, const struct rfc_section *s)
{
    struct search_scope scope = {s->line, s->end, l->count == 1};

    for (size_t i = 0; i < l->count; i++)
        if (l->items[i]->line > s->line)
            scope.end = DI_MIN(scope.end, l->items[i]->line);
    return scope;
}

/*
 * Adds a place in each section that the erratum names. If none of them has the quotation, its only
 * match in the whole text counts: instead of a single section, but in addition to a list.
 */
static enum di_err add_places(struct erratum_locator *p, const struct rfc_erratum *e,
                              const struct stripped_text *old)
{
    const struct listed_sections l = find_sections(p, e->section);
    struct rfc_erratum_place elsewhere = {.erratum = e};
    enum di_err err = DI_OK;
    bool is_found = false;

    for (size_t i = 0; i < l.count && err == DI_OK; i++) {
        const struct rfc_section *s = l.items[i];
        struct rfc_erratum_place place = {.placement = RFC_PLACED_BY_SECTION,
                                          .line = s->line,
                                          .end = s->line + s->heading_lines,
                                          .erratum = e,
                                          .listed_section = l.count > 1 ? s : NULL};

        is_found |= locate_quotation(p, scope_of(&l, s), old, &place);
        err = add_place(p, place);
    }
    if (err != DI_OK || is_found || l.count == 1)
        return err;
    is_found =
        locate_quotation(p, (struct search_scope){.may_be_elsewhere = true}, old, &elsewhere);
    return is_found || l.count == 0 ? add_place(p, elsewhere) : DI_OK;
}

static enum di_err locate_erratum(struct erratum_locator *p, const struct rfc_erratum *e)
{
    struct rfc_text old = {0};
    struct stripped_text wanted = {0};
    enum di_err err = lines_read(&old, slice_of(e->original_text));

    p->budget_bytes += BUDGET_PASSES * old.size_bytes;
    if (err == DI_OK || err == DI_LIMIT) {
        pages_remove_breaks(&old);
        err = strip_text(&old, &wanted);
    }
    if (err == DI_OK)
        err = add_places(p, e, &wanted);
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
                             size_t count, struct rfc_erratum_place **out)
{
    struct erratum_locator p = {.text = t, .budget_bytes = BUDGET_PASSES * t->size_bytes};
    enum di_err err = count > 0 ? strip_text(t, &p.stripped) : DI_OK;

    if (err == DI_OK && count > 0)
        err = index_grams(&p);
    for (size_t i = 0; i < count && err == DI_OK; i++)
        err = rfc_text_is_cancelled(t, 0) ? DI_CANCELLED : locate_erratum(&p, &errata[i]);
    if (err == DI_OK && !ARRAY_ROOM(p.places, p.place_count, p.place_cap))
        err = DI_NOMEM;
    if (err == DI_OK) {
        qsort(p.places, p.place_count, sizeof(*p.places), compare_places);
        p.places[p.place_count] = (struct rfc_erratum_place){.insert_before = SIZE_MAX};
    } else {
        free(p.places);
    }
    *out = err == DI_OK ? p.places : NULL;
    free(p.chain_next);
    free(p.chain_heads);
    stripped_text_fini(&p.stripped);
    return err;
}
