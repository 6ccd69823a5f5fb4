/* The process-wide table of the cookie tags that servers list at each address. Any thread. */
#include "identity_table.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/wire/rows.h"

#include <pthread.h>
#include <stdlib.h>

#define ADDRESSES_MAX 100000 /* when full, evicts the oldest address */
#define STRANGER_RECENT_US (60 * CLOCK_US_PER_S)

/* An entry outlives its row, since a download or a named peer may still use the address. */
struct identity {
    struct addr addr;
    struct identity_tags tags;          /* includes 0 if a server lists no tag */
    struct identity_tags previous_tags; /* those of the list before */
    uint64_t list_seq;                  /* the last list that included the address */
    int64_t stranger_seen_us;           /* when a check of these tags last failed; 0: none has */
    bool is_stranger_listed;            /* a server has listed these tags since a check failed */
    bool is_exempt;
    UT_hash_handle hh;
};

static struct {
    pthread_mutex_t lock; /* no other lock is taken while this one is held */
    struct identity *by_addr;
    uint64_t list_seq;
} table = {.lock = PTHREAD_MUTEX_INITIALIZER};

static struct identity *find_locked(const struct addr *addr)
{
    struct identity *e = NULL;

    HASH_FIND(hh, table.by_addr, addr, sizeof(*addr), e);
    return e;
}

/* Returns NULL if memory runs out. The address is then not checked. */
static struct identity *find_or_add_locked(const struct addr *addr)
{
    struct identity *e = find_locked(addr);

    if (e != NULL)
        return e;
    if (HASH_COUNT(table.by_addr) == ADDRESSES_MAX) {
        struct identity *oldest = table.by_addr;

        HASH_DELETE(hh, table.by_addr, oldest);
        free(oldest);
    }
    e = calloc(1, sizeof(*e));
    if (e == NULL)
        return NULL;
    e->addr = *addr;
    // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyser does not see that uthash unlinks
    HASH_ADD(hh, table.by_addr, addr, sizeof(*addr), e);
    if (hash_was_added(e))
        return e;
    free(e);
    return NULL;
}

static bool has_tag(const struct identity_tags *tags, uint32_t tag)
{
    for (size_t i = 0; i < tags->count; i++)
        if (tags->values[i] == tag)
            return true;
    return false;
}

static void add_tag_locked(struct identity *e, uint32_t tag)
{
    if (e->list_seq != table.list_seq) {
        e->list_seq = table.list_seq;
        e->previous_tags = e->tags;
        e->tags.count = 0;
    }
    if (!has_tag(&e->previous_tags, tag)) /* the stranger may be the peer with this new cookie */
        e->stranger_seen_us = 0;
    e->is_stranger_listed = e->stranger_seen_us != 0;
    if (e->tags.count < IDENTITY_TAGS_MAX && !has_tag(&e->tags, tag))
        e->tags.values[e->tags.count++] = tag;
}

void net_identity_expect(const struct wire_peer_row *rows, size_t count)
{
    if (net_keys_are_used()) /* a stranger fails the TLS handshake */
        return;
    (void)pthread_mutex_lock(&table.lock);
    table.list_seq++;
    for (size_t i = 0; i < count; i++) {
        struct identity *e = rows[i].is_dead ? NULL : find_or_add_locked(&rows[i].addr);

        if (e != NULL)
            add_tag_locked(e, rows[i].cookie_tag);
    }
    (void)pthread_mutex_unlock(&table.lock);
}

void net_identity_forget(void)
{
    (void)pthread_mutex_lock(&table.lock);
    for (struct identity *e = table.by_addr; e != NULL; e = e->hh.next)
        if (!e->is_stranger_listed)
            e->tags.count = 0;
    (void)pthread_mutex_unlock(&table.lock);
}

void net_identity_exempt(const struct addr *peer)
{
    (void)pthread_mutex_lock(&table.lock);
    struct identity *e = find_or_add_locked(peer);
    if (e != NULL)
        e->is_exempt = true;
    (void)pthread_mutex_unlock(&table.lock);
}

struct identity_tags identity_table_tags(const struct addr *peer)
{
    struct identity_tags tags = {0};

    (void)pthread_mutex_lock(&table.lock);
    const struct identity *e = find_locked(peer);
    if (e != NULL && !e->is_exempt && !has_tag(&e->tags, 0))
        tags = e->tags;
    (void)pthread_mutex_unlock(&table.lock);
    return tags;
}

void identity_table_record(const struct addr *peer, bool is_stranger)
{
    (void)pthread_mutex_lock(&table.lock);
    struct identity *e = find_locked(peer);
    if (e != NULL && is_stranger) {
        e->stranger_seen_us = clock_mono_us();
    } else if (e != NULL) {
        e->stranger_seen_us = 0;
        e->is_stranger_listed = false;
    }
    (void)pthread_mutex_unlock(&table.lock);
}

bool identity_table_has_stranger(const struct addr *peer)
{
    (void)pthread_mutex_lock(&table.lock);
    const struct identity *e = find_locked(peer);
    const int64_t seen_us = e != NULL ? e->stranger_seen_us : 0;
    (void)pthread_mutex_unlock(&table.lock);
    return seen_us != 0 && clock_mono_us() < seen_us + STRANGER_RECENT_US;
}
