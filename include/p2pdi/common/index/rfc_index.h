/*
 * The RFC index of a peer: which peer has which document, with number, title, address, TTL, size
 * and SHA-256. It has no clock, I/O or lock: the caller serialises, and visitors must not call
 * back. If holders disagree about a document's content, its editions (same number, other size or
 * SHA-256) are kept side by side. Facts and title are kept once for each edition: ours, else the
 * first ones heard.
 *
 * Entries age by whole seconds of monotonic time. Every function that takes now_us first drops
 * those that ran out.
 */
#ifndef P2PDI_INDEX_RFC_INDEX_H
#define P2PDI_INDEX_RFC_INDEX_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/rfc_facts.h"
#include "p2pdi/common/index/changes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RFC_TTL_S 7200
#define RFC_TITLE_SIZE 256
#define RFC_HOLDER_ENTRIES_MAX 100000 /* about ten times the number of published RFCs */

struct rfc_index;

/* One row, as a copy or as seen by visitors (then title is valid during the call only). */
struct rfc_entry {
    uint32_t rfc;   /* not 0 */
    uint32_t ttl_s; /* always 7200 for this peer's own documents */
    RFC_ATTRS;
    struct addr holder;
    bool own;          /* held by this peer: holder is not set, never ages */
    bool withdrawn;    /* only in deltas: the entry was removed, and ttl_s is 0 */
    const char *title; /* copied on the way in; clean UTF-8, shorter than RFC_TITLE_SIZE */
};

/*
 * Makes an empty index. entries_max limits the entries learned from other peers. At most half of
 * these may be second-hand: told by a peer other than the holder. Packed rows (see below) do not
 * count. They may have entries_max editions, and 16 times as many rows, not counting equal indexes.
 */
enum di_err rfc_index_new(uint64_t run, size_t entries_max, struct rfc_index **out) DI_MUST_CHECK;
void rfc_index_free(struct rfc_index *ix);

/* Adds or replaces a document that this peer holds. DI_INVALID (number 0), DI_NOMEM. */
enum di_err rfc_index_own_put(struct rfc_index *ix, const struct rfc_entry *row) DI_MUST_CHECK;
void rfc_index_own_drop(struct rfc_index *ix, uint32_t rfc);

/*
 * Merges one row from another peer. The row is first-hand if it is about that peer itself. It ages
 * from the given TTL (at most 7200). withdrawn or ttl_s 0 takes the entry out.
 *
 * A first-hand row replaces what was known of that document at that holder. A second-hand one does
 * so only with a longer TTL, and never while any first-hand entry of the holder is known: only the
 * holder can change or take back what it said. DI_OK also for ignored rows; DI_INVALID (number 0),
 * DI_NOMEM; DI_LIMIT: the index is full, or the holder has RFC_HOLDER_ENTRIES_MAX entries.
 */
enum di_err rfc_index_learn(struct rfc_index *ix, const struct rfc_entry *row, bool first_hand,
                            int64_t now_us) DI_MUST_CHECK;
/*
 * Call these before and after learning the rows of a holder's full answer (no delta). The end drops
 * the holder's entries that the answer did not name, so omit it if the answer broke off.
 */
void rfc_index_full_begin(struct rfc_index *ix, const struct addr *holder);
void rfc_index_full_end(struct rfc_index *ix, const struct addr *holder);
/*
 * The holder said that nothing changed, or only what its delta names: its first-hand entries start
 * at 7200 again. For a delta call it before or after the rows.
 */
void rfc_index_renew(struct rfc_index *ix, const struct addr *holder, int64_t now_us);
/* Drops all entries of a holder that has left or is avoided. */
void rfc_index_drop_holder(struct rfc_index *ix, const struct addr *holder);
/* Drops the entries that have expired. */
void rfc_index_expire(struct rfc_index *ix, int64_t now_us);

/* ---- packed rows: they take little memory, and holders with equal indexes share them ----------- */

