/*
 * Places errata in a text. NUL bytes divide the input: the text, then the section and the old text
 * of each erratum. Each erratum gets a place within the text, and words that were copied from the
 * text are found where they stand.
 */
#include "p2pdi/rfc/notes/annotations.h"
#include "p2pdi/rfc/notes/errata_place.h"

#include <stdlib.h>
#include <string.h>

#define ERRATA_MAX 16

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool holds)
{
    if (!holds)
        abort();
}

static void check_places(const struct rfc_text *t, const struct rfc_notes *n)
{
    struct rfc_erratum_place *places;
    unsigned seen = 0;

    must(rfc_errata_place(t, n->errata, n->errata_count, &places) == DI_OK);
    for (size_t i = 0; places[i].erratum != NULL; i++) {
        const struct rfc_erratum_place *p = &places[i];

        must(p->placement == RFC_PLACED_AT_TOP ? p->insert_before == 0 : p->line < p->end);
        must(p->end <= p->insert_before && p->insert_before <= t->count);
        must(i == 0 || places[i - 1].insert_before <= p->insert_before);
        if (!p->is_repeated) {
            must((seen & 1U << p->erratum->id) == 0);
            seen |= 1U << p->erratum->id;
        }
    }
    free(places);
    must(seen == (1U << n->errata_count) - 1);
}

/* Copies the last line of plain words. It may stand in the text twice, but never at another place only. */
static void check_copied_line(const struct rfc_text *t)
{
    for (size_t i = t->count; i-- > 0;) {
        const struct rfc_line *l = &t->lines[i];
        struct rfc_erratum e = {.section = "", .original_text = l->text};
        struct rfc_erratum_place *place;

        if (l->len == 0 || strspn(l->text, " abcdefghijklmnopqrstuvwxyz") < l->len)
            continue;
        must(rfc_errata_place(t, &e, 1, &place) == DI_OK);
        must(place->placement == RFC_PLACED_AT_TOP || (place->line == i && place->end == i + 1));
        free(place);
        return;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *copy = calloc(size + 2, 1); /* with an end for the last section and its old text */
    struct rfc_erratum errata[ERRATA_MAX];
    struct rfc_notes notes = {.errata = errata};
    struct rfc_text *t = NULL;

    must(copy != NULL);
    memcpy(copy, data, size);
    for (const char *s = strchr(copy, '\0') + 1;
         s < copy + size && notes.errata_count < ERRATA_MAX;) {
        const char *old = strchr(s, '\0') + 1;

        errata[notes.errata_count] = (struct rfc_erratum){.id = (uint32_t)notes.errata_count,
                                                          .state = RFC_ERRATUM_VERIFIED,
                                                          .section = s,
                                                          .original_text = old,
                                                          .corrected_text = s,
                                                          .notes = old};
        notes.errata_count++;
        s = strchr(old, '\0') + 1;
    }
    must(rfc_text_new(1, slice_of(copy), &t) == DI_OK);
    check_places(t, &notes);
    check_copied_line(t);
    must(rfc_notes_insert(t, &notes, RFC_NOTES_VERIFIED) == DI_OK);
    for (size_t i = 0; i < t->count; i++) {
        const char *marks = rfc_notes_change_marks(t, i);

        must(strlen(t->lines[i].text) == t->lines[i].len);
        for (size_t k = 0; marks != NULL && k < t->lines[i].len; k++)
            must(marks[k] == ' ' || (marks[k] == '^' && k >= strlen(RFC_NOTE_MARK)));
    }
    rfc_text_free(t);
    free(copy);
    return 0;
}
