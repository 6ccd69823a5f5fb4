/*
 * Finds out which documents a request means, and which peers offer them. It ignores each offer that
 * the signed list does not allow (companion/trust.h). Any thread.
 */
#ifndef P2PDI_CATALOG_SELECT_H
#define P2PDI_CATALOG_SELECT_H

#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/peer/sched/sched.h"
#include "p2pdi/rfc/cite/rfc_set.h"

struct catalog;

/* A peer holds this edition of a document. */
struct holding {
    uint32_t rfc;
    struct addr holder;
    uint64_t size_bytes;
    struct sha256 sha256;
    uint32_t holder_id; /* the holder's peer id at the server; 0: not known */
    bool is_fresh;      /* the holder has got the document since this peer last asked that holder */
};
struct holding holding_of(const struct rfc_entry *e);

struct get_snapshot;

/* Who has begun a get. That decides how long it waits for a holder that is gone. */
enum get_origin {
    GET_REPAIR,  /* `verify --repair`, which does not wait for a lost holder */
    GET_SCRIPT,  /* a script or `p2pdi get`, which gives a lost holder time to restart */
    GET_SCREEN,  /* a dashboard's key or command; waits for a holder without a limit */
    GET_RESUMED, /* the saved queue of the last run; waits without a limit */
    GET_UNDO,    /* an undo of the last cancel; waits without a limit */
};

struct get_request {
    /*
     * A range means those of its documents that the catalog knows. A single number is wanted even
     * if no known peer offers it.
     */
    const struct rfc_range *ranges;
    size_t count;
    bool all; /* all documents that the catalog knows and this peer lacks ("all", "missing") */
    bool has_from;
    struct addr from; /* with has_from: the only peer to download from */
    bool serial;
    enum get_origin origin;
    /*
     * Decides whether the get has succeeded; PEER_EV_COMPLETE reports that as `ok`. A get that
     * returns DI_OK calls this once, just before that event. With NULL, the get is a success unless
     * a download has failed or was cancelled.
     */
    bool (*judge)(void *arg, const struct get_request *get, const struct get_snapshot *end);
    /*
     * A get calls this before it waits for anything. A screen's get has by then queued the downloads
     * whose holders are known. May be NULL.
     */
    void (*on_planned)(void *arg);
    void *arg;
};

/* A growing array of RFC numbers. A zeroed struct is an empty array. */
struct numbers {
    uint32_t *n;
    size_t count, cap;
    enum di_err err;
};
void numbers_fini(struct numbers *s);
/* Adds a number. s->err says whether there was memory for all. */
void numbers_add(struct numbers *s, uint32_t n);
/* Compares two uint32_t, for qsort and bsearch. */
int numbers_compare(const void *a, const void *b);
/* Removes the numbers in `those`, which are ascending. */
void numbers_remove(struct numbers *s, const struct numbers *those);
bool numbers_have(const struct numbers *sorted, uint32_t n);
/* Puts the numbers in ascending order, each once. Returns s->err. */
enum di_err numbers_sort(struct numbers *s);
/* Copies s to `out`, which must be empty, in ascending order and without repeats. DI_NOMEM. */
enum di_err numbers_sorted(const struct numbers *s, struct numbers *out) DI_MUST_CHECK;
/* Joins ascending numbers into ranges. Writes the first max, and returns how many there are. */
size_t numbers_ranges(const struct numbers *sorted, struct rfc_range *out, size_t max);
/*
 * Adds the documents from first to last that other peers offer and the library lacks. Unless `from`
 * is NULL, only the offers of the peer at that address count.
 */
enum di_err select_known(struct catalog *c, uint32_t first, uint32_t last, const struct addr *from,
                         struct numbers *out);
/* Is the RFC in the library, or does another peer offer it? */
bool select_can_have(struct catalog *c, uint32_t rfc);
/* Does the request name that document? */
bool select_includes(const struct get_request *what, uint32_t rfc);
/* Adds the documents that the request names and this peer holds. */
void select_held(struct catalog *c, const struct get_request *what, struct numbers *out);
/*
 * Is the set of requested RFCs fixed, so that further offers cannot enlarge it? That holds for
 * single numbers, and for ranges whose numbers are all here or offered. With `from`, only that
 * peer's offers count.
 */
bool select_is_final(struct catalog *c, const struct get_request *what);
/*
 * Adds the lacking documents that the request means, in the request's order. With known_only it
 * leaves out the single numbers that no known peer offers.
 */
enum di_err select_wanted(struct catalog *c, const struct get_request *what, bool known_only,
                          struct numbers *out) DI_MUST_CHECK;
/*
 * Adds the requested documents that are not here, and that peers offer only in editions that the
 * signed list does not allow.
 */
void select_untrusted(struct catalog *c, const struct get_request *what, struct numbers *out);
/* Adds the requested documents that the signed list names and that are not here, ascending. */
void select_listed(struct catalog *c, const struct get_request *what, struct numbers *out);
/*
 * Points *batch, which is zeroed at first, at the next few numbers of `all`. Returns false after the
 * last. The offers of a whole library by hundreds of holders would not fit in memory at once.
 */
bool numbers_next_batch(const struct numbers *all, struct numbers *batch);
/* Makes a heap array of all offers of the documents in `of`, which are ascending. DI_NOMEM. */
enum di_err select_offers(struct catalog *c, const struct numbers *of, struct holding **out,
                          size_t *count) DI_MUST_CHECK;

/*
 * May a get do without a silent peer if the server's summary of that peer's library (its Holds
 * value) has nothing new? Not under --trust, since nobody has signed that summary.
 */
bool select_believes_holds(void);
/*
 * Copies the title to store with a download: the one that peers list for that edition. The result is
 * empty if they list only "RFC N", and under --trust, since nobody has signed a peer's title.
 */
void select_title(struct catalog *c, uint32_t rfc, const struct sha256 *edition,
                  char out[RFC_TITLE_SIZE]);
/* Does this peer go by a signed list, but also take the RFCs that the list lacks? */
bool select_takes_unlisted(void);

#endif
