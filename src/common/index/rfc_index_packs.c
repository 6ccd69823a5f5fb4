/*
 * Puts a holder's rows into a pack: a whole index that has arrived, an equal one of another holder,
 * or the entries that deltas have piled up. Pure, under the peer's lock.
 */
#include "rfc_index_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>

/* Enough for different copies of all RFCs at each of 1,024 holders, if entries_max is a million. */
#define ROWS_PER_ENTRY 16
/*
 * Packing costs the clients their deltas of all holders. So it waits until entries fill this part of
 * the index, and the holder has this many. Then 1,024 holders still leave room for hearsay.
 */
#define FULL_PART 8
#define ENTRIES_TO_PACK 256

static enum di_err append(struct rfc_index *ix, struct pack *p, const struct rfc_entry *row)
{
    if (ix->packs.rows / ROWS_PER_ENTRY >= ix->entries_max || p->count >= RFC_HOLDER_ENTRIES_MAX)
        return DI_LIMIT;

    const size_t editions = ix->table.editions.count;
    const enum di_err err = pack_append(&ix->packs, p, row);
    const bool is_new_edition = ix->table.editions.count > editions;

    if (err == DI_OK && is_new_edition && editions >= ix->entries_max + ix->own.live)
        return DI_LIMIT;
    return err;
}

/* Makes the pack all that the holder has. */
static enum di_err give(struct rfc_index *ix, struct pack *p, const struct addr *holder,
                        int64_t now_us)
{
    struct rfc_holder *h = rfc_table_hold_holder(&ix->table, holder);

    if (h == NULL)
        return DI_NOMEM;
    if (h->pack != p || h->packed != p->count || h->live > 0) {
        rfc_index_drop_entries(ix, h);
        pack_attach(&ix->packs, p, h);
        changes_touch_all(&ix->changes_all);
    }
    h->renewed_s = now_us / CLOCK_US_PER_S;
    ix->packs_due_s = DI_MIN(ix->packs_due_s, h->renewed_s + RFC_TTL_S);
    rfc_table_release_holder(&ix->table, h);
    return DI_OK;
}

bool rfc_index_has_digest(const struct rfc_index *ix, const struct sha256 *digest)
{
    return pack_find(&ix->packs, digest) != NULL;
}

enum di_err rfc_index_credit(struct rfc_index *ix, const struct addr *holder,
                             const struct sha256 *digest, int64_t now_us)
{
    rfc_index_expire(ix, now_us);

    struct pack *p = pack_find(&ix->packs, digest);

    return p != NULL ? give(ix, p, holder, now_us) : DI_NOT_FOUND;
}

enum di_err rfc_index_put_whole(struct rfc_index *ix, const struct rfc_whole *whole, int64_t now_us)
{
    enum di_err err = rfc_index_credit(ix, &whole->holder, &whole->digest, now_us);

    if (err != DI_NOT_FOUND)
        return err;

    struct pack *p = malloc(sizeof(*p));
    struct rfc_entry row;

    if (p == NULL)
        return DI_NOMEM;
    *p = (struct pack){.has_digest = true, .digest = whole->digest};
    err = DI_OK;
    while (err == DI_OK && whole->next(whole->arg, &row))
        err = append(ix, p, &row);
    if (err == DI_OK)
        err = give(ix, p, &whole->holder, now_us);
    if (err != DI_OK)
        pack_free(&ix->packs, p);
    return err;
}

static struct rfc_entry row_of(const struct rfc_holder *h, const struct rfc_edition *ed)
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
static enum di_err collect(struct rfc_index *ix, const struct rfc_holder *h, struct pack *p)
{
    enum di_err err = DI_OK;

    for (size_t i = 0; h->pack != NULL && i < h->pack->count && err == DI_OK; i++) {
        const struct rfc_entry row = row_of(h, h->pack->rows[i]);

        if (pack_keeps(h, i))
            err = append(ix, p, &row);
    }
    for (const struct entry *e = h->entries; e != NULL && err == DI_OK; e = e->next) {
        const struct rfc_entry row = row_of(h, e->edition);

        err = append(ix, p, &row);
    }
    if (err == DI_OK && p->count > 0)
        qsort(p->rows, p->count, sizeof(struct rfc_edition *), compare_rows);
    return err;
}

void rfc_index_delta_end(struct rfc_index *ix, const struct addr *holder, int64_t now_us)
{
    rfc_index_renew(ix, holder, now_us);

    const struct rfc_holder *h = hash_set_find(&ix->table.holders, holder);

    if (ix->learned.live < ix->entries_max / FULL_PART)
        return;
    if (h == NULL || h->live < ENTRIES_TO_PACK || h->first_hand < h->live)
        return;

    struct pack *p = calloc(1, sizeof(*p));

    /* If packing fails, the entries stay as they are. */
    if (p != NULL && (collect(ix, h, p) != DI_OK || give(ix, p, holder, now_us) != DI_OK))
        pack_free(&ix->packs, p);
}

size_t rfc_index_packed_rows(const struct rfc_index *ix, const struct addr *holder, uint32_t first,
                             struct rfc_entry *out, size_t max)
{
    const struct rfc_holder *h = hash_set_find(&ix->table.holders, holder);
    size_t count = 0;

    if (h == NULL || h->pack == NULL)
        return 0;
    for (size_t i = pack_seek(h->pack, first); i < h->pack->count && count < max; i++)
        if (pack_keeps(h, i))
            out[count++] = row_of(h, h->pack->rows[i]);
    return count;
}
