/* Maintains the list of a diff's items. Pure. */
#include "diff_impl.h"

#include "p2pdi/common/base/array.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void rfc_diff_fini(struct rfc_diff *d)
{
    for (size_t i = 0; i < d->count; i++)
        free(d->items[i].text);
    free(d->items);
    *d = (struct rfc_diff){0};
}

struct rfc_diff_item *diff_add_item(struct diff *d, enum rfc_diff_kind kind, struct buf *text)
{
    struct rfc_diff *out = d->out;
    struct rfc_diff_item item = {.kind = kind, .change_type = ""};
    const bool has_text = text != NULL && text->len > 0;

    if (has_text && (item.text = calloc(text->len + 1, 1)) != NULL)
        memcpy(item.text, buf_bytes(text), text->len);
    if ((has_text && item.text == NULL) || (text != NULL && buf_status(text) != DI_OK) ||
        !ARRAY_ROOM(out->items, out->count, out->cap))
        d->err = DI_NOMEM;
    if (text != NULL)
        buf_fini(text);
    if (d->err != DI_OK) {
        free(item.text);
        return memset(&d->dummy_item, 0, sizeof(d->dummy_item));
    }
    out->items[out->count] = item;
    return &out->items[out->count++];
}

enum di_err rfc_diff_add_standing_note(struct rfc_diff *d, uint32_t rfc,
                                       const struct rfc_notes *notes)
{
    const bool is_obsolete = notes->current_replacements.count > 0;
    const struct rfc_relatives *later =
        is_obsolete ? &notes->current_replacements : &notes->updated_by;
    struct diff adding = {.out = d};
    struct buf list;

    if (later->count == 0)
        return DI_OK;
    buf_init(&list, sizeof(adding.dummy_item.summary) / 2);
    rfc_notes_append_rfcs(&list, later);

    struct rfc_diff_item *note = diff_add_item(&adding, RFC_DIFF_NOTE, NULL);

    SET_SUMMARY(note, "RFC %u is itself %s by %.*s%s", rfc, is_obsolete ? "replaced" : "updated",
                (int)list.len, buf_bytes(&list), buf_status(&list) == DI_OK ? "." : " ...");
    buf_fini(&list);
    return adding.err;
}
