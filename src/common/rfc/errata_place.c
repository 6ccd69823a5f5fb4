/*
 * See errata_place.h. People wrap the old text anew, mark it with "|" and "^", and copy page breaks
 * with it. So both texts are compared without these, and without blanks, hyphens and quotes.
 */
#include "p2pdi/common/rfc/errata_place.h"

#include "parse.h"

#include <stdlib.h>
#include <string.h>

#define PIECE_MIN 24 /* bytes of a single line that may stand for the whole old text */

static const bool is_left_out[256] = {
    [' '] = true, ['|'] = true, ['^'] = true, ['-'] = true, ['"'] = true, ['\''] = true};

struct squeezed {
    char *bytes;
    size_t *starts; /* of each line, and the end of the last */
    size_t count;   /* of lines */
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

    for (size_t i = 0; i < t->count; out->starts[++i] = n)
        for (const char *s = line_words(&t->lines[i]); *s != '\0'; s++) {
            bytes[n] = *s;
            n += !is_left_out[(uint8_t)*s];
        }
    return DI_OK;
}

static struct slice lines_of(const struct squeezed *s, size_t line, size_t end)
{
    return (struct slice){s->bytes + s->starts[line], s->starts[end] - s->starts[line]};
}

static const char *find(struct slice in, struct slice what)
{
    return what.n == 0 ? NULL : memmem(in.p, in.n, what.p, what.n);
}

/* Takes the first place in the section, or else the only one in the text. */
static bool place_piece(const struct squeezed *text, const struct rfc_section *section,
                        struct slice piece, struct rfc_erratum_place *out)
{
    struct slice all = lines_of(text, 0, text->count);
    const char *at =
        section == NULL ? NULL : find(lines_of(text, section->line, section->end), piece);

    if (at == NULL) {
        at = find(all, piece);
        if (at == NULL ||
            find((struct slice){at + 1, (size_t)(all.p + all.n - at - 1)}, piece) != NULL)
            return false;
    }
    *out = (struct rfc_erratum_place){.how = RFC_PLACED_BY_TEXT};
    while (text->bytes + text->starts[out->line + 1] <= at)
        out->line++;
    for (out->end = out->line; text->bytes + text->starts[out->end] < at + piece.n;)
        out->end++;
    return true;
}

/* Finds the first section that words such as "Appendix A", "4.1." or "2, pg.3" name. */
static const struct rfc_section *find_section(const struct rfc_text *t, const char *words)
{
    const struct rfc_section *found = NULL;
    char number[RFC_SECTION_SIZE];

    for (const char *s = words; *s != '\0' && found == NULL; s++)
        if ((s == words || s[-1] == ' ') && scan_section(s, number) > 0)
            found = rfc_text_section(t, number);
    for (size_t i = 0; i < t->section_count && found == NULL && *words != '\0'; i++)
        if (strcasecmp(t->sections[i].title, words) == 0)
            found = &t->sections[i];
    return found;
}

static enum di_err place(const struct rfc_text *t, const struct squeezed *text,
                         const struct rfc_erratum *e, struct rfc_erratum_place *out)
{
    const struct rfc_section *s = find_section(t, e->section);
    struct rfc_text old = {0};
    struct squeezed wanted = {0};
    enum di_err err = lines_read(&old, slice_of(e->original));

    *out = (struct rfc_erratum_place){0};
    if (s != NULL)
        *out = (struct rfc_erratum_place){RFC_PLACED_BY_SECTION, s->line,
                                          s->line + s->heading_lines, 0};
    if (err == DI_OK) {
        pages_fold(&old);
        err = squeeze(&old, &wanted);
    }
    if (err == DI_OK && !place_piece(text, s, lines_of(&wanted, 0, wanted.count), out)) {
        size_t longest = PIECE_MIN - 1;

        for (size_t i = 0; i < wanted.count; i++) {
            struct slice piece = lines_of(&wanted, i, i + 1);

            if (piece.n > longest && place_piece(text, s, piece, out))
                longest = piece.n;
        }
    }
    for (out->before = out->end;
         out->how == RFC_PLACED_BY_TEXT && out->before < t->count && t->lines[out->before].len > 0;)
        out->before++;
    squeezed_fini(&wanted);
    free(old.lines);
    free(old.bytes);
    return err;
}

enum di_err rfc_errata_place(const struct rfc_text *t, const struct rfc_erratum *errata,
                             size_t count, struct rfc_erratum_place *places)
{
    struct squeezed text = {0};
    enum di_err err = count > 0 ? squeeze(t, &text) : DI_OK;

    for (size_t i = 0; i < count && err == DI_OK; i++)
        err = place(t, &text, &errata[i], &places[i]);
    squeezed_fini(&text);
    return err;
}
