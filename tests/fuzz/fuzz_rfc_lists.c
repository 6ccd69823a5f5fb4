/* Any bytes as rfc-index.txt and as errata.json: what comes out is within its limits. */
#include "p2pdi/rfc/metadata/errata_json.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"

#include <stdlib.h>
#include <string.h>

#define NOW_S 1790000000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool holds)
{
    if (!holds)
        abort();
}

static bool check_entry(void *ctx, const struct rfc_card *e)
{
    ++*(size_t *)ctx;
    must(e->rfc > 0 && e->title[0] != '\0' && e->month <= 12 && e->status < RFC_STATUS_COUNT);
    must(strpbrk(e->title, "\n\033") == NULL && strpbrk(e->authors, "\n\033") == NULL);
    for (enum rfc_relation r = 0; r < RFC_RELATION_COUNT; r++)
        must(e->relatives[r].count <= RFC_RELATIVES_MAX);
    return true;
}

static bool check_erratum(void *ctx, const struct rfc_erratum *e)
{
    ++*(size_t *)ctx;
    must(e->rfc > 0 && e->state < RFC_ERRATUM_STATE_COUNT && e->original_text != NULL);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice text = {(const char *)data, size};
    size_t entries = 0, errata = 0;
    struct rfc_list_edition index = rfc_index_txt_read(text, NOW_S, check_entry, &entries);
    struct rfc_list_edition list = rfc_errata_read(text, NOW_S, check_erratum, &errata);
    must(entries <= index.entry_count && errata == list.entry_count);
    must(list.date_s <= NOW_S + RFC_LIST_MAX_AHEAD_S);
    return 0;
}
