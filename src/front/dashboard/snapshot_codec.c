/*
 * Encodes and decodes the changes between two snapshots. A message contains, in this order:
 *
 *      each status     0, or 1 and its bytes
 *      each table      the permanent number of its first row, the row count, then runs of rows:
 *                      start, length, rows. An empty run ends the table.
 *
 * The bytes of a row or status are followed by its strings, each prefixed with its length. In an
 * RFC's row, the pointer `format` is replaced with an enum library_format.
 */
#include "p2pdi/front/dashboard/snapshot_codec.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/library/store/library.h"

#include <stdlib.h>
#include <string.h>

#define TEXT_MAX 4096            /* longer strings are truncated */
#define NULL_TEXT_LEN UINT32_MAX /* the length that encodes a NULL string */

/* A buffer large enough for any status struct. */
union any_row {
#define X(member, type) char member[sizeof(((struct snap_content *)NULL)->member)];
    SNAP_STATUS_MAP(X)
#undef X
};

/*
 * Members that the receiver must range-check: enums, booleans and array lengths.
 * X(row type, struct, member, maximum value)
 */
#define LIMIT_MAP(X)                                                                               \
    X(snap_record_type, snap_record, is_active, 1)                                                 \
    X(snap_record_type, snap_record, is_dead, 1)                                                   \
    X(snap_record_type, snap_record, allows_tunnels, 1)                                            \
    X(snap_record_type, snap_record, reachable, SNAP_REACHABLE_TUNNEL)                             \
    X(snap_request_type, snap_request, kind, SNAP_REQUEST_KINDS - 1)                               \
    X(snap_peer_type, snap_peer, was_queried, 1)                                                   \
    X(snap_peer_type, snap_peer, has_failed, 1)                                                    \
    X(snap_peer_type, snap_peer, is_locally_unreachable, 1)                                        \
    X(snap_peer_type, snap_peer, is_silent, 1)                                                     \
    X(snap_peer_type, snap_peer, reachable, SNAP_REACHABLE_TUNNEL)                                 \
    X(snap_rfc_type, snap_rfc, state, SNAP_RFC_HELD)                                               \
    X(snap_transfer_type, snap_transfer, state, SNAP_TRANSFER_DONE)                                \
    X(snap_transfer_type, snap_transfer, is_cancelled, 1)                                          \
    X(snap_transfer_type, snap_transfer, is_awaiting_turn, 1)                                      \
    X(snap_transfer_type, snap_transfer, wait_reason, SNAP_WAIT_LIBRARY)                           \
    X(snap_log_line_type, snap_log_line, level, SNAP_DEBUG)                                        \
    X(snap_peer_status_type, snap_peer_status, is_registered, 1)                                   \
    X(snap_peer_status_type, snap_peer_status, has_expired, 1)                                     \
    X(snap_peer_status_type, snap_peer_status, has_key_mismatch, 1)                                \
    X(snap_peer_status_type, snap_peer_status, is_download_only, 1)                                \
    X(snap_peer_status_type, snap_peer_status, has_peer_list, 1)                                   \
    X(snap_peer_status_type, snap_peer_status, is_rs_silent, 1)                                    \
    X(snap_peer_status_type, snap_peer_status, allows_tunnels, 1)                                  \
    X(snap_peer_status_type, snap_peer_status, serves_by_tunnel, 1)                                \
    X(snap_peer_status_type, snap_peer_status, is_syncing, 1)                                      \
    X(snap_peer_status_type, snap_peer_status, needs_signed_list, 1)                               \
    X(snap_peer_status_type, snap_peer_status, is_sending, 1)                                      \
    X(snap_peer_status_type, snap_peer_status, is_total_growing, 1)                                \
    X(snap_peer_status_type, snap_peer_status, has_unknown_sizes, 1)                               \
    X(snap_peer_status_type, snap_peer_status, is_remote_view, 1)                                  \
    X(snap_peer_status_type, snap_peer_status, reachable, SNAP_REACHABLE_TUNNEL)                   \
    X(snap_peer_status_type, snap_peer_status, down_history.count, SNAP_SAMPLES)                   \
    X(snap_peer_status_type, snap_peer_status, up_history.count, SNAP_SAMPLES)                     \
    X(snap_rs_status_type, snap_rs_status, is_remote_view, 1)                                      \
    X(snap_rs_status_type, snap_rs_status, error_rate.count, SNAP_SAMPLES)                         \
    X(snap_rs_status_type, snap_rs_status, registration_history.count, SNAP_SAMPLES)

