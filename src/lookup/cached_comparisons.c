/*
 * Compares an RFC with later RFCs, unless the lookup's cache has the result. Runs on the calling
 * thread.
 *
 * A comparison is a pure function of its arguments and of the later texts that it reads. The
 * arguments form the key. The entry lists the digests of those texts, followed by the result. The
 * texts are read again before the entry is used, which also records the same gaps.
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

/* A later text that a comparison has read. An `rfc` of 0 ends the list. */
struct text_record {
    uint32_t rfc;
    struct sha256 digest; /* zero if the text was unavailable */
};

struct comparison {
    struct lookup_cache *cache;
    rfc_read_fn *read;
    void *arg;
    struct sha256 key;
    struct buf entry;
};

/* ---- entries --------------------------------------------------------------------------------- */

static void hash_relatives(struct sha256_stream *s, const struct rfc_relatives *list)
{
    sha256_add(s, &list->count, sizeof list->count);
    sha256_add(s, list->rfcs, list->count * sizeof *list->rfcs);
}

/* Starts a key with the arguments that all comparisons have. */
static void start_key(struct sha256_stream *s, enum lookup_part part, const struct lookup_rfc *doc)
{
    const uint64_t numbers[] = {part, doc->rfc, doc->notes.has_index, doc->bytes.len};
    sha256_start(s);
    sha256_add(s, numbers, sizeof numbers);
    sha256_add(s, buf_bytes(&doc->bytes), doc->bytes.len);
    hash_relatives(s, &doc->notes.current_replacements);
    hash_relatives(s, &doc->notes.updated_by);
}

static enum di_err read_text(const struct comparison *k, struct text_record *r, struct buf *out)
{
    const enum di_err err = k->read(k->arg, r->rfc, out);
    if (err == DI_OK)
        sha256_of(buf_bytes(out), out->len, &r->digest);
    return err;
}

static enum di_err read_and_record_text(void *arg, uint32_t rfc, struct buf *out)
{
    struct comparison *k = arg;
    struct text_record r = {.rfc = rfc};
    const enum di_err err = read_text(k, &r, out);
    buf_append(&k->entry, &r, sizeof r);
    return err;
}

static void end_text_records(struct comparison *k)
{
    buf_append(&k->entry, &(struct text_record){0}, sizeof(struct text_record));
}

static bool is_text_unchanged(const struct comparison *k, const struct text_record *before)
{
    struct text_record now = {.rfc = before->rfc};
    struct buf text;
    buf_init(&text, INFO_TEXT_MAX);
    const enum di_err err = read_text(k, &now, &text);
    buf_fini(&text);
    return err != DI_CANCELLED && sha256_equal(&now.digest, &before->digest);
}

/* Copies the next bytes of an entry, which need not be aligned. */
static void take_bytes(struct slice *entry, void *out, size_t len)
{
    memcpy(out, entry->p, len);
    *entry = slice_after(*entry, len);
}

/* Is there a valid entry? If so, *result points into k->entry. If not, k->entry is empty. */
static bool find_result(struct comparison *k, struct slice *result)
{
    struct text_record r;
    buf_init(&k->entry, SIZE_MAX / 2);
    if (!lookup_cache_get(k->cache, &k->key, &k->entry))
        return false;
    *result = buf_slice(&k->entry);
    do
        take_bytes(result, &r, sizeof r);
    while (r.rfc != 0 && is_text_unchanged(k, &r));
    if (r.rfc != 0)
        buf_clear(&k->entry);
    return r.rfc == 0;
}

static bool can_use_cache(const struct lookup *c, const struct lookup_rfc *doc)
{
    return c->cache != NULL && doc->shown_text == doc->text;
}

/* ---- findings -------------------------------------------------------------------------------- */

