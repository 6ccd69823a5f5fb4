/*
 * Checks the index or delta that another peer has sent, merges it into the catalog, and offers its
 * documents to the downloads. Any thread.
 */
#include "index_merge.h"

#include "p2pdi/common/base/heap.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/download/download.h"

#include <stdlib.h>

#define BATCH_ROWS 128
/* The size limit for a peer's own index: twice the size of RFC_HOLDER_ENTRIES_MAX rows. */
#define OWN_TABLE_MAX ((size_t)32 << 20)

/* The merge of one peer's index into the catalog. */
struct index_merge {
    struct query_context *queries;
    const struct addr *from;
    bool is_own_scope, is_delta;
};

/*
 * Converts a received row to a catalog entry. Returns false if the row should be ignored, for
 * example because it names this peer as the holder. For the sender's own documents, uses the
 * address that we connected to, since the sender's local address in the row may differ.
 */
static bool row_to_entry(const struct index_merge *m, struct wire_index_row *row,
                         struct rfc_entry *e)
{
    const bool is_third_party = !m->is_own_scope && !addr_equal(&row->holder, m->from);
    if (is_third_party && neighbours_is_self(m->queries->neighbours, &row->holder))
        return false;
    if (row->rfc == 0 || row->rfc > WIRE_RFC_MAX)
        return false;
    if (row->size_bytes > LIBRARY_DOCUMENT_MAX) {
        const size_t earlier = m->queries->env->too_large_count++;
        m->queries->env->too_large_rfcs[earlier % ENV_TOO_LARGE_MAX] = row->rfc;
        if (earlier == 0)
            log_write(LOG_WARN,
                      "ignoring another peer's copy of RFC %u because it is too large: the limit "
                      "is 256 MiB (16 MiB for legacy peers)",
                      row->rfc);
        return false;
    }
    if (row->ttl_s == 0 && library_format_of_title(row->title) != LIBRARY_TXT)
        m->queries->env->has_other_formats = true;
    *e = (struct rfc_entry){
        .rfc = row->rfc,
        .ttl_s = row->ttl_s,
        .is_withdrawn = row->ttl_s == 0,
        .holder = m->is_own_scope ? *m->from : row->holder,
        .attrs = row->attrs,
        .title = row->title,
    };
    return true;
}

/* Offers up to BATCH_ROWS rows to the downloads. `accepted`, if not NULL, selects the rows. */
static void offer_batch(const struct index_merge *m, const struct rfc_entry *entries, size_t count,
                        const bool *accepted)
{
    struct holding offers[BATCH_ROWS];
    size_t offered = 0;
    for (size_t i = 0; i < count; i++) {
        const bool counts = !entries[i].is_withdrawn && (accepted == NULL || accepted[i]);
        if (counts && trust_allows(entries[i].rfc, &entries[i].sha256)) {
            offers[offered] = holding_from_entry(&entries[i]);
            offers[offered++].is_newly_acquired = m->is_delta;
        }
    }
    /*
     * Wake the waiting jobs only for a missing document, since each of them then walks the entire
     * catalog.
     */
    size_t held = 0;
    while (held < offered && catalog_is_held(m->queries->catalog, offers[held].rfc))
        held++;
    if (held < offered)
        neighbours_signal_event(m->queries->neighbours);
    downloads_on_offers(m->queries->downloads, offers, offered);
}

/*
 * Merges a batch of rows, and offers them to the downloads. Returns DI_LIMIT if the catalog dropped
 * rows of a peer's own index, since jobs rely on those; the rows are still offered.
 */
static enum di_err merge_batch(const struct index_merge *m, const struct rfc_entry *entries,
                               size_t count)
{
    bool accepted[BATCH_ROWS];
    const enum di_err err =
        catalog_merge_add(m->queries->catalog, entries, count, m->from, accepted);
    if (err == DI_OK || err == DI_LIMIT)
        offer_batch(m, entries, count, accepted);
    return err == DI_LIMIT && !m->is_own_scope ? DI_OK : err;
}

/* Checks that all rows parse, and that their number is within the per-holder limit. */
static enum di_err validate_table(const struct index_merge *m, struct slice body)
{
    struct wire_index_row row;
    struct wire_rows_cursor cursor = {0};
    size_t count = 0;
    while (wire_index_rows_next(&cursor, body, &row))
        count++;
    if (cursor.error_text[0] != '\0')
        return warn_bad_response(m->from, "invalid table: %s", cursor.error_text);
    if (m->is_own_scope && count > RFC_HOLDER_ENTRIES_MAX)
        return DI_LONG_INDEX;
    return DI_OK;
}