static const struct field_limit {
    const struct rows_type *type;
    size_t offset, size;
    uint64_t max;
} limits[] = {
#define X(type, row, member, max)                                                                  \
    {&(type), offsetof(struct row, member), sizeof(((struct row *)NULL)->member), (max)},
    LIMIT_MAP(X)
#undef X
#define X(kind, word)                                                                              \
    {&snap_rs_status_type,                                                                         \
     offsetof(struct snap_rs_status, request_rates[SNAP_REQUEST_##kind].count), sizeof(size_t),    \
     SNAP_SAMPLES},
        SNAP_REQUEST_MAP(X)
#undef X
};
#define LIMIT_COUNT ARRAY_COUNT(limits)

/* FNV-1a, applied to integers instead of bytes. */
static void hash_mix(uint32_t *hash, uint64_t n)
{
    *hash = (*hash ^ (uint32_t)n) * UINT32_C(16777619);
}

static void hash_row_type(uint32_t *hash, const struct rows_type *t)
{
    hash_mix(hash, t->row_size);
    for (size_t i = 0; i < t->text_count; i++)
        hash_mix(hash, t->text_offsets[i]);
}

uint32_t snapshot_codec_layout_hash(void)
{
    uint32_t hash = UINT32_C(2166136261);

#define X(member, type) hash_row_type(&hash, &(type));
    SNAP_STATUS_MAP(X)
    SNAP_TABLE_MAP(X)
#undef X
    for (size_t i = 0; i < LIMIT_COUNT; i++) {
        hash_mix(&hash, limits[i].offset);
        hash_mix(&hash, limits[i].max);
    }
    return hash;
}

/* ---- writing --------------------------------------------------------------------------------- */

static void write_number(struct buf *out, uint64_t n)
{
    buf_append(out, &n, sizeof(n));
}

/* Replaces the pointer snap_rfc.format, which is invalid in another process, by a number. */
static void encode_rfc_format(char *raw, const struct snap_rfc *row)
{
    uintptr_t number = LIBRARY_TXT;

    static_assert(sizeof(number) == sizeof(row->format), "the number fills the pointer's place");
    for (enum library_format f = LIBRARY_TXT; row->format != NULL && f < LIBRARY_FORMATS; f++)
        if (strcmp(row->format, library_format_suffix(f)) == 0)
            number = f;
    memcpy(raw + offsetof(struct snap_rfc, format), &number, sizeof(number));
}

static void write_row(struct buf *out, const struct rows_type *t, const void *row)
{
    char *to = buf_reserve(out, t->row_size);

    if (to == NULL)
        return;
    memcpy(to, row, t->row_size);
    for (size_t i = 0; i < t->text_count; i++)
        row_set_text(t, to, i, NULL); /* do not leak this process's pointers */
    if (t == &snap_rfc_type)
        encode_rfc_format(to, row);
    buf_commit(out, t->row_size);
    for (size_t i = 0; i < t->text_count; i++) {
        const struct shared_text *text = row_text(t, row, i);
        uint32_t len = text == NULL ? NULL_TEXT_LEN : DI_MIN(text->len, (uint32_t)TEXT_MAX);

        buf_append(out, &len, sizeof(len));
        if (text != NULL)
            buf_append(out, text->str, len);
    }
}

static void write_status(struct buf *out, const struct rows_type *t, const void *before,
                         const void *now)
{
    bool changed = before == NULL || memcmp(before, now, t->row_size) != 0;

    buf_append_char(out, (char)changed);
    if (changed)
        write_row(out, t, now);
}

/*
 * Returns how many rows of chunk i the receiver already has. Chunks are copy-on-write, so if both
 * snapshots share a chunk, only the appended rows are new.
 */
static size_t count_unchanged_rows(const struct rows *before, const struct rows *now, size_t i)
{
    if (before == NULL || now->first_row_number < before->first_row_number ||
        (now->first_row_number - before->first_row_number) % ROWS_PER_CHUNK != 0)
        return 0;
    uint64_t dropped = (now->first_row_number - before->first_row_number) / ROWS_PER_CHUNK,
             old = dropped + i;
    if (old >= before->chunk_count || before->chunks[old] != now->chunks[i])
        return 0;
    size_t rows = before->count - (size_t)old * ROWS_PER_CHUNK;
    return DI_MIN(rows, (size_t)ROWS_PER_CHUNK);
}

static void write_table(struct buf *out, const struct rows *before, const struct rows *now)
{
    write_number(out, now->first_row_number);
    write_number(out, now->count);
    for (size_t i = 0; i < now->chunk_count; i++) {
        const size_t begin = i * ROWS_PER_CHUNK + count_unchanged_rows(before, now, i);
        const size_t end = DI_MIN((i + 1) * ROWS_PER_CHUNK, now->count);

        if (begin >= end)
            continue;
        write_number(out, begin);
        write_number(out, end - begin);
        for (size_t row = begin; row < end; row++)
            write_row(out, now->type, rows_at(now, row));
    }
    write_number(out, 0);
    write_number(out, 0);
}

void snapshot_codec_write(struct buf *out, const struct snapshot *before, const struct snapshot *s)
{
    const struct snap_content *old = before == NULL ? NULL : &before->content;

#define X(member, type)                                                                            \
    write_status(out, &(type), old == NULL ? NULL : &old->member, &s->content.member);
    SNAP_STATUS_MAP(X)
#undef X
#define X(member, type) write_table(out, old == NULL ? NULL : &old->member, &s->content.member);
    SNAP_TABLE_MAP(X)
#undef X
}

/* ---- reading --------------------------------------------------------------------------------- */

static bool read_bytes(struct slice *in, void *to, size_t n)
{
    if (in->n < n)
        return false;
    memcpy(to, in->p, n);
    *in = (struct slice){in->p + n, in->n - n};
    return true;
}

static bool is_within_limits(const struct rows_type *t, const char *row)
{
    for (size_t i = 0; i < LIMIT_COUNT; i++) {
        uint64_t value = 0;
        const char *at = row + limits[i].offset;

        if (limits[i].type != t)
            continue;
        for (size_t k = 0; k < limits[i].size; k++) /* reads the member as a little-endian number */
            value |= (uint64_t)(unsigned char)at[k] << 8 * k;
        if (value > limits[i].max)
            return false;
    }
    return true;
}

/* Reads a string and sanitises it. Sets *out to NULL and returns DI_OK if the sender's was NULL. */
static enum di_err read_text(struct slice *in, struct shared_text **out)
{
    char clean[TEXT_MAX + 1];
    uint32_t len = 0;

    *out = NULL;
    if (!read_bytes(in, &len, sizeof(len)))
        return DI_PROTOCOL;
    if (len == NULL_TEXT_LEN)
        return DI_OK;
    if (len > TEXT_MAX || len > in->n)
        return DI_PROTOCOL;
    size_t n = text_sanitise(clean, sizeof(clean), (struct slice){in->p, len});
    *in = (struct slice){in->p + len, in->n - len};
    *out = shared_text_new((struct slice){clean, n});
    return *out == NULL ? DI_NOMEM : DI_OK;
}

/* Turns the number in snap_rfc.format back into a pointer. An unknown number counts as text. */
static void decode_rfc_format(char *raw)
{
    char *member = raw + offsetof(struct snap_rfc, format);
    const char *format = NULL;
    uintptr_t number = 0;

    memcpy(&number, member, sizeof(number));
    if (number != LIBRARY_TXT && number < LIBRARY_FORMATS)
        format = library_format_suffix((enum library_format)number);
    memcpy(member, &format, sizeof(format));
}

/* Decodes one row and its strings, overwriting `row`. */
static enum di_err read_row(struct slice *in, const struct rows_type *t, void *row)
{
    char raw[sizeof(union any_row)];
    enum di_err err = DI_OK;

    if (t->row_size > sizeof(raw) || !read_bytes(in, raw, t->row_size) || !is_within_limits(t, raw))
        return DI_PROTOCOL;
    for (size_t i = 0; i < t->text_count; i++) {
        struct shared_text *text = NULL;

        if (err == DI_OK)
            err = read_text(in, &text);
        row_set_text(t, raw, i, text);
        shared_text_unref(row_text(t, row, i));
    }
    if (t == &snap_rfc_type)
        decode_rfc_format(raw);
    memcpy(row, raw, t->row_size);
    return err;
}

static enum di_err read_status(struct slice *in, const struct rows_type *t, void *status)
{
    char changed = 0;

    if (!read_bytes(in, &changed, 1))
        return DI_PROTOCOL;
    return changed == 0 ? DI_OK : read_row(in, t, status);
}

/*
 * Drops rows at either end, so that the table starts at row number `first` and has at most `count`
 * rows.
 */
static bool trim_table(struct rows *r, uint64_t first, uint64_t count)
{
    uint64_t dropped = first - r->first_row_number;

    if (first < r->first_row_number || dropped % ROWS_PER_CHUNK != 0 || dropped > r->count)
        rows_clear(r);
    else if (dropped > 0)
        rows_drop_front(r, r->count - (size_t)dropped);
    r->first_row_number = first;
    while (r->count > count)
        if (!rows_remove(r, r->count - 1))
            return false;
    return true;
}

static enum di_err read_table(struct slice *in, struct rows *r)
{
    uint64_t first = 0, count = 0, begin = 0, len = 0;

    if (!read_bytes(in, &first, sizeof(first)) || !read_bytes(in, &count, sizeof(count)))
        return DI_PROTOCOL;
    if (!trim_table(r, first, count))
        return DI_NOMEM;
    for (;;) {
        if (!read_bytes(in, &begin, sizeof(begin)) || !read_bytes(in, &len, sizeof(len)) ||
            begin > r->count)
            return DI_PROTOCOL;
        if (len == 0)
            return r->count == count ? DI_OK : DI_PROTOCOL;
        for (uint64_t i = begin; len > 0; i++, len--) {
            if (in->n < r->type->row_size)
                return DI_PROTOCOL;
            void *row = i < r->count ? rows_edit(r, (size_t)i) : rows_append(r);
            enum di_err err = row == NULL ? DI_NOMEM : read_row(in, r->type, row);
            if (err != DI_OK)
                return err;
        }
    }
}

enum di_err snapshot_codec_read(struct snap_builder *b, struct slice message)
{
    enum di_err err = DI_OK;

#define X(member, type)                                                                            \
    if (err == DI_OK)                                                                              \
        err = read_status(&message, &(type), &b->content.member);
    SNAP_STATUS_MAP(X)
#undef X
#define X(member, type)                                                                            \
    if (err == DI_OK)                                                                              \
        err = read_table(&message, &b->content.member);
    SNAP_TABLE_MAP(X)
#undef X
    snap_builder_mark_changed(b);
    return err == DI_OK && message.n > 0 ? DI_PROTOCOL : err;
}
