/*
 * Stores the rows of a holder with many documents as one sorted array, a *pack*. Holders with
 * identical indexes share a pack. A row costs one pointer, whereas an entry costs over 150 bytes.
 * Pure.
 *
 *      pack --- rows: edition of 1, edition of 2, ...
 *          \--- holder 192.0.2.7:40001
 *          \--- holder 192.0.2.9:40001, which has lost row 1, and also has an entry for RFC 9900
 *
 * A pack is immutable. A holder has a document either in its pack or as an entry, never both.
 */
#ifndef P2PDI_INDEX_PACK_H
#define P2PDI_INDEX_PACK_H

#include "rfc_table.h"

struct pack {
    struct rfc_edition **rows; /* by ascending RFC number */
    size_t count, cap;
    bool has_digest;
    struct sha256 digest;       /* computed locally from the received table */
    struct rfc_holder *holders; /* the list of holders that use the pack */
    struct pack *prev, *next;
};

struct pack_set {
    struct rfc_table *table;
    struct pack *list;       /* packs that have at least one holder */
    size_t stored_row_count; /* rows stored in all packs */
    size_t live_row_count;   /* rows in use, counted once per holder */
};

/* Appends a row to a pack that has no holder yet. Sort the rows before attaching a holder. */
enum di_err pack_append(struct pack_set *all, struct pack *p, const struct rfc_entry *row);
/* Frees a pack that has no holder. */
void pack_free(struct pack_set *all, struct pack *p);
/* Returns the pack with this digest, or NULL. */
struct pack *pack_find(const struct pack_set *all, const struct sha256 *digest);
/* Returns the position of the first row with this number or a higher one; p->count if none. */
size_t pack_lower_bound(const struct pack *p, uint32_t rfc);

/* Attaches the pack to the holder, replacing its previous pack. */
void pack_attach_holder(struct pack_set *all, struct pack *p, struct rfc_holder *h);
/* Detaches the holder from its pack. This may free the pack and the holder. */
void pack_detach_holder(struct pack_set *all, struct rfc_holder *h);
/* Does the holder still have the row at this position of its pack? */
bool pack_holder_has_row(const struct rfc_holder *h, size_t position);
/* Returns the holder's edition of the RFC from its pack, or NULL. h may be NULL. */
const struct rfc_edition *pack_find_edition(const struct rfc_holder *h, uint32_t rfc);
/* Removes an RFC for this holder only. The RFC must be in its pack. May fail with DI_NOMEM. */
enum di_err pack_remove_row(struct pack_set *all, struct rfc_holder *h, uint32_t rfc);

#endif
