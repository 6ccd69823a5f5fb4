/*
 * Puts a holder's rows into a pack. The rows come from a full index, from another holder's
 * identical index, or from entries accumulated through deltas. Pure, under the peer's lock.
 */
#include "rfc_index_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>

/*
 * Packed rows allowed per unit of entries_max. With entries_max at a million, 1,024 holders can
 * each have a distinct pack of all RFCs.
 */
#define ROWS_PER_ENTRY 16
/*
 * Packing invalidates clients' deltas for RFC_SCOPE_ALL, so it is deferred until entries fill
 * 1/PACK_FILL_DIVISOR of the index and the holder has ENTRIES_TO_PACK entries. Even with 1,024
 * holders, this leaves room for second-hand entries.
 */
#define PACK_FILL_DIVISOR 8
#define ENTRIES_TO_PACK 256

static enum di_err append_row(struct rfc_index *ix, struct pack *p, const struct rfc_entry *row)
{
    if (ix->packs.stored_row_count / ROWS_PER_ENTRY >= ix->entries_max ||
        p->count >= RFC_HOLDER_ENTRIES_MAX)
        return DI_LIMIT;

    const size_t editions = ix->table.editions.count;
    const enum di_err err = pack_append(&ix->packs, p, row);
    const bool is_new_edition = ix->table.editions.count > editions;

    if (err == DI_OK && is_new_edition && editions >= ix->entries_max + ix->own_entries.live_count)
        return DI_LIMIT;
    return err;
}

/* Replaces all of the holder's rows and entries with the pack. */
static enum di_err assign_pack(struct rfc_index *ix, struct pack *p, const struct addr *holder,
                               int64_t now_us)
{
    struct rfc_holder *h = rfc_table_acquire_holder(&ix->table, holder);

    if (h == NULL)
        return DI_NOMEM;
    if (h->pack != p || h->packed_row_count != p->count || h->live_count > 0) {
        rfc_index_drop_entries(ix, h);
        pack_attach_holder(&ix->packs, p, h);
        changes_invalidate_deltas(&ix->changes_all);
    }
    h->renewed_at_s = now_us / CLOCK_US_PER_S;
    ix->next_pack_expiry_s = DI_MIN(ix->next_pack_expiry_s, h->renewed_at_s + RFC_TTL_S);
    rfc_table_release_holder(&ix->table, h);
    return DI_OK;
}

bool rfc_index_has_digest(const struct rfc_index *ix, const struct sha256 *digest)
{
    return pack_find(&ix->packs, digest) != NULL;
}

enum di_err rfc_index_put_by_digest(struct rfc_index *ix, const struct addr *holder,
                                    const struct sha256 *digest, int64_t now_us)
{
    rfc_index_expire(ix, now_us);

    struct pack *p = pack_find(&ix->packs, digest);

    return p != NULL ? assign_pack(ix, p, holder, now_us) : DI_NOT_FOUND;
}

enum di_err rfc_index_put_full(struct rfc_index *ix, const struct rfc_full_index *full,
                               int64_t now_us)
{
    enum di_err err = rfc_index_put_by_digest(ix, &full->holder, &full->digest, now_us);

    if (err != DI_NOT_FOUND)
        return err;

    struct pack *p = malloc(sizeof(*p));
    struct rfc_entry row;

    if (p == NULL)
        return DI_NOMEM;
    *p = (struct pack){.has_digest = true, .digest = full->digest};
    err = DI_OK;
    while (err == DI_OK && full->next_row(full->arg, &row))
        err = append_row(ix, p, &row);
    if (err == DI_OK)
        err = assign_pack(ix, p, &full->holder, now_us);
    if (err != DI_OK)
        pack_free(&ix->packs, p);
    return err;
}

static struct rfc_entry edition_to_row(const struct rfc_holder *h, const struct rfc_edition *ed)
{
    return (struct rfc_entry){
        .rfc = ed->rfc, .ttl_s = RFC_TTL_S, .attrs = ed->attrs, .holder = h->addr, .title = ""};
}

static int compare_rows(const void *a, const void *b)
{
    const struct rfc_edition *const *x = a, *const *y = b;

    if ((*x)->rfc == (*y)->rfc)
        return 0;
    return (*x)->rfc < (*y)->rfc ? -1 : 1;
}

/* Copies the holder's packed rows and its entries into p. */
static enum di_err collect_rows(struct rfc_index *ix, const struct rfc_holder *h, struct pack *p)
{
    enum di_err err = DI_OK;

    for (size_t i = 0; h->pack != NULL && i < h->pack->count && err == DI_OK; i++) {
        const struct rfc_entry row = edition_to_row(h, h->pack->rows[i]);

        if (pack_holder_has_row(h, i))
            err = append_row(ix, p, &row);
    }
    for (const struct table_entry *e = h->entries; e != NULL && err == DI_OK; e = e->next) {
        const struct rfc_entry row = edition_to_row(h, e->edition);

        err = append_row(ix, p, &row);
    }
    if (err == DI_OK && p->count > 0)
        qsort(p->rows, p->count, sizeof(struct rfc_edition *), compare_rows);
    return err;
}

void rfc_index_end_delta_update(struct rfc_index *ix, const struct addr *holder, int64_t now_us)
{
    rfc_index_renew(ix, holder, now_us);

    const struct rfc_holder *h = hash_set_find(&ix->table.holders, holder);

    if (ix->learned_entries.live_count < ix->entries_max / PACK_FILL_DIVISOR)
        return;
    if (h == NULL || h->live_count < ENTRIES_TO_PACK || h->first_hand_count < h->live_count)
        return;

    struct pack *p = calloc(1, sizeof(*p));

    /* If packing fails, the entries stay as they are. */
    if (p != NULL &&
        (collect_rows(ix, h, p) != DI_OK || assign_pack(ix, p, holder, now_us) != DI_OK))
        pack_free(&ix->packs, p);
}

size_t rfc_index_copy_packed_rows(const struct rfc_index *ix, const struct addr *holder,
                                  uint32_t first, struct rfc_entry *out, size_t max)
{
    const struct rfc_holder *h = hash_set_find(&ix->table.holders, holder);
    size_t count = 0;

    if (h == NULL || h->pack == NULL)
        return 0;
    for (size_t i = pack_lower_bound(h->pack, first); i < h->pack->count && count < max; i++)
        if (pack_holder_has_row(h, i))
            out[count++] = edition_to_row(h, h->pack->rows[i]);
    return count;
}
