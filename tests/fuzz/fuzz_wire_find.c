/* What any host of the network may send: what counts as a message is one that we could have written. */
#include "p2pdi/common/wire/discovery.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must_begin_with(struct slice all, const char *text, size_t n)
{
    if (all.n < n || memcmp(all.p, text, n) != 0)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice all = {(const char *)data, size};
    char text[WIRE_DISCOVERY_SIZE];
    uint64_t nonce = 0;
    uint16_t port = 0;

    if (wire_discovery_parse_request(all, &nonce))
        must_begin_with(all, text, wire_discovery_format_request(nonce, text));
    if (wire_discovery_parse_response(all, &nonce, &port)) {
        if (port == 0)
            abort();
        must_begin_with(all, text, wire_discovery_format_response(nonce, port, text));
    }
    return 0;
}
