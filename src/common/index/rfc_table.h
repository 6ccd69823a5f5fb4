/*
 * What the RFC index is made of, and how it is found and freed:
 *
 *     document 8609 --- entry (own)
 *         |        \--- entry --- holder 192.0.2.7:40001
 *         |        \--- entry --- holder 192.0.2.9:40001
 *      edition (size, SHA-256, title), shared by the entries that agree
 *
 * Lists through the entries: those of a document, of a holder, on the wheel; the withdrawn ones.
 * Documents, editions and holders live as long as an entry refers to them. Pure.
 */
#ifndef P2PDI_INDEX_RFC_TABLE_H
#define P2PDI_INDEX_RFC_TABLE_H

#include "p2pdi/common/index/rfc_index.h"

#include "expiry.h"
#include "hash_set.h"

struct rfc_edition {
    uint32_t refs;
    uint32_t rfc; /* key: from here up to sha256 */
    RFC_FACTS;
    char *title;
};

struct rfc_holder {
    struct addr addr;
    uint32_t refs;         /* entries, withdrawn ones too */
    uint32_t live;         /* of them not withdrawn */
    uint32_t first_hand;   /* of the live ones */
    uint32_t round;        /* of whole answers */
    struct entry *entries; /* not withdrawn */
    uint64_t renewals;     /* each gives all first-hand entries the whole TTL */
    int64_t renewed_s;     /* when the last one was */
};

struct rfc_document {
    uint32_t rfc;
    uint32_t live;         /* entries that are not withdrawn */
    size_t order_at;       /* in the ascending order */
    struct entry *entries; /* learned ones */
    struct own_entry *own; /* NULL, or perhaps withdrawn */
};

struct entry {
    struct entry_key {
        struct rfc_document *document;
        struct rfc_holder *holder; /* NULL: own */
    } of;
    struct rfc_edition *edition;
    struct change all;
    struct expiry_node expiry;         /* too early, if the holder has had a renewal since */
    uint64_t renewals;                 /* of the holder, when the entry was learned */
    struct entry *prev, *next;         /* of the same holder; once withdrawn, among the withdrawn */
    struct entry *doc_prev, *doc_next; /* of the same document */
    uint32_t round;                    /* the last whole answer that named it */
    bool first_hand;
    bool withdrawn;
};

struct own_entry {
    struct entry entry; /* first */
    struct change own;
};

struct rfc_table {
    struct hash_set documents, editions, holders, entries;
    struct rfc_document **order; /* ascending, but for new ones at the end; NULL where one went */
    size_t order_count, order_cap;
    bool is_ordered;
};

void rfc_table_init(struct rfc_table *t);
/* Frees everything, entries included. */
void rfc_table_fini(struct rfc_table *t);

/* NULL: the holder never had that document. */
struct entry *rfc_table_entry(const struct rfc_table *t, struct rfc_document *d,
                              struct rfc_holder *h);

/*
 * Finds or makes the row's entry, with document, holder (NULL for an own one) and edition. A new
 * one is withdrawn, and only in the table's lists. DI_NOMEM: nothing is changed.
 */
enum di_err rfc_table_put(struct rfc_table *t, const struct rfc_entry *row, struct entry **out,
                          bool *is_other) DI_MUST_CHECK;
/* Frees an entry that is only in the table's lists, with parts that no other entry refers to. */
void rfc_table_remove(struct rfc_table *t, struct entry *e);
/* Makes order ascending, without holes. */
void rfc_table_sort(struct rfc_table *t);

#endif
