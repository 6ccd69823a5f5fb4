/* Formats an RFC's metadata as a BibTeX entry, escaping TeX's special characters. Pure. */
#include "p2pdi/rfc/cite/bibtex.h"

#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>

#define SUFFIXES "Jr.|Sr.|III|II|IV|3rd|2nd"

/*
 * Characters written as \text... commands. Braces are included, because BibTeX counts even an
 * escaped "\{" when it balances them.
 */
static const char *const tex_char_names[128] = {
    ['\\'] = "backslash",  ['{'] = "braceleft", ['}'] = "braceright", ['~'] = "asciitilde",
    ['^'] = "asciicircum", ['<'] = "less",      ['>'] = "greater",    ['|'] = "bar"};

static void append_escaped(struct buf *out, struct slice text)
{
    for (size_t i = 0, n; i < text.n; i += n) {
        const char *s = text.p + i;
        uint32_t c;

        n = text_utf8_next((struct slice){s, text.n - i}, &c);
        if (c < 128 && tex_char_names[c] != NULL)
            buf_printf(out, "{\\text%s}", tex_char_names[c]);
        else if (c >= 128 && i == 0) /* stops BibTeX truncating an initial to its first byte */
            buf_printf(out, "{\\relax %.*s}", (int)n, s);
        else
            buf_printf(out, "%s%.*s", strchr("#$%&_", *s) != NULL ? "\\" : "", (int)n, s);
    }
}

static bool is_name_suffix(struct slice word)
{
    return word.n > 0 && scan_word(word.p, SUFFIXES) == word.n;
}

/* Does the word consist of initials, like "R.", "J.-L." or "RJ", but not "St." or "IAB"? */
static bool are_initials(struct slice word)
{
    for (size_t i = 0; i < word.n; i++)
        if (is_lower(word.p[i]))
            return false;
    return word.n > 0 && (word.n <= 2 || word.p[word.n - 1] == '.');
}

/*
 * Writes "Eastlake, 3rd, D." for a person. A group's name is put in braces so that BibTeX does not
 * split it.
 */
static void append_name(struct buf *out, struct slice name, struct slice suffix)
{
    struct slice family = name, rest;

    while (are_initials(slice_split(family, ' ', &rest)) && rest.n > 0)
        family = rest;
    if (family.p == name.p || memmem(name.p, name.n, " and ", 5) != NULL) {
        buf_append_char(out, '{');
        append_escaped(out, name);
        buf_append_char(out, '}');
        return;
    }

    const char *space = text_find_last(family.p, ' ', family.n), *end = family.p + family.n;

    if (space != NULL && is_name_suffix((struct slice){space + 1, (size_t)(end - space - 1)})) {
        suffix = (struct slice){space + 1, (size_t)(end - space - 1)};
        family.n -= suffix.n + 1;
    }
    append_escaped(out, family);
    buf_printf(out, ", %.*s%s", (int)suffix.n, suffix.p, suffix.n > 0 ? ", " : "");
    append_escaped(out, (struct slice){name.p, (size_t)(family.p - name.p - 1)});
}

/* Editors are listed as authors, since the standard styles ignore the editor of a @misc entry. */
static void append_authors(struct buf *out, struct slice rest)
{
    for (const char *before = ""; rest.n > 0;) {
        struct slice name = slice_trim(slice_split(rest, ',', &rest)), after;
        struct slice next = slice_trim(slice_split(rest, ',', &after));

        if (name.n == 0 || slice_equal(name, SLICE("Ed.")) || is_name_suffix(name))
            continue;
        buf_append_str(out, before);
        before = " and ";
        if (slice_equal(name, SLICE("et al.")))
            buf_append_str(out, "others");
        else
            append_name(out, name, is_name_suffix(next) ? next : SLICE(""));
    }
}

void rfc_bibtex_append(struct buf *out, const struct rfc_card *card)
{
    const char *month = rfc_month_text(card->month);

    buf_printf(out, "@misc{rfc%u,\n  author = {", card->rfc);
    append_authors(out, slice_of(card->authors));
    buf_append_str(out, "},\n  title = {{");
    append_escaped(out, slice_of(card->title));
    buf_printf(out, "}},\n  howpublished = {RFC %u},\n", card->rfc);
    buf_printf(out, "  series = {Request for Comments},\n  number = {%u},\n", card->rfc);
    buf_append_str(out, "  publisher = {RFC Editor},\n");
    if (card->year != 0)
        buf_printf(out, "  year = {%u},\n", card->year);
    if (*month != '\0')
        buf_printf(out, "  month = %c%.2s,\n", text_lower(*month), month + 1);
    buf_printf(out, "  doi = {10.17487/RFC%u},\n", card->rfc);
    buf_printf(out, "  url = {https://www.rfc-editor.org/info/rfc%u}\n}\n", card->rfc);
}
