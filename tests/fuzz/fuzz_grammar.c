/* Collects the grammar of arbitrary bytes, which are also each RFC that they cite. It is plain ASCII. */
#include "p2pdi/rfc/extract/grammar.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CHECK(good) ((good) ? (void)0 : abort())

static enum di_err open_text(void *bytes, uint32_t rfc, struct rfc_text **text,
                             struct rfc_notes *notes)
{
    (void)notes;
    return rfc % 3 == 0 ? DI_OK : rfc_text_new(rfc, *(const struct slice *)bytes, text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice bytes = {(const char *)data, size};
    struct rfc_text *t = NULL;
    if (rfc_text_new(0, bytes, &t) != DI_OK)
        return 0;
    struct rfc_grammar asked[] = {{.rule_name = NULL},
                                  {.rule_name = "lamp", .section = t->sections}};
    for (struct rfc_grammar *g = asked; g < asked + (t->section_count > 0 ? 2 : 1); g++) {
        const enum di_err err = rfc_grammar_make(t, &(struct rfc_notes){0}, open_text, &bytes, g);
        CHECK(err == DI_OK || err == DI_LIMIT || err == DI_NOMEM);
        for (const char *p = buf_bytes(&g->abnf); p < buf_bytes(&g->abnf) + g->abnf.len; p++)
            CHECK(*p == '\n' || (*p >= ' ' && *p <= '~'));
        rfc_grammar_fini(g);
    }
    rfc_text_free(t);
    return 0;
}
