/* Makes, shares and frees the packs of the RFC index. Pure, under the peer's lock. */
#include "pack.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <utlist.h>

enum di_err pack_append(struct packs *all, struct pack *p, const struct rfc_entry *row)
{
    if (!ARRAY_ROOM(p->rows, p->count, p->cap) ||
        rfc_table_hold_edition(all->table, row, &p->rows[p->count]) != DI_OK)
        return DI_NOMEM;
    p->count++;
    all->rows++;
    return DI_OK;
}

void pack_free(struct packs *all, struct pack *p)
{
    for (size_t i = 0; i < p->count; i++)
        rfc_table_release_edition(all->table, p->rows[i]);
    all->rows -= p->count;
    free(p->rows);
    free(p);
}

struct pack *pack_find(const struct packs *all, const struct sha256 *digest)
{
    for (struct pack *p = all->all; p != NULL; p = p->next)
        if (p->has_digest && sha256_equal(&p->digest, digest))
            return p;
    return NULL;
}

size_t pack_seek(const struct pack *p, uint32_t rfc)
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

bool pack_keeps(const struct rfc_holder *h, size_t at)
{
    return h->lost == NULL || !h->lost[at];
}

static struct rfc_document *document_at(const struct packs *all, const struct pack *p, size_t at)
{
    return hash_set_find(&all->table->documents, &p->rows[at]->rfc);
}

static void uncount(struct packs *all, struct rfc_holder *h, size_t at)
{
    rfc_table_uncount(all->table, document_at(all, h->pack, at));
    h->packed--;
    all->live--;
}

/* Takes the holder out of its pack's list, and returns that pack. */
static struct pack *leave(struct packs *all, struct rfc_holder *h)
{
    struct pack *p = h->pack;

    for (size_t i = 0; i < p->count; i++)
        if (pack_keeps(h, i))
            uncount(all, h, i);
    DL_DELETE2(p->holders, h, pack_prev, pack_next);
    if (p->holders == NULL)
        DL_DELETE(all->all, p);
    free(h->lost);
    h->lost = NULL;
    h->pack = NULL;
    return p;
}

void pack_attach(struct packs *all, struct pack *p, struct rfc_holder *h)
{
    struct pack *old = NULL;

    if (h->pack != NULL)
        old = leave(all, h);
    else
        h->refs++;
    if (p->holders == NULL)
        DL_APPEND(all->all, p);
    DL_APPEND2(p->holders, h, pack_prev, pack_next);
    h->pack = p;
    h->packed = p->count;
    all->live += p->count;
    for (size_t i = 0; i < p->count; i++)
        rfc_table_count(all->table, document_at(all, p, i));
    if (old != NULL && old->holders == NULL)
        pack_free(all, old);
}

void pack_detach(struct packs *all, struct rfc_holder *h)
{
    struct pack *p = leave(all, h);

    rfc_table_release_holder(all->table, h);
    if (p->holders == NULL)
        pack_free(all, p);
}

const struct rfc_edition *pack_edition(const struct rfc_holder *h, uint32_t rfc)
{
    if (h == NULL || h->pack == NULL)
        return NULL;

    const struct pack *p = h->pack;
    const size_t at = pack_seek(p, rfc);

    return at < p->count && p->rows[at]->rfc == rfc && pack_keeps(h, at) ? p->rows[at] : NULL;
}

enum di_err pack_take_out(struct packs *all, struct rfc_holder *h, uint32_t rfc)
{
    const size_t at = pack_seek(h->pack, rfc);

    if (h->lost == NULL)
        h->lost = calloc(h->pack->count, sizeof(*h->lost));
    if (h->lost == NULL)
        return DI_NOMEM;
    h->lost[at] = true;
    uncount(all, h, at);
    return DI_OK;
}
