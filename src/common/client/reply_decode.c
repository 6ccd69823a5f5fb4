/* Decompresses the index in a reply, and restores it if it is a patch. Any thread. */
#include "p2pdi/common/client/client.h"

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/wire/patch.h"

/*
 * Maximum expansion of a list when decompressed. Half of each row is a digest, which does not
 * compress.
 */
#define DECODED_RATIO_MAX 100
#define DECODED_MIN ((size_t)64 << 10)

static size_t decompressed_length(const struct reply *r)
{
    size_t len = r->body.len;
    if (r->head.encoding == WIRE_IDENTITY || len == 0)
        return len;
    uint64_t declared = coding_decoded_length(buf_bytes(&r->body), len);
    uint64_t max = DECODED_MIN + DECODED_RATIO_MAX * (uint64_t)len;
    return (size_t)DI_MIN(declared, max);
}

static enum di_err decompress(struct reply *r, size_t max)
{
    struct buf text;
    size_t len = decompressed_length(r);
    if (r->head.encoding == WIRE_IDENTITY || r->body.len == 0)
        return len <= max ? DI_OK : DI_LONG_INDEX;
    uint64_t declared = coding_decoded_length(buf_bytes(&r->body), r->body.len);
    if (r->head.encoding != WIRE_ZSTD)
        return DI_PROTOCOL;
    if (declared != UINT64_MAX && declared > max)
        return DI_LONG_INDEX;
    buf_init(&text, DI_MIN(len, max));
    /* Allocate the full size up front, because growing the buffer would need twice the memory. */
    (void)buf_reserve(&text, text.max);
    enum di_err err = coding_decode(buf_bytes(&r->body), r->body.len, &text);
    buf_fini(&r->body);
    r->body = text;
    return err;
}

static bool is_patch(const struct reply *r)
{
    return r->base != NULL && r->head.same_ranges_mask != 0;
}

size_t reply_decoded_length(const struct reply *r)
{
    return decompressed_length(r) + (is_patch(r) ? r->base->table.len : 0);
}

enum di_err reply_decode(struct reply *r, size_t max)
{
    struct buf table;
    const enum di_err err = decompress(r, max);
    if (err != DI_OK || !is_patch(r))
        return err;
    buf_init(&table, max);
    /* Allow an extra eighth: the holder's address makes each row longer than in the base. */
    (void)buf_reserve(&table, DI_MIN(r->body.len + r->base->table.len / 8 * 9, max));
    wire_patch_apply(&table, r->base, &r->holder, r->head.same_ranges_mask, buf_slice(&r->body));
    buf_fini(&r->body);
    r->body = table;
    return buf_status(&table) == DI_LIMIT ? DI_LONG_INDEX : buf_status(&table);
}
