/*
 * What the library reads of files from anywhere: names, heads of documents, rfc-index.txt, the field Companions. The
 * first byte says which. Titles are clean and bounded, whatever they came from.
 */
#include "../../src/library/store/names.h"
#include "p2pdi/library/companion/kind.h"
#include "p2pdi/rfc/metadata/content_check.h"
#include "p2pdi/rfc/metadata/first_page.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool holds)
{
    if (!holds)
        abort();
}

static void check_title(const char *title)
{
    char again[RFC_TITLE_SIZE];
    size_t len = strlen(title);
    must(len < RFC_TITLE_SIZE);
    must(text_sanitise(again, sizeof again, slice_of(title)) == len && strcmp(again, title) == 0);
}

static void try_name(const char *name)
{
    struct doc_name parsed;
    uint32_t rfc = 0;
    struct sha256 edition;
    bool document = name_parse_document(name, &parsed);
    must(!document || (parsed.rfc >= 1 && parsed.rfc <= RFC_NUMBER_MAX));
    if (name_parse_part(name, &rfc, &edition)) {
        char part[NAME_PART_SIZE];
        must(!document && rfc >= 1 && rfc <= RFC_NUMBER_MAX);
        name_format_part(rfc, &edition, part);
        must(strlen(part) <= strlen(name)); /* the name may have leading zeros */
    }
}

static void try_head(struct slice head)
{
    char title[RFC_TITLE_SIZE];
    must(first_page_title(head, title) == (title[0] != '\0'));
    check_title(title);
    uint32_t number = 1;
    must(first_page_is_rfc(head, &number) || number == 0);

    /* The verdict does not depend on the pieces in which a file comes. */
    struct content_check whole = {0}, pieces = {0};
    content_check_feed(&whole, head);
    for (size_t i = 0; i < head.n; i++)
        content_check_feed(&pieces, (struct slice){head.p + i, 1});
    must(content_check_reject_reason(&whole) == content_check_reject_reason(&pieces));
}

static void try_index(struct slice text)
{
    struct rfc_titles *t = NULL;
    if (rfc_titles_parse(text, &t) != DI_OK)
        return;
    for (uint32_t rfc = 0; rfc < 100; rfc++) {
        const char *title = rfc_titles_find(t, rfc);
        if (title != NULL)
            check_title(title);
    }
    rfc_titles_free(t);
}

/* What was understood of the field Companions is understood the same when it is sent on. */
static void try_field(struct slice value)
{
    struct companion_edition first[COMPANION_COUNT], second[COMPANION_COUNT];
    char again[COMPANION_FIELD_SIZE];
    companion_parse_field(value, INT32_MAX, first);
    companion_format_field(first, again);
    companion_parse_field(slice_of(again), INT32_MAX, second);
    must(memcmp(first, second, sizeof first) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    /* Copied exactly, so that a read beyond the end is seen. */
    size_t len = size - 1;
    char *text = malloc(len + 1);
    must(text != NULL);
    memcpy(text, data + 1, len);
    text[len] = '\0';
    if (data[0] == 'n')
        try_name(text);
    else if (data[0] == 'c')
        try_field((struct slice){text, len});
    else if (data[0] == 'h')
        try_head((struct slice){text, len});
    else
        try_index((struct slice){text, len});
    free(text);
    return 0;
}
