/* See text.h. parse.h has the steps. */
#include "parse.h"

#include <stdlib.h>

enum di_err rfc_text_new(uint32_t rfc, struct slice bytes, struct rfc_text **out)
{
    struct rfc_text *t = calloc(1, sizeof(*t));

    *out = NULL;
    if (t == NULL)
        return DI_NOMEM;
    t->rfc = rfc;

    enum di_err err = lines_read(t, bytes);

    if (err == DI_OK) {
        pages_fold(t);
        err = sections_find(t);
    }
    if (err == DI_OK) {
        parts_mark(t);
        err = references_find(t);
    }
    if (err == DI_OK)
        err = links_find(t);
    if (err == DI_OK)
        *out = t;
    else
        rfc_text_free(t);
    return err;
}

void rfc_text_free(struct rfc_text *t)
{
    if (t == NULL)
        return;
    free(t->links);
    free(t->references);
    free(t->sections);
    free(t->lines);
    free(t->bytes);
    free(t->note_bytes);
    free(t);
}
