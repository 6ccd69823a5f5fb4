/* Creates and applies index patches. Pure. */
#include "p2pdi/common/wire/patch.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/wire/rows.h"

#define FINGERPRINT_DIGITS 16
/* Libraries differ mostly in their newest RFCs, so the ranges shrink towards the end. */
/* Few enough that a request covering all RFCs, short ranges included, fits in one packet. */
#define LONG_RANGES 40
#define TAIL_SHARE 4 /* a range has at most 1/TAIL_SHARE of the remaining rows */
#define RANGE_ROWS_MIN ((size_t)16)

struct index_line {
    struct slice raw;
    struct slice before_holder,
        after_holder;    /* the row around Hostname and Port, if is_text_format */
    uint32_t rfc;        /* 0 in the header row */
    bool is_text_format; /* other formats are always sent, so a PDF cannot make a range differ */
};

/* Consumes the first line of *rows, unless its RFC number is above `last`. */
static bool next_line(struct slice *rows, uint32_t last, struct index_line *out)
{
    struct slice later, rest = slice_split(*rows, '\n', &later);
    const struct slice number = slice_split(rest, '\t', &rest);

    if (!text_parse_u32(number, WIRE_RFC_MAX, &out->rfc))
        out->rfc = 0;
    if (rows->n == 0 || out->rfc > last)
        return false;
    const struct slice title = slice_split(rest, '\t', &rest);
    (void)slice_split(rest, '\t', &rest); /* Hostname */
    (void)slice_split(rest, '\t', &rest); /* Port */
    out->raw = (struct slice){rows->p, rows->n - later.n};
    out->is_text_format = out->rfc != 0 && slice_starts_with(rest, SLICE("7200\t"));
    if (out->is_text_format) {
        out->before_holder = (struct slice){rows->p, number.n + 1 + title.n + 1};
        out->after_holder = (struct slice){rest.p, out->raw.n - (size_t)(rest.p - rows->p)};
    }
    *rows = later;
    return true;
}

/* Consumes the rows up to RFC `last`, and returns their fingerprint, which points into `hex`. */
static struct slice fingerprint_rows(struct slice *rows, uint32_t last, char hex[SHA256_HEX_SIZE])
{
    struct sha256_stream texts;
    struct sha256 digest;

    sha256_start(&texts);
    for (struct index_line l; next_line(rows, last, &l);) {
        if (l.is_text_format) {
            sha256_add(&texts, l.before_holder.p, l.before_holder.n);
            sha256_add(&texts, l.after_holder.p, l.after_holder.n);
        }
    }
    sha256_finish(&texts, &digest);
    sha256_format(&digest, hex);
    return (struct slice){hex, FINGERPRINT_DIGITS};
}

/* Consumes and appends the rows up to RFC `last`. Skips text-format rows unless with_texts. */
static void copy_rows_up_to(struct buf *out, struct slice *rows, uint32_t last, bool with_texts)
{
    for (struct index_line l; next_line(rows, last, &l);)
        if (with_texts || !l.is_text_format)
            buf_append(out, l.raw.p, l.raw.n);
}

/* Consumes the first item of a Have value. Returns false if there is none, or it is malformed. */
static bool next_range(struct slice *have, uint32_t *last, struct slice *fingerprint)
{
    const struct slice item = slice_split(*have, ' ', have);

    return text_parse_u32(slice_split(item, ':', fingerprint), WIRE_RFC_MAX, last);
}

bool wire_can_send_have(const char *version)
{
    return version[0] >= '1' && version[0] <= '9';
}

void wire_have_format(struct buf *out, struct slice table)
{
    size_t left = wire_rows_count(table) + 1;
    const size_t max_rows = left / LONG_RANGES;
    char hex[SHA256_HEX_SIZE];
    struct slice ahead = table;

    for (unsigned i = 0; i < WIRE_RANGES_MAX && ahead.n > 0; i++) {
        size_t count = DI_MAX(RANGE_ROWS_MIN, DI_MIN(max_rows, left / TAIL_SHARE));
        uint32_t last = 0;

        for (struct index_line l; count > 0 && next_line(&ahead, WIRE_RFC_MAX, &l); count--, left--)
            last = l.rfc;
        const struct slice fingerprint = fingerprint_rows(&table, last, hex);
        buf_printf(out, "%s%u:%.*s", i > 0 ? " " : "", last, (int)fingerprint.n, fingerprint.p);
    }
}

uint64_t wire_patch_make(struct buf *out, struct slice table, struct slice have)
{
    char hex[SHA256_HEX_SIZE];
    struct slice fingerprint;
    uint64_t same = 0;
    uint32_t last = 0;

    for (unsigned i = 0; i < WIRE_RANGES_MAX && next_range(&have, &last, &fingerprint); i++) {
        struct slice ahead = table;
        const bool is_same = slice_equal(fingerprint_rows(&ahead, last, hex), fingerprint);

        if (is_same)
            same |= UINT64_C(1) << i;
        copy_rows_up_to(out, &table, last, !is_same);
    }
    copy_rows_up_to(out, &table, WIRE_RFC_MAX, true);
    return same;
}

void wire_patch_apply(struct buf *out, const struct wire_patch_base *base,
                      const struct addr *holder, uint64_t same, struct slice patch)
{
    struct slice table = buf_slice(&base->table), have = buf_slice(&base->have_field), fingerprint;
    char host[ADDR_HOST_SIZE];

    addr_format_host(holder, host);
    for (uint32_t last = 0; next_range(&have, &last, &fingerprint); same >>= 1) {
        for (struct index_line l; next_line(&table, last, &l);) {
            if ((same & 1) == 0 || !l.is_text_format)
                continue;
            copy_rows_up_to(out, &patch, l.rfc, true);
            buf_append(out, l.before_holder.p, l.before_holder.n);
            buf_append_str(out, host);
            buf_append_char(out, '\t');
            buf_append_u64(out, holder->port);
            buf_append_char(out, '\t');
            buf_append(out, l.after_holder.p, l.after_holder.n);
        }
    }
    copy_rows_up_to(out, &patch, WIRE_RFC_MAX, true);
}
