/* Reads arbitrary bytes as an RFC. Each definition has a kind, a name that fits, and one of its lines. */
#include "p2pdi/rfc/extract/definitions.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CHECK(good) ((good) ? (void)0 : abort())

static void check_definition(void *arg, const struct rfc_definition *d)
{
    const struct rfc_text *t = arg;
    CHECK(d->kind < RFC_KINDS && d->line < t->count);
    CHECK(d->strength > 0 && d->strength <= 2 * RFC_SCORE_HEADING);
    CHECK(d->name.n > 0 && d->name.n < RFC_NAME_SIZE && memchr(d->name.p, 0, d->name.n) == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rfc_text *t = NULL;
    if (rfc_text_new(8601, (struct slice){(const char *)data, size}, &t) == DI_OK)
        rfc_definitions_find(t, "The wick URI for HTTP, TLS, DNS, DHCP and ICMP", check_definition,
                             t);
    rfc_text_free(t);
    return 0;
}
