/*
 * What the RFC index is made of, and how it is found and freed:
 *
 *     document 8609 --- entry (own)
 *         |        \--- entry --- holder 192.0.2.7:40001
 *         |        \--- entry --- holder 192.0.2.9:40001
 *      edition (size, SHA-256, title), shared by the entries that agree
 *
 * Lists through the entries: those of a document, of a holder, on the wheel; the withdrawn ones.
 * Documents, editions and holders live as long as an entry or a pack (pack.h) refers to them. Pure.
 */
#ifndef P2PDI_INDEX_RFC_TABLE_H
#define P2PDI_INDEX_RFC_TABLE_H

#include "p2pdi/common/index/rfc_index.h"

#include "expiry.h"
#include "hash_set.h"

struct rfc_edition {
    uint32_t refs;
    uint32_t rfc; /* the hash key runs from this field to sha256 */
    RFC_ATTRS;
    char *title;
};

struct rfc_holder {
    struct addr addr;
    uint32_t refs;         /* the holder's entries, including withdrawn ones, and its pack */
    uint32_t live;         /* entries that are not withdrawn */
    uint32_t first_hand;   /* live entries that the holder itself has told */
    uint32_t round;        /* counts the holder's full answers */
    struct entry *entries; /* the list of live entries */
    uint64_t renewals; /* counts renewals; each restores the full TTL of all first-hand entries */
    int64_t renewed_s; /* the time of the last renewal */
    struct pack *pack; /* further first-hand rows, which age from renewed_s; may be NULL */
    bool *lost;    /* for each row of the pack: the holder has lost it; NULL: it has lost none */
    size_t packed; /* rows of the pack that the holder has not lost */
    struct rfc_holder *pack_prev, *pack_next; /* links in the pack's list of holders */
};

struct rfc_document {
    uint32_t rfc;
    uint32_t live;         /* entries that are not withdrawn, and the holders' rows in packs */
    uint32_t packs;        /* how many packs have a row of this document */
    size_t order_at;       /* index in rfc_table.order */
    struct entry *entries; /* the entries of other holders */
    struct own_entry *own; /* this peer's entry, which may be withdrawn; NULL: none */
};

struct entry {
    struct entry_key {
        struct rfc_document *document;
        struct rfc_holder *holder; /* NULL: this peer holds the document */
    } of;
    struct rfc_edition *edition;
    struct change all;
    /* Fires early if the holder has renewed since; it is then set again. */
    struct expiry_node expiry;
    uint64_t renewals;         /* holder->renewals at the time when the entry was learned */
    struct entry *prev, *next; /* links in the holder's list, or in the list of withdrawn entries */
    struct entry *doc_prev, *doc_next; /* links in the document's list */
    uint32_t round; /* holder->round of the last full answer that named this entry */
    bool first_hand;
    bool withdrawn;
};

struct own_entry {
    struct entry entry; /* must be the first member, since pointers to it are cast */
    struct change own;
};

struct rfc_table {
    struct hash_set documents, editions, holders, entries;
    /* The documents by number, with new ones unsorted at the end; NULL where one was removed. */
    struct rfc_document **order;
    size_t order_count, order_cap;
    bool is_ordered;
    size_t live_documents; /* documents whose `live` is not 0 */
};

void rfc_table_init(struct rfc_table *t);
/* Frees everything, entries included. No pack may be left. */
void rfc_table_fini(struct rfc_table *t);

/* Finds a holder's entry for a document. NULL: the holder never had that document. */
struct entry *rfc_table_entry(const struct rfc_table *t, struct rfc_document *d,
                              struct rfc_holder *h);

/*
 * Finds or makes the row's entry, with document, holder (NULL for an own one) and edition. A new
 * entry starts as withdrawn, and is only in the table's lists. *is_changed: the edition or title
 * has changed. DI_NOMEM: nothing is changed.
 */
enum di_err rfc_table_put(struct rfc_table *t, const struct rfc_entry *row, struct entry **out,
                          bool *is_changed) DI_MUST_CHECK;
/* Frees an entry that is only in the table's lists, with parts that no other entry refers to. */
void rfc_table_remove(struct rfc_table *t, struct entry *e);
/* Finds or makes the row's edition, and keeps it and its document for a pack. DI_NOMEM. */
enum di_err rfc_table_hold_edition(struct rfc_table *t, const struct rfc_entry *row,
                                   struct rfc_edition **out) DI_MUST_CHECK;
void rfc_table_release_edition(struct rfc_table *t, struct rfc_edition *ed);
/* Finds or makes a holder, and keeps it until it is released. NULL: no memory. */
struct rfc_holder *rfc_table_hold_holder(struct rfc_table *t, const struct addr *addr);
void rfc_table_release_holder(struct rfc_table *t, struct rfc_holder *h);
/* These count that somebody has got or lost the document. */
void rfc_table_count(struct rfc_table *t, struct rfc_document *d);
void rfc_table_uncount(struct rfc_table *t, struct rfc_document *d);
/* Sorts t->order by number, and closes its holes. */
void rfc_table_sort(struct rfc_table *t);

#endif
