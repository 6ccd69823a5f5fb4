/* Reads arbitrary bytes as source code. Citations come in the order of its lines, with clean anchors. */
#include "p2pdi/rfc/cite/citations.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CHECK(good) ((good) ? (void)0 : abort())

struct seen {
    size_t line, lines, len;
};

static void check_citation(void *arg, const struct rfc_citation *c)
{
    struct seen *seen = arg;
    char clean[RFC_ANCHOR_SIZE], number[RFC_SECTION_SIZE];

    CHECK(c->rfc > 0 && c->line >= seen->line && c->line <= seen->lines);
    CHECK(c->offset < seen->len);
    seen->line = c->line;
    text_sanitise(clean, sizeof(clean), slice_of(c->anchor));
    CHECK(strcmp(clean, c->anchor) == 0);
    CHECK(!c->is_anchor_certain || rfc_anchor_parse_number(c->anchor, number));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(1, size + 1);
    struct seen seen = {1, 1, size};

    if (text == NULL)
        return 0;
    if (size > 0)
        memcpy(text, data, size);
    for (const char *s = text; *s != '\0'; s++)
        seen.lines += *s == '\n';
    rfc_citations_find(text, check_citation, &seen);
    free(text);
    return 0;
}