static enum di_err merge_rows(const struct index_merge *m, struct slice body)
{
    struct wire_index_row *rows = malloc(BATCH_ROWS * sizeof(*rows));
    struct rfc_entry entries[BATCH_ROWS];
    struct wire_rows_cursor cursor = {0};
    size_t count = 0;
    bool checked = false; /* the entire table is validated before the first batch is merged */
    enum di_err err = DI_OK;

    if (rows == NULL)
        return DI_NOMEM;
    while (err == DI_OK && wire_index_rows_next(&cursor, body, &rows[count])) {
        if (row_to_entry(m, &rows[count], &entries[count]))
            count++;
        if (count == BATCH_ROWS) {
            if (!checked)
                err = validate_table(m, body);
            checked = true;
            if (err == DI_OK)
                err = merge_batch(m, entries, count);
            count = 0;
        }
    }
    if (err == DI_OK && cursor.error_text[0] != '\0')
        err = warn_bad_response(m->from, "invalid table: %s", cursor.error_text);
    if (err == DI_OK)
        err = merge_batch(m, entries, count);
    free(rows);
    return err;
}

static bool copy_attributes(void *arg, const struct rfc_entry *known)
{
    struct rfc_entry *e = arg;
    e->attrs = known->attrs;
    e->ttl_s = RFC_TTL_S;
    return false;
}

/*
 * Parses a delta that has only RFC numbers, and fills `entries` with the editions that the catalog
 * knows for them. Returns DI_NOT_FOUND if an RFC is unknown, or if the delta's digest shows that
 * the peer has another edition.
 */
static enum di_err parse_numbers_delta(const struct index_merge *m, struct slice body,
                                       struct rfc_entry *entries, size_t count)
{
    struct sha256_stream editions;
    struct sha256 ours, theirs;
    bool are_numbers = true, are_known = true;
    sha256_start(&editions);
    for (struct rfc_entry *e = entries; e < entries + count && are_numbers; e++) {
        *e = (struct rfc_entry){.holder = *m->from, .title = ""};
        are_numbers = wire_numbers_delta_next(&body, &e->rfc);
        catalog_walk_rfc(m->queries->catalog, e->rfc, copy_attributes, e);
        if (e->ttl_s == 0)
            are_known = false;
        wire_numbers_delta_hash(&editions, &e->attrs);
    }
    sha256_finish(&editions, &ours);
    if (!are_numbers || !wire_numbers_delta_end(body, &theirs))
        return warn_bad_response(m->from,
                                 "a 'Delta: numbers' response must list one number per line, "
                                 "followed by a final line with a SHA-256 hash");
    return are_known && sha256_equal(&ours, &theirs) ? DI_OK : DI_NOT_FOUND;
}

static enum di_err merge_numbers_delta(const struct index_merge *m, struct slice body)
{
    const size_t count = wire_rows_count(body);
    if (count > WIRE_NUMBERS_MAX)
        return warn_bad_response(m->from, "the Delta response has more than %zu numbers",
                                 (size_t)WIRE_NUMBERS_MAX);
    struct rfc_entry *entries = malloc((count + 1) * sizeof(*entries));
    if (entries == NULL)
        return DI_NOMEM;
    enum di_err err = parse_numbers_delta(m, body, entries, count);
    for (size_t at = 0; at < count && err == DI_OK; at += BATCH_ROWS)
        err = merge_batch(m, entries + at, DI_MIN(count - at, BATCH_ROWS));
    free(entries);
    return err;
}

/* ---- full indexes, shared between identical holders ------------------------------------------ */

/*
 * Is the table a long, valid index as p2pdi writes it: in ascending order, and with full TTLs for
 * its texts? Only such a table can be stored as a pack.
 */
static bool can_be_packed(struct slice body)
{
    struct wire_index_row row;
    struct wire_rows_cursor cursor = {0};
    uint32_t last = 0;
    size_t count = 0;
    while (wire_index_rows_next(&cursor, body, &row)) {
        if (row.rfc <= last || (row.ttl_s != RFC_TTL_S && row.ttl_s != 0))
            return false;
        last = row.rfc;
        count++;
    }
    return cursor.error_text[0] == '\0' && wire_index_is_long(count) &&
           count <= RFC_HOLDER_ENTRIES_MAX;
}

struct text_row_iterator {
    const struct index_merge *merge;
    struct slice body;
    struct wire_rows_cursor cursor;
    struct wire_index_row row;
};

static bool next_text_row(void *arg, struct rfc_entry *e)
{
    struct text_row_iterator *rows = arg;
    while (wire_index_rows_next(&rows->cursor, rows->body, &rows->row))
        if (row_to_entry(rows->merge, &rows->row, e) && !e->is_withdrawn)
            return true;
    return false;
}

