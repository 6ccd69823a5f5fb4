/* Sanitises untrusted text for terminals, logs and tables. Pure. */
#include "p2pdi/common/base/text.h"

#include <string.h>
#include <utf8proc.h>

#define REPLACEMENT 0xfffd

size_t text_utf8_next(struct slice s, uint32_t *cp)
{
    int32_t decoded = 0;
    const utf8proc_ssize_t len =
        utf8proc_iterate((const uint8_t *)s.p, (utf8proc_ssize_t)s.n, &decoded);

    *cp = len > 0 ? (uint32_t)decoded : REPLACEMENT;
    return len > 0 ? (size_t)len : 1;
}

/*
 * Does the character move the cursor, end the line, or change the direction of the following text?
 */
static bool is_unsafe_control(uint32_t cp)
{
    return cp < 0x20 || (cp >= 0x7f && cp <= 0x9f) || cp == 0x061c || cp == 0x200e ||
           cp == 0x200f || (cp >= 0x2028 && cp <= 0x202e) || (cp >= 0x2066 && cp <= 0x2069);
}

size_t text_sanitise(char *dst, size_t dst_size, struct slice src)
{
    size_t used = 0;
    bool in_run = false; /* the previous character was an unsafe control */

    if (dst_size == 0)
        return 0;
    /* Fast path: most text is printable ASCII. */
    for (; src.n > 0 && used < dst_size - 1 && *src.p >= ' ' && *src.p <= '~'; src.n--)
        dst[used++] = *src.p++;
    while (src.n > 0) {
        uint32_t cp;
        size_t taken = text_utf8_next(src, &cp);
        bool harmful = is_unsafe_control(cp);
        struct slice put = {src.p, taken};

        if (harmful)
            put = SLICE(" ");
        else if (cp == REPLACEMENT)
            put = SLICE("\xef\xbf\xbd");
        if (!(harmful && in_run)) {
            if (put.n >= dst_size - used)
                break;
            memcpy(dst + used, put.p, put.n);
            used += put.n;
        }
        in_run = harmful;
        src = slice_after(src, taken);
    }
    dst[used] = '\0';
    return used;
}
