/* Parses arbitrary bytes as batch commands, patterns and lists. It must not crash, and ranges stay within their bounds. */
#include "p2pdi/front/batch/batch.h"

#include "p2pdi/common/wire/message.h"
#include "p2pdi/rfc/cite/pattern.h"
#include "p2pdi/rfc/cite/rfc_list.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(int good)
{
    if (!good)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice all = {(const char *)data, size};
    struct batch_iter t = {.rest = all};
    struct slice text = {0};

    while (batch_iter_next(&t, &text)) {
        struct batch_command c;
        char why[BATCH_WHY_SIZE] = "";
        const char *hint = NULL;
        check(text.n > 0 && text.p >= all.p && text.p + text.n <= all.p + all.n);
        enum di_err err = batch_command_parse(text, &c, why, &hint);
        check(err == DI_OK || (why[0] != '\0' && (hint == NULL || hint[0] != '\0')));
        for (size_t i = 0; i < c.count; i++)
            check(c.ranges[i].first >= 1 && c.ranges[i].first <= c.ranges[i].last &&
                  c.ranges[i].last <= WIRE_RFC_MAX);
        check(err != DI_OK || c.verb != BATCH_GET || c.is_all != (c.count > 0));
        batch_command_fini(&c);
        (void)pattern_matches(text, 8609, "CCNx Messages in TLV Format");
    }
    struct rfc_list_error error;
    struct buf items;
    buf_init(&items, 4096);
    check(rfc_list_parse(all, &items, &error) || error.line.n > 0);
    buf_fini(&items);
    return 0;
}
