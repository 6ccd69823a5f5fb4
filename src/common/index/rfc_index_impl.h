/* Internals shared by rfc_index.c, which manages the entries, and rfc_index_packs.c. Pure. */
#ifndef P2PDI_INDEX_RFC_INDEX_IMPL_H
#define P2PDI_INDEX_RFC_INDEX_IMPL_H

#include "expiry.h"
#include "pack.h"
#include "rfc_table.h"

/* Entries of one scope. Withdrawn ones are kept for deltas. */
struct scope_entries {
    size_t live_count;
    struct table_entry *withdrawn_list; /* oldest first */
    size_t withdrawn_count;
};

struct rfc_index {
    struct rfc_table table;
    struct scope_entries own_entries, learned_entries;
    size_t second_hand_count; /* live entries reported by a peer other than their holder */
    size_t withheld_count;    /* live own entries that are withheld */
    size_t entries_max;
    struct change_log changes_all, changes_own;
    struct expiry_wheel expiry;
    struct pack_set packs;
    int64_t next_pack_expiry_s; /* no holder's pack expires before this second */
};

/*
 * Withdraws all entries of the holder, but not its pack. This may free the holder if nothing else
 * references it.
 */
void rfc_index_drop_entries(struct rfc_index *ix, struct rfc_holder *h);

#endif
