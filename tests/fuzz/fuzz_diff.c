/*
 * Reads the bytes before and behind the first "@" as an RFC and the one that replaces and updates it.
 * Each mark of their diff ends in its line, and what is written has no control character.
 */
#include "p2pdi/rfc/compare/diff.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CHECK(good) ((good) ? (void)0 : abort())

static enum di_err read_later(void *text, uint32_t rfc, struct buf *out)
{
    const struct slice *later = text;

    (void)rfc;
    buf_append(out, later->p, later->n);
    return DI_OK;
}

static void check_marks(const char *s)
{
    bool is_open = false;

    for (; s != NULL && *s != '\0'; s++) {
        CHECK(*s != '\n' || !is_open);
        if ((uint8_t)*s <= RFC_DIFF_END) {
            CHECK(is_open == (*s == RFC_DIFF_END));
            is_open = !is_open;
        }
    }
    CHECK(!is_open);
}

static void check_diff(const struct rfc_diff *d)
{
    struct buf out;

    buf_init(&out, SIZE_MAX / 2);
    for (size_t i = 0; i < d->count; i++) {
        check_marks(d->items[i].text);
        rfc_diff_write(&out, d, i, 40, NULL);
        rfc_diff_json(&out, &d->items[i]);
    }
    for (size_t i = 0; i < out.len; i++)
        CHECK((uint8_t)buf_bytes(&out)[i] >= ' ' || buf_bytes(&out)[i] == '\n');
    buf_fini(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct rfc_diff_request questions[] = {
        {"", 0, ""}, {"1", 0, ""}, {"1", 7002, "1"}, {"1", 7001, "2"}};
    struct rfc_notes notes = {.current_replacements = {{7002}, 1}, .updated_by = {{7002}, 1}};
    struct slice later, old = slice_split((struct slice){(const char *)data, size}, '@', &later);
    struct rfc_text *t = NULL;

    if (later.p == NULL || rfc_text_new(7001, old, &t) != DI_OK)
        return 0;
    for (size_t i = 0; i < sizeof(questions) / sizeof(questions[0]); i++) {
        struct rfc_diff d = {0};

        if (rfc_diff_make(&questions[i], t, &notes, &notes.current_replacements, read_later, &later,
                          &d) == DI_OK)
            check_diff(&d);
        rfc_diff_fini(&d);
    }
    (void)rfc_findings_add(&notes, t, RFC_FINDINGS_ALL, read_later, &later);
    rfc_notes_fini(&notes);
    rfc_text_free(t);
    return 0;
}
