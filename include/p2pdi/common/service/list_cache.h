/*
 * Caches the lists that many clients request. Each list is written once and shared by all clients,
 * however slowly they read, until its contents change.
 *
 * The server supplies the lists through a struct list_source. Long polls are also served from this
 * cache: the delta since a version is written once for all of them.
 */
#ifndef P2PDI_SERVICE_LIST_CACHE_H
#define P2PDI_SERVICE_LIST_CACHE_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/service/shared_body.h"

#define LIST_KINDS_MAX 6

struct list_key {
    unsigned kind;          /* source-defined (rows, JSON, web page); below LIST_KINDS_MAX */
    struct addr local_addr; /* our own address, if the list contains it; else all zero */
    char since_version
        [PAGE_VERSION_SIZE]; /* list the changes after this version; empty: everything */
};

/* How long a list may be served. */
enum list_lifetime {
    LIST_UNTIL_CHANGE,
    LIST_WITH_TTLS,  /* until the next change, but at most a second, since its TTLs count down */
    LIST_ONE_SECOND, /* for a second, regardless of changes */
    /*
     * For lists that take seconds to build. Only one is built at a time; meanwhile, other callers
     * get the previous list or DI_BUSY. It is served for ten times as long as it took to build, and
     * for at least a second.
     */
    LIST_HUGE
};

/* Callbacks that run on the requesting thread, without the cache's lock. */
struct list_source {
    /* Writes the current version of the listed data, and returns the list's lifetime. */
    enum list_lifetime (*read_version)(void *ctx, const struct list_key *key,
                                       char version[PAGE_VERSION_SIZE]);
    /*
     * Appends the list to text, and fills in version, row_count and index. An empty text is cached
     * like any other; a source uses it to indicate that no delta is possible.
     */
    enum di_err (*write)(void *ctx, const struct list_key *key, struct buf *text,
                         struct shared_body_meta *meta);
};

struct list_cache;

/*
 * Creates a cache. No new list of a kind is built while slow clients still hold `held_max` bytes of
 * stale lists of that kind. `source` and `ctx` must outlive the cache.
 */
enum di_err list_cache_new(const struct list_source *source, void *ctx, uint64_t held_max,
                           struct list_cache **out);
/* Frees the cache, after callers have released all its pages. Accepts NULL. */
void list_cache_free(struct list_cache *c);
/*
 * Returns a reference to the list. A list whose build started after requested_us (clock_mono_us)
 * always counts as fresh, so that all long polls completed in one round share a list. Blocks while
 * another thread builds a list of that kind, unless it is LIST_HUGE. Returns DI_BUSY if no list can
 * be built at the moment and none is cached. Other errors are DI_NOMEM and those of the source's
 * write callback.
 */
enum di_err list_cache_get(struct list_cache *c, const struct list_key *key, int64_t requested_us,
                           struct shared_body **out);
/* Frees lists too old to be served. Not for sources with LIST_HUGE, which need old lists. */
void list_cache_evict_stale(struct list_cache *c, int64_t now_us);

#endif
