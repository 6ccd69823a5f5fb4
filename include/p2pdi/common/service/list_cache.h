/*
 * Caches the lists that many clients ask for. Each is written once and then shared by all of them,
 * however slowly they read, until what it lists has changed.
 *
 * The server says in a struct list_source what there is to list. Clients that wait for changes
 * (long polls) get their answer from here, too: what changed since a version is written once for
 * all of them.
 */
#ifndef P2PDI_SERVICE_LIST_CACHE_H
#define P2PDI_SERVICE_LIST_CACHE_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/service/shared_body.h"

#define LIST_KINDS_MAX 6

struct list_key {
    unsigned kind;     /* the source's number for rows, JSON or a page; below LIST_KINDS_MAX */
    struct addr local; /* our own address, if the list contains it; else all zero */
    char since[PAGE_VERSION_SIZE]; /* list what changed after this version; empty: everything */
};

/* How long a list may be served. */
enum list_life {
    LIST_EXACT, /* until the next change */
    LIST_AGES,  /* until the next change, but at most a second: it has TTLs, which run down */
    LIST_LONG,  /* for a second, whatever changes */
    /*
     * The list takes seconds to write. One such list is written at a time. A caller that asks
     * meanwhile gets the previous list, or DI_BUSY. Served for ten times as long as writing took,
     * and at least for a second.
     */
    LIST_HUGE
};

/* Called by any thread that asks for a list. The cache holds no lock then. */
struct list_source {
    /* Tells the version of what is listed at this moment. */
    enum list_life (*read_version)(void *ctx, const struct list_key *key,
                                   char version[PAGE_VERSION_SIZE]);
    /*
     * Appends the list to text, and fills in version, count and index. An empty text is kept like
     * any other: with it a source says that a delta is not possible.
     */
    enum di_err (*write)(void *ctx, const struct list_key *key, struct buf *text,
                         struct shared_body_meta *about);
};

struct list_cache;

/*
 * Makes a cache. While clients still read held_max bytes of outdated lists of one kind, no new list
 * of that kind is written. source and ctx must outlive the cache.
 */
enum di_err list_cache_new(const struct list_source *source, void *ctx, uint64_t held_max,
                           struct list_cache **out) DI_MUST_CHECK;
/* Frees the cache, after callers have released all its pages. NULL is fine. */
void list_cache_free(struct list_cache *c);
/*
 * Returns a reference to the list. A list whose writing began after asked_us (clock_mono_us) always
 * counts as fresh, so that all long polls answered in one round share a list. Waits while another
 * thread writes a list of that kind, unless it is LIST_HUGE. DI_BUSY: none can be written at the
 * moment, and there is no older one. DI_NOMEM, or what the source's write returns.
 */
enum di_err list_cache_get(struct list_cache *c, const struct list_key *key, int64_t asked_us,
                           struct service_page **out) DI_MUST_CHECK;
/* Frees lists too old to be served. Not for sources with LIST_HUGE, which need old lists. */
void list_cache_forget_old(struct list_cache *c, int64_t now_us);

#endif
