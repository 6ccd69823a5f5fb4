/* Creates and frees a parsed RFC text. Runs the steps that parse.h declares. Pure. */
#include "p2pdi/rfc/text/parse.h"

#include <stdlib.h>
#include <string.h>

#define LINES_CUT                                                                                  \
    RFC_NOTE_MARK "The rest of this file is not shown because it has too many short lines."
#define MARKS_CUT                                                                                  \
    RFC_NOTE_MARK                                                                                  \
    "This file has too many headings or links; some appear as plain text."

/* Appends an empty line and a note. They belong to the sections that reach the end. */
static enum di_err add_note(struct rfc_text *t, const char *words)
{
    struct rfc_line *lines = realloc(t->lines, (t->count + 2) * sizeof(*lines));

    if (lines == NULL)
        return DI_NOMEM;

    struct rfc_line note = {.text = "",
                            .source = t->count > 0 ? lines[t->count - 1].source : 1,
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

/* Turns DI_LIMIT into DI_OK, and then sets *is_cut. */
static enum di_err unless_limit(enum di_err err, bool *is_cut)
{
    *is_cut |= err == DI_LIMIT;
    return err == DI_LIMIT ? DI_OK : err;
}

static enum di_err parse(struct rfc_text *t, struct slice bytes)
{
    bool lacks_lines = false, lacks_marks = false;
    enum di_err err = unless_limit(lines_read(t, bytes), &lacks_lines);

    if (err == DI_OK)
        err = pages_find(t);
    if (err == DI_OK) {
        pages_fold(t);
        err = unless_limit(sections_find(t), &lacks_marks);
    }
    if (err == DI_OK) {
        regions_mark(t);
        err = unless_limit(references_find(t), &lacks_marks);
    }
    if (err == DI_OK)
        err = unless_limit(links_find(t), &lacks_marks);
    if (err == DI_OK && lacks_marks)
        err = add_note(t, MARKS_CUT);
    if (err == DI_OK && lacks_lines)
        err = add_note(t, LINES_CUT);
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

    enum di_err err = parse(t, bytes);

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
    bool is_cut = false;
    const enum di_err err = t == NULL ? DI_NOMEM : unless_limit(lines_read(t, bytes), &is_cut);

    if (err == DI_OK)
        pages_fold(t);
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
    free(t->by_number);
    free(t->sections);
    free(t->lines);
    free(t->bytes);
    free(t->note_bytes);
    free(t->note_marks);
    free(t);
}
