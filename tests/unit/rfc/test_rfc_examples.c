/*
 * Small made-up texts, and what becomes of them. tests/unit/texts has NAME.txt, perhaps with the
 * errata NAME.json, and what is expected: NAME.sections, the lines of the reader in NAME.lines, and
 * NAME.html. UPDATE=1 writes these anew.
 */
#include "../../support/test.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../../src/web/article.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/ui/reader/document.h"

#define FILE_MAX ((size_t)1 << 20)
#define RFC 90100

/* Returns NULL if there is no such file. The caller frees the text. */
static char *read_file(const char *stem, const char *suffix, char path[256])
{
    char *text = NULL;

    (void)snprintf(path, 256, "%s.%s", stem, suffix);
    return text_file_read(path, FILE_MAX, &text) == DI_OK ? text : NULL;
}

/* Compares the output with its file, and empties it. */
static void expect(const char *stem, const char *suffix, struct buf *out)
{
    char path[256], *expected = read_file(stem, suffix, path);

    buf_append_char(out, '\0');
    assert_int_equal(buf_status(out), DI_OK);
    if (getenv("UPDATE") != NULL) {
        FILE *file = fopen(path, "we");

        assert_true(file != NULL && fputs(buf_bytes(out), file) >= 0 && fclose(file) == 0);
    } else if (expected == NULL || strcmp(expected, buf_bytes(out)) != 0) {
        fail_msg("%s differs from this; if this is right, run the test with UPDATE=1:\n%s", path,
                 buf_bytes(out));
    }
    free(expected);
    buf_clear(out);
}

static void put_sections(struct buf *out, const struct rfc_text *t)
{
    static const char *const parts[] = {[RFC_PART_HEADING] = "body",
                                        [RFC_PART_BOILERPLATE] = "boilerplate",
                                        [RFC_PART_CONTENTS] = "contents",
                                        [RFC_PART_REFERENCES] = "references"};

    for (size_t i = 0; i < t->section_count; i++) {
        const struct rfc_section *s = &t->sections[i];

        buf_printf(out, "line %-3u %-12s %*s%s|%s\n", t->lines[s->line].source_line,
                   parts[t->lines[s->line].part], 2 * s->depth, "", s->number, s->title);
    }
}

static void check_example(const char *stem)
{
    char path[256], *text = read_file(stem, "txt", path), *errata = read_file(stem, "json", path);
    struct rfc_notes notes = {0};
    struct document *d = NULL;
    struct buf out;

    buf_init(&out, FILE_MAX);
    if (errata != NULL)
        (void)rfc_errata_read(slice_of(errata), 0, rfc_notes_add_erratum, &notes);
    assert_int_equal(document_new(RFC, text, text == NULL ? 0 : strlen(text), &d), DI_OK);
    put_sections(&out, d->text);
    expect(stem, "sections", &out);
    assert_int_equal(article_write(&out, d->text, &notes, &(struct article_extras){0}), DI_OK);
    expect(stem, "html", &out);
    assert_int_equal(document_annotate(d, &notes, true), DI_OK);
    for (size_t i = 0; i < d->text->count; i++)
        buf_printf(&out, "%s\n", d->text->lines[i].text);
    expect(stem, "lines", &out);
    buf_fini(&out);
    document_free(d);
    free(errata);
    free(text);
}

TEST(each_example_gives_its_sections_lines_and_page)
{
    glob_t found;

    assert_int_equal(glob("tests/unit/texts/*.txt", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        *strrchr(found.gl_pathv[i], '.') = '\0';
        check_example(found.gl_pathv[i]);
    }
    globfree(&found);
}