/* Offers the holder's packed rows to the downloads, and returns their count. */
static size_t offer_packed_rows(const struct index_merge *m)
{
    struct rfc_entry entries[BATCH_ROWS];
    size_t all = 0;
    for (uint32_t first = 1;; first = entries[BATCH_ROWS - 1].rfc + 1) {
        const size_t count =
            catalog_packed_rows(m->queries->catalog, m->from, first, entries, BATCH_ROWS);
        offer_batch(m, entries, count, NULL);
        all += count;
        if (count < BATCH_ROWS)
            return all;
    }
}

/*
 * Stores a holder's full index as a pack, under the digest of the rows actually received. Returns
 * DI_NOT_FOUND if the table cannot be packed.
 */
static enum di_err merge_as_pack(const struct index_merge *m, struct slice body)
{
    struct text_row_iterator rows = {.merge = m, .body = body};
    struct rfc_full_index whole = {.holder = *m->from, .next_row = next_text_row, .arg = &rows};
    if (!can_be_packed(body))
        return DI_NOT_FOUND;
    wire_index_digest(body, &whole.digest);
    const enum di_err err = catalog_put_full_index(m->queries->catalog, &whole);
    if (err == DI_OK)
        (void)offer_packed_rows(m);
    return err;
}

enum di_err merge_digest(struct query_context *q, const struct addr *from,
                         const struct sha256 *digest, size_t *rows)
{
    const struct index_merge m = {.queries = q, .from = from, .is_own_scope = true};
    const enum di_err err = catalog_put_by_digest(q->catalog, from, digest);
    if (err == DI_OK)
        *rows = offer_packed_rows(&m);
    return err;
}

/* ---- responses ------------------------------------------------------------------------------- */

/* Merges the index in the reply. If one row is malformed, all of the sender's rows are dropped. */
static enum di_err merge_table(const struct index_merge *m, const struct reply *reply)
{
    struct catalog *c = m->queries->catalog;
    bool full = !reply->head.is_delta;
    struct slice body = {buf_bytes(&reply->body), reply->body.len};
    enum di_err err = DI_NOT_FOUND;
    if (full && m->is_own_scope)
        err = merge_as_pack(m, body);
    /*
     * Fall back to individual rows if the table cannot be packed, or if there is no room for packs.
     */
    if (err != DI_NOT_FOUND && err != DI_LIMIT)
        return err;
    catalog_merge_begin(c, m->from, full);
    if (reply->head.has_only_numbers)
        err = merge_numbers_delta(m, body);
    else
        err = merge_rows(m, body);
    if (err == DI_OK)
        catalog_merge_end(c, m->from, full);
    else if (err == DI_PROTOCOL || err == DI_LONG_INDEX)
        catalog_drop_holder(c, m->from);
    return err;
}

void merge_document(struct query_context *q, struct wire_index_row *row)
{
    const struct index_merge m = {.queries = q, .from = &row->holder, .is_own_scope = true};
    struct rfc_entry e;
    if (row_to_entry(&m, row, &e) && merge_batch(&m, &e, 1) == DI_NOMEM)
        log_write(LOG_WARN, "cannot store a peer's index entry: out of memory");
}

enum di_err merge_response(struct query_context *q, const struct addr *from, bool own,
                           struct reply *reply, size_t *rows)
{
    const struct index_merge m = {
        .queries = q, .from = from, .is_own_scope = own, .is_delta = reply->head.is_delta};
    bool is_coded = reply->head.encoding != WIRE_IDENTITY;
    bool is_long = is_coded && reply_decoded_length(reply) > PEER_BODY_SHORT;
    if (is_long)
        lock_acquire(&q->decode_lock);
    enum di_err err = DI_CANCELLED;
    if (!stop_is_requested(&q->env->stop))
        err = reply_decode(reply, own ? OWN_TABLE_MAX : PEER_BODY_MAX);
    if (err == DI_PROTOCOL)
        (void)warn_bad_response(
            from, "Content-Encoding is set, but the index is not a single zstd frame");
    if (err == DI_OK && is_coded)
        client_env_trace(&q->env->client_env, true, from, "", 0, buf_bytes(&reply->body),
                         reply->body.len);
    if (err == DI_OK) {
        *rows = wire_rows_count(buf_slice(&reply->body));
        err = merge_table(&m, reply);
    }
    if (err == DI_OK && reply->head.has_retry_after)
        err = DI_BUSY; /* the sender is still scanning its library; more rows will follow */
    buf_fini(&reply->body);
    if (is_long) {
        heap_trim(); /* otherwise each thread's malloc arena would keep the table's memory */
        lock_release(&q->decode_lock);
    }
    return err;
}