static enum di_err unpack_findings(struct slice packed, struct rfc_notes *notes)
{
    while (packed.n > 0) {
        struct rfc_finding f;
        take_bytes(&packed, &f, sizeof f);
        if (!rfc_notes_add_finding(notes, &f))
            return DI_NOMEM;
    }
    return DI_OK;
}

enum di_err lookup_add_findings(struct lookup *c, struct lookup_rfc *doc, unsigned kinds,
                                rfc_read_fn *read, void *arg)
{
    struct rfc_notes *notes = &doc->notes;
    struct comparison k = {.cache = c->cache, .read = read, .arg = arg};
    struct sha256_stream s;
    struct slice packed;
    enum di_err err = DI_OK;
    if (!can_use_cache(c, doc))
        return rfc_findings_add(notes, doc->shown_text, kinds, read, arg);
    start_key(&s, LOOKUP_FINDINGS, doc);
    sha256_add(&s, &kinds, sizeof kinds);
    sha256_finish(&s, &k.key);
    if (find_result(&k, &packed)) {
        err = unpack_findings(packed, notes);
    } else {
        err = rfc_findings_add(notes, doc->text, kinds, read_and_record_text, &k);
        end_text_records(&k);
        for (size_t i = 0; i < notes->finding_count; i++)
            buf_append(&k.entry, &notes->findings[i], sizeof notes->findings[i]);
        if (err == DI_OK)
            lookup_cache_put(k.cache, &k.key, &k.entry);
    }
    buf_fini(&k.entry);
    return err;
}

/* ---- diffs ----------------------------------------------------------------------------------- */

/* An item's change_type points to a string constant, so only its text needs to be copied. */
static void pack_diff(const struct rfc_diff *d, struct buf *out)
{
    for (size_t i = 0; i < d->count; i++) {
        buf_append(out, &d->items[i], sizeof d->items[i]);
        if (d->items[i].text != NULL)
            buf_append(out, d->items[i].text, strlen(d->items[i].text) + 1);
    }
}

static enum di_err unpack_diff(struct slice packed, struct rfc_diff *d)
{
    while (packed.n > 0) {
        if (!ARRAY_ROOM(d->items, d->count, d->cap))
            return DI_NOMEM;
        struct rfc_diff_item *item = &d->items[d->count++];
        take_bytes(&packed, item, sizeof *item);
        if (item->text == NULL)
            continue;
        item->text = strdup(packed.p);
        if (item->text == NULL)
            return DI_NOMEM;
        packed = slice_after(packed, strlen(item->text) + 1);
    }
    return DI_OK;
}

enum di_err lookup_make_diff(struct lookup *c, struct lookup_rfc *doc,
                             const struct rfc_relatives *replacers, rfc_read_fn *read, void *arg)
{
    const struct rfc_diff_request *q = &doc->diff_request;
    struct comparison k = {.cache = c->cache, .read = read, .arg = arg};
    struct sha256_stream s;
    struct slice packed;
    enum di_err err = DI_OK;
    if (!can_use_cache(c, doc))
        return rfc_diff_make(q, doc->shown_text, &doc->notes, replacers, read, arg, &doc->diff);
    start_key(&s, LOOKUP_DIFF, doc);
    hash_relatives(&s, replacers);
    sha256_add(&s, &q->against_rfc, sizeof q->against_rfc);
    sha256_add(&s, q->anchor, strlen(q->anchor) + 1);
    sha256_add(&s, q->against_anchor, strlen(q->against_anchor) + 1);
    sha256_finish(&s, &k.key);
    if (find_result(&k, &packed)) {
        err = unpack_diff(packed, &doc->diff);
    } else {
        err = rfc_diff_make(q, doc->text, &doc->notes, replacers, read_and_record_text, &k,
                            &doc->diff);
        end_text_records(&k);
        pack_diff(&doc->diff, &k.entry);
        if (err == DI_OK && doc->diff.failure[0] == '\0')
            lookup_cache_put(k.cache, &k.key, &k.entry);
    }
    buf_fini(&k.entry);
    return err;
}
