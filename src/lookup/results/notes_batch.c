/* Parses the notes that a peer has sent for many RFCs at once. Pure. */
#include "p2pdi/lookup/results/notes_batch.h"

#include "json_members.h"

#include <stdlib.h>

void notes_batch_split(struct slice json, const struct number_set *rfcs,
                       void (*visit)(void *arg, uint32_t rfc, struct slice notes), void *arg)
{
    json_t *root = load_json_slice(json);
    const json_t *list = json_object_get(root, "notes");
    for (size_t i = 0; i < json_array_size(list) && i < rfcs->count; i++) {
        const json_t *notes = json_array_get(list, i);
        if (READ_NUMBER(notes, "rfc", RFC_NUMBER_MAX) != rfcs->numbers[i])
            continue;
        char *text = json_dumps(notes, JSON_COMPACT);
        if (text != NULL)
            visit(arg, rfcs->numbers[i], slice_of(text));
        free(text);
    }
    json_decref(root);
}
