/*
 * Determines which documents a request selects, and which peers offer them. Ignores offers that the
 * signed list does not allow (companion/trust.h). Any thread.
 */
#ifndef P2PDI_CATALOG_SELECT_H
#define P2PDI_CATALOG_SELECT_H

#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/peer/sched/sched.h"
#include "p2pdi/rfc/cite/rfc_set.h"

struct catalog;

/* One edition of a document that a peer holds. */
struct holding {
    uint32_t rfc;
    struct addr holder;
    uint64_t size_bytes;
    struct sha256 sha256;
    uint32_t holder_id;     /* the holder's peer id at the server, or 0 if unknown */
    bool is_newly_acquired; /* the holder acquired the document since we last queried it */
};
struct holding holding_from_entry(const struct rfc_entry *e);
/* Is this another peer's offer that the signed list does not allow? */
bool select_is_refused(const struct rfc_entry *e);

struct get_snapshot;

/* The origin of a job, which determines how long it waits for a holder that has disappeared. */
enum get_origin {
    GET_REPAIR,    /* `verify --repair`, which does not wait for a lost holder */
    GET_SCRIPT,    /* a script or `p2pdi get`, which gives a lost holder time to restart */
    GET_DASHBOARD, /* a dashboard key or command; waits for a holder indefinitely */
    GET_RESUMED,   /* the saved queue of the last run; waits indefinitely */
    GET_UNDO,      /* an undo of the last cancellation; waits indefinitely */
};

struct get_request {
    /*
     * A range selects only the documents that the catalog knows. A single number is wanted even if
     * no known peer offers it.
     */
    const struct rfc_range *ranges;
    size_t range_count;
    bool wants_all; /* all known documents that are not in the library ("all", "missing") */
    bool has_from;
    struct addr from; /* the only peer to download from, if has_from is set */
    bool is_serial;
    /* What the user typed. Only a single number among these may replace an unreadable file. */
    const struct rfc_range *typed_ranges;
    size_t typed_count;
    enum get_origin origin;
    /*
     * Decides whether the job succeeded, which PEER_EV_COMPLETE reports as `ok`. Called once, just
     * before that event, if the job returns DI_OK. If NULL, the job succeeds unless a download
     * failed or was cancelled.
     */
    bool (*is_successful)(void *arg, const struct get_request *get, const struct get_snapshot *end);
    /*
     * Called before the job first blocks. By then, a dashboard's job has queued the downloads whose
     * holders are known. May be NULL.
     */
    void (*on_planned)(void *arg);
    void *arg;
};

/* A growing array of RFC numbers. A zeroed struct is an empty array. */
struct rfc_numbers {
    uint32_t *items;
    size_t count, cap;
    enum di_err err;
};
void numbers_fini(struct rfc_numbers *s);
/* Appends a number. Sets s->err if out of memory. */
void numbers_add(struct rfc_numbers *s, uint32_t n);
/* Compares two uint32_t, for qsort and bsearch. */
int numbers_compare(const void *a, const void *b);
/* Removes the numbers in `excluded`, which must be sorted. */
void numbers_remove(struct rfc_numbers *s, const struct rfc_numbers *excluded);
bool numbers_contains(const struct rfc_numbers *sorted, uint32_t n);
/* Sorts the numbers, and removes duplicates. Returns s->err. */
enum di_err numbers_sort(struct rfc_numbers *s);
/*
 * Copies s to `out`, then sorts it and removes duplicates. `out` must be empty. Fails with
 * DI_NOMEM.
 */
enum di_err numbers_copy_sorted(const struct rfc_numbers *s, struct rfc_numbers *out);
/* Merges sorted numbers into ranges. Writes up to `max` ranges, and returns the total count. */
size_t numbers_ranges(const struct rfc_numbers *sorted, struct rfc_range *out, size_t max);
/*
 * Adds the documents from first to last that other peers offer and that are not in the library. If
 * `from` is not NULL, only that peer's offers count.
 */
enum di_err select_offered_missing(struct catalog *c, uint32_t first, uint32_t last,
                                   const struct addr *from, struct rfc_numbers *out);
/* Adds all documents that other peers offer. */
enum di_err select_offered(struct catalog *c, struct rfc_numbers *out);
/* Is the RFC in the library, or does another peer offer it? */
bool select_is_available(struct catalog *c, uint32_t rfc);
/* Does the request include this document? */
bool select_request_includes(const struct get_request *request, uint32_t rfc);
/* Does the request have this RFC as a single number? */
bool select_request_names(const struct get_request *request, uint32_t rfc);
/* Adds the requested documents that are already in the library. */
void select_held(struct catalog *c, const struct get_request *request, struct rfc_numbers *out);
/*
 * Is the set of requested RFCs fixed, so that further offers cannot enlarge it? This is true of
 * single numbers, and of ranges whose numbers are all held or offered. With `from`, only that
 * peer's offers count.
 */
bool select_is_rfc_set_final(struct catalog *c, const struct get_request *request);
/*
 * Adds the missing documents that the request selects, in request order. With known_only, skips the
 * single numbers that no known peer offers.
 */
enum di_err select_wanted(struct catalog *c, const struct get_request *request, bool known_only,
                          struct rfc_numbers *out);
/*
 * Adds the requested, missing documents that peers offer only in editions that the signed list does
 * not allow.
 */
void select_untrusted(struct catalog *c, const struct get_request *request,
                      struct rfc_numbers *out);
/* Adds the requested, missing documents that are in the signed list, in ascending order. */
void select_missing_in_signed_list(struct catalog *c, const struct get_request *request,
                                   struct rfc_numbers *out);
/*
 * Advances *batch, which must start zeroed, to the next slice of `all`. Returns false at the end.
 * Batches are needed because the offers of hundreds of holders for a whole library would not fit in
 * memory.
 */
bool numbers_next_batch(const struct rfc_numbers *all, struct rfc_numbers *batch);
/* Allocates an array of all offers for `rfcs`, which must be sorted. Fails with DI_NOMEM. */
enum di_err select_offers(struct catalog *c, const struct rfc_numbers *rfcs, struct holding **out,
                          size_t *count);

/*
 * May a job skip a silent peer if the server's summary of its library (the Holds value) shows
 * nothing new? Not under --trust, because the summary is unsigned.
 */
bool select_may_skip_by_summary(void);
/*
 * Copies the title that peers list for this edition, to be stored with a download. The result is
 * empty if they list only "RFC N", and under --trust, because titles are unsigned.
 */
void select_copy_title(struct catalog *c, uint32_t rfc, const struct sha256 *edition,
                       char out[RFC_TITLE_SIZE]);
/* Does this peer follow a signed list, but also accept unlisted RFCs? */
bool select_accepts_unlisted(void);

#endif
