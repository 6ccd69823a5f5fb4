/*
 * Formats and parses a document's attributes as columns, and formats them as JSON. Pure, any
 * thread.
 */
#include "p2pdi/common/base/rfc_attrs.h"

#include "p2pdi/common/base/json_write.h"

void rfc_attrs_format(struct buf *out, const struct rfc_attrs *f)
{
    char hex[SHA256_HEX_SIZE];

    buf_append_u64(out, f->size_bytes);
    buf_append_char(out, '\t');
    sha256_format(&f->sha256, hex);
    buf_append_str(out, hex);
}

const char *rfc_attrs_parse(struct slice columns, struct rfc_attrs *out)
{
    struct slice size = slice_split(columns, '\t', &columns);
    struct slice sha256 = slice_split(columns, '\t', &columns);

    out->format = 0;
    if (!text_parse_u64(size, INT64_MAX, &out->size_bytes))
        return "Size must be a number of bytes";
    if (!sha256_parse(sha256, &out->sha256))
        return "SHA-256 must be 64 hexadecimal digits";
    return NULL;
}

void rfc_attrs_write_json(struct buf *out, const struct rfc_attrs *f)
{
    char hex[SHA256_HEX_SIZE];

    json_write_u64(out, "size", f->size_bytes);
    sha256_format(&f->sha256, hex);
    json_write_text(out, "sha256", hex);
}