/* A holder's whole index of its own texts, by strictly ascending number, and with full TTLs. */
struct rfc_whole {
    struct addr holder;
    struct sha256 digest; /* names these rows; the caller has computed it from them */
    /* Writes the next row; false at the end. Must not call the index. */
    bool (*next)(void *arg, struct rfc_entry *row);
    void *arg;
};
/*
 * Replaces all that is known of the holder. Reads no row if the index has that digest already.
 * DI_NOMEM, DI_LIMIT: nothing is changed.
 */
enum di_err rfc_index_put_whole(struct rfc_index *ix, const struct rfc_whole *whole, int64_t now_us)
    DI_MUST_CHECK;
/* Does some holder have the rows that rfc_index_put_whole got with this digest? */
bool rfc_index_has_digest(const struct rfc_index *ix, const struct sha256 *digest);
/* Works like rfc_index_put_whole for rows that are here. DI_NOT_FOUND: they are not. DI_NOMEM. */
enum di_err rfc_index_credit(struct rfc_index *ix, const struct addr *holder,
                             const struct sha256 *digest, int64_t now_us) DI_MUST_CHECK;
/*
 * Renews the holder's rows after a delta, and packs its entries if they take much room. So
 * holders that grow by deltas do not fill the index.
 */
void rfc_index_delta_end(struct rfc_index *ix, const struct addr *holder, int64_t now_us);
/*
 * Copies up to `max` of the holder's packed rows, beginning with the number `first`, without their
 * titles. Returns how many.
 */
size_t rfc_index_packed_rows(const struct rfc_index *ix, const struct addr *holder, uint32_t first,
                             struct rfc_entry *out, size_t max);

/* ---- queries --------------------------------------------------------------------------------- */

size_t rfc_index_documents(const struct rfc_index *ix); /* distinct numbers */
size_t rfc_index_entries(const struct rfc_index *ix);   /* counts own and learned entries */
size_t rfc_index_owned(const struct rfc_index *ix);
/* Does this peer hold the RFC as text?. */
bool rfc_index_has_own(const struct rfc_index *ix, uint32_t rfc);
/*
 * Does that holder have that edition (size, SHA-256) of that number? Ask this before acting on a
 * second-hand row, which may have been ignored because the holder itself says otherwise.
 */
bool rfc_index_knows(const struct rfc_index *ix, const struct rfc_entry *row);

/*
 * Which rows to list. RFC_SCOPE_ALL has own and learned texts. RFC_SCOPE_OWN has own documents,
 * also those held only as PDF, HTML or XML (format is not 0). These have ttl_s 0, so that other
 * peers do not try to download them. RFC_SCOPE_SCREEN has the rows of both; its version is that of
 * RFC_SCOPE_ALL.
 */
enum rfc_scope { RFC_SCOPE_ALL, RFC_SCOPE_OWN, RFC_SCOPE_SCREEN };
/*
 * Writes the current version of a scope. RFC_SCOPE_OWN and RFC_SCOPE_ALL do not accept each other's
 * versions.
 */
void rfc_index_version(const struct rfc_index *ix, enum rfc_scope scope,
                       char out[CHANGES_VERSION_SIZE]);
/* Visits all rows in ascending order of number, own before learned; until visit returns false. */
void rfc_index_walk(struct rfc_index *ix, enum rfc_scope scope, int64_t now_us,
                    bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);
/*
 * Visits rows that changed after version, withdrawn ones too, in the order of their last change.
 * false: unknown version. A renewal is no change.
 */
bool rfc_index_walk_since(struct rfc_index *ix, enum rfc_scope scope, struct slice version,
                          int64_t now_us, bool (*visit)(void *arg, const struct rfc_entry *e),
                          void *arg);
/* Visits the rows of one RFC, this peer's own row first. */
void rfc_index_find(struct rfc_index *ix, uint32_t rfc, int64_t now_us,
                    bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);

#endif
