/* Writes requirements as a Markdown checklist. Pure. */
#include "p2pdi/rfc/extract/requirements.h"

#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>

static void append_escaped(struct buf *out, struct slice text)
{
    const char *end = text.p + text.n;

    for (const char *s = text.p; s < end; s++) {
        /* Brackets alone do not form a link, and "_" within a word is not emphasis. */
        const bool is_harmless =
            *s == '_' && s > text.p && is_alnum(s[-1]) && s + 1 < end && is_alnum(s[1]);

        if ((strchr("\\`*_<&~$", *s) != NULL && !is_harmless) ||
            (*s == '(' && s > text.p && s[-1] == ']'))
            buf_append_char(out, '\\');
        buf_append_char(out, *s);
    }
}

/* Appends the RFC and the section's number, or the section's title if it has no number. */
static void append_location(struct buf *out, const struct rfc_requirement *r)
{
    append_escaped(out, slice_of(rfc_short_name(r->rfc).text));
    if (r->section != NULL) {
        const bool has_number = r->section->number[0] != '\0';

        buf_append_char(out, has_number ? '#' : ' ');
        append_escaped(out, slice_of(has_number ? r->section->number : r->section->title));
    }
}

/* Returns the text from `from` up to the item `next`, or to its end if there is no such item. */
static struct slice text_until_item(const struct rfc_requirement *r, size_t from, size_t next)
{
    const size_t end = next < r->item_count ? r->items[next].offset : strlen(r->text);

    return slice_trim((struct slice){r->text + from, end - from});
}

/* Replaces a bullet with Markdown's, and keeps any other marker as text. */
static void append_item(struct buf *out, const struct rfc_requirement *r, size_t i)
{
    struct slice text = text_until_item(r, r->items[i].offset, i + 1);
    const size_t digits = strspn(text.p, "0123456789");

    buf_append_str(out, r->items[i].is_nested ? "    - " : "  - ");
    if (text.n > 2 && strchr("o*-+", text.p[0]) != NULL && text.p[1] == ' ') {
        text = slice_after(text, 2);
    } else if (digits > 0 && digits < text.n && strchr(".)", text.p[digits]) != NULL) {
        buf_printf(out, "%.*s\\", (int)digits, text.p); /* or it would begin another list */
        text = slice_after(text, digits);
    }
    append_escaped(out, text);
    buf_append_char(out, '\n');
}

void rfc_requirement_markdown(struct buf *out, const struct rfc_requirement *r)
{
    buf_append_str(out, "- [ ] ");
    append_location(out, r);
    buf_append_str(out, ": ");
    append_escaped(out, text_until_item(r, 0, 0));
    for (size_t i = 0; i < r->erratum_count; i++)
        buf_printf(out, " **(verified erratum %u)**", r->errata[i]);
    buf_append_char(out, '\n');
    for (size_t i = 0; i < r->item_count; i++)
        append_item(out, r, i);
}

void rfc_requirement_markdown_heading(struct buf *out, const struct rfc_requirement *r)
{
    buf_append_str(out, "## ");
    append_location(out, r);
    if (r->section->number[0] != '\0' && r->section->title[0] != '\0') {
        buf_append_char(out, ' ');
        append_escaped(out, slice_of(r->section->title));
    }
    buf_append_str(out, "\n\n");
}
