/* Creates, shares and frees the packs of the RFC index. Pure, under the peer's lock. */
#include "pack.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <utlist.h>

enum di_err pack_append(struct pack_set *all, struct pack *p, const struct rfc_entry *row)
{
    if (!ARRAY_ROOM(p->rows, p->count, p->cap) ||
        rfc_table_acquire_edition(all->table, row, &p->rows[p->count]) != DI_OK)
        return DI_NOMEM;
    p->count++;
    all->stored_row_count++;
    return DI_OK;
}

void pack_free(struct pack_set *all, struct pack *p)
{
    for (size_t i = 0; i < p->count; i++)
        rfc_table_release_edition(all->table, p->rows[i]);
    all->stored_row_count -= p->count;
    free(p->rows);
    free(p);
}

struct pack *pack_find(const struct pack_set *all, const struct sha256 *digest)
{
    for (struct pack *p = all->list; p != NULL; p = p->next)
        if (p->has_digest && sha256_equal(&p->digest, digest))
            return p;
    return NULL;
}

size_t pack_lower_bound(const struct pack *p, uint32_t rfc)
{
    size_t low = 0, high = p->count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (p->rows[middle]->rfc < rfc)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* ---- the holders of a pack ------------------------------------------------------------------- */

bool pack_holder_has_row(const struct rfc_holder *h, size_t position)
{
    return h->is_row_removed == NULL || !h->is_row_removed[position];
}

static struct rfc_document *document_at(const struct pack_set *all, const struct pack *p, size_t at)
{
    return hash_set_find(&all->table->documents, &p->rows[at]->rfc);
}

static void decrement_row_counts(struct pack_set *all, struct rfc_holder *h, size_t at)
{
    rfc_table_decrement_live(all->table, document_at(all, h->pack, at));
    h->packed_row_count--;
    all->live_row_count--;
}

/* Removes the holder from its pack's list, and returns the pack. */
static struct pack *unlink_holder(struct pack_set *all, struct rfc_holder *h)
{
    struct pack *p = h->pack;

    for (size_t i = 0; i < p->count; i++)
        if (pack_holder_has_row(h, i))
            decrement_row_counts(all, h, i);
    DL_DELETE2(p->holders, h, pack_prev, pack_next);
    if (p->holders == NULL)
        DL_DELETE(all->list, p);
    free(h->is_row_removed);
    h->is_row_removed = NULL;
    h->pack = NULL;
    return p;
}

void pack_attach_holder(struct pack_set *all, struct pack *p, struct rfc_holder *h)
{
    struct pack *old = NULL;

    if (h->pack != NULL)
        old = unlink_holder(all, h);
    else
        h->refs++;
    if (p->holders == NULL)
        DL_APPEND(all->list, p);
    DL_APPEND2(p->holders, h, pack_prev, pack_next);
    h->pack = p;
    h->packed_row_count = p->count;
    all->live_row_count += p->count;
    for (size_t i = 0; i < p->count; i++)
        rfc_table_increment_live(all->table, document_at(all, p, i));
    if (old != NULL && old->holders == NULL)
        pack_free(all, old);
}

void pack_detach_holder(struct pack_set *all, struct rfc_holder *h)
{
    struct pack *p = unlink_holder(all, h);

    rfc_table_release_holder(all->table, h);
    if (p->holders == NULL)
        pack_free(all, p);
}

const struct rfc_edition *pack_find_edition(const struct rfc_holder *h, uint32_t rfc)
{
    if (h == NULL || h->pack == NULL)
        return NULL;

    const struct pack *p = h->pack;
    const size_t at = pack_lower_bound(p, rfc);

    return at < p->count && p->rows[at]->rfc == rfc && pack_holder_has_row(h, at) ? p->rows[at]
                                                                                  : NULL;
}

enum di_err pack_remove_row(struct pack_set *all, struct rfc_holder *h, uint32_t rfc)
{
    const size_t at = pack_lower_bound(h->pack, rfc);

    if (h->is_row_removed == NULL)
        h->is_row_removed = calloc(h->pack->count, sizeof(*h->is_row_removed));
    if (h->is_row_removed == NULL)
        return DI_NOMEM;
    h->is_row_removed[at] = true;
    decrement_row_counts(all, h, at);
    return DI_OK;
}
