/* What curl prints of a site's answer, and a body that claims to be gzip. */
#include "../../src/library/update/curl_reply.h"

#include "p2pdi/common/base/coding.h"

#include <stdint.h>
#include <stdlib.h>

#define NOW_S 1700000000
#define SIZE_BYTES 5

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool holds)
{
    if (!holds)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice all = {(const char *)data, size};
    struct curl_reply r = {0};
    struct buf text;
    for (struct slice rest = all; rest.n > 0;) {
        if (!curl_reply_parse_line(&r, slice_split(rest, '\n', &rest), NOW_S))
            continue;
        const struct reply_outcome v = curl_reply_classify(&r, SIZE_BYTES);
        must(v.hint != NULL && r.head.retry_after_s >= 0);
        must(v.kind != REPLY_COMPLETE ||
             (r.http_status == 200 && r.curl_error == 0 &&
              (!r.head.has_length || r.head.length_bytes == SIZE_BYTES)));
        r = (struct curl_reply){0};
    }
    buf_init(&text, (size_t)1 << 20);
    if (coding_gunzip(all, &text) == DI_OK)
        must(coding_gunzip((struct slice){all.p, all.n - 1}, &text) != DI_OK);
    buf_fini(&text);
    return 0;
}
