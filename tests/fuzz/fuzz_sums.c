/* What a peer may send as a signed list, and what a signer may sign: what is read can be written again. */
#include "p2pdi/library/companion/sums.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice input = {(const char *)data, size};
    struct sums list = {0}, again = {0}, *whole = NULL;
    struct sha256 signer;
    uint64_t serial = 0;
    struct buf text;

    (void)sums_parse_field(input, &serial, &signer);
    if (sums_new(input, &whole) == NULL)
        sums_unref(whole);
    buf_init(&text, SUMS_MAX);
    if (sums_parse(input, &list) == NULL) {
        sums_format(&list, &text);
        if (sums_parse((struct slice){buf_bytes(&text), text.len}, &again) != NULL ||
            again.serial != list.serial || again.count != list.count ||
            memcmp(again.entries, list.entries, list.count * sizeof(*list.entries)) != 0)
            abort();
    }
    buf_fini(&text);
    free(again.entries);
    free(list.entries);
    return 0;
}
