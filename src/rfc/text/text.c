/* Creates and frees a parsed RFC text. Runs the steps that scan_helpers.h declares. Pure. */
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdlib.h>
#include <string.h>

#define TOO_MANY_LINES_NOTE                                                                        \
    RFC_NOTE_MARK "The rest of this file is not shown because it has too many short lines."
#define TOO_MANY_ITEMS_NOTE                                                                        \
    RFC_NOTE_MARK                                                                                  \
    "This file has too many headings or links; some appear as plain text."

/* Appends an empty line and a note, and extends the final sections to include them. */
static enum di_err add_limit_note(struct rfc_text *t, const char *words)
{
    struct rfc_line *lines = realloc(t->lines, (t->count + 2) * sizeof(*lines));

    if (lines == NULL)
        return DI_NOMEM;

    struct rfc_line note = {.text = "",
                            .source_line = t->count > 0 ? lines[t->count - 1].source_line : 1,
                            .part = RFC_PART_BOILERPLATE,
                            .note = RFC_NOTE_LIMIT};

    for (size_t i = 0; i < t->section_count; i++)
        if (t->sections[i].end == t->count)
            t->sections[i].end += 2;
    t->lines = lines;
    lines[t->count++] = note;
    note.text = words;
    note.len = (uint16_t)strlen(words);
    lines[t->count++] = note;
    return DI_OK;
}

/* Converts DI_LIMIT to DI_OK, and sets *is_truncated if it does. */
static enum di_err tolerate_limit(enum di_err err, bool *is_truncated)
{
    *is_truncated |= err == DI_LIMIT;
    return err == DI_LIMIT ? DI_OK : err;
}

static enum di_err parse_text(struct rfc_text *t, struct slice bytes)
{
    bool has_too_many_lines = false, has_too_many_items = false;
    enum di_err err = tolerate_limit(lines_read(t, bytes), &has_too_many_lines);

    if (err == DI_OK)
        err = pages_find(t);
    if (err == DI_OK) {
        pages_remove_breaks(t);
        err = tolerate_limit(sections_find(t), &has_too_many_items);
    }
    if (err == DI_OK) {
        regions_mark(t);
        err = tolerate_limit(references_find(t), &has_too_many_items);
    }
    if (err == DI_OK)
        err = tolerate_limit(links_find(t), &has_too_many_items);
    if (err == DI_OK && has_too_many_items)
        err = add_limit_note(t, TOO_MANY_ITEMS_NOTE);
    if (err == DI_OK && has_too_many_lines)
        err = add_limit_note(t, TOO_MANY_LINES_NOTE);
    return err;
}

enum di_err rfc_text_new_cancellable(uint32_t rfc, struct slice bytes, struct rfc_cancel cancel,
                                     struct rfc_text **out)
{
    struct rfc_text *t = calloc(1, sizeof(*t));

    *out = NULL;
    if (t == NULL)
        return DI_NOMEM;
    t->rfc = rfc;
    t->cancel = cancel;

    enum di_err err = parse_text(t, bytes);

    if (err == DI_OK)
        *out = t;
    else
        rfc_text_free(t);
    return err;
}

enum di_err rfc_text_new(uint32_t rfc, struct slice bytes, struct rfc_text **out)
{
    return rfc_text_new_cancellable(rfc, bytes, (struct rfc_cancel){0}, out);
}

enum di_err rfc_text_new_lines(struct slice bytes, struct rfc_text **out)
{
    struct rfc_text *t = calloc(1, sizeof(*t));
    bool is_truncated = false;
    const enum di_err err =
        t == NULL ? DI_NOMEM : tolerate_limit(lines_read(t, bytes), &is_truncated);

    if (err == DI_OK)
        pages_remove_breaks(t);
    else
        rfc_text_free(t);
    *out = err == DI_OK ? t : NULL;
    return err;
}

void rfc_text_free(struct rfc_text *t)
{
    if (t == NULL)
        return;
    free(t->links);
    free(t->references);
    free(t->pages);
    free(t->sections_by_number);
    free(t->sections);
    free(t->lines);
    free(t->bytes);
    free(t->note_bytes);
    free(t->note_marks);
    free(t);
}

const struct rfc_link *rfc_text_line_links(const struct rfc_text *t, size_t line, size_t *count)
{
    size_t low = 0, high = t->link_count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (t->links[middle].line < line)
            low = middle + 1;
        else
            high = middle;
    }
    for (*count = 0; low + *count < t->link_count && t->links[low + *count].line == line;)
        ++*count;
    return *count > 0 ? &t->links[low] : NULL;
}
