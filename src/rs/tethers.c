/*
 * The connections by which peers notice that the RS has ended (PROTOCOL.md "KEEP-ALIVE"): at most
 * one for each record. Under the registry's lock.
 */
#include "internal.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/net/tether.h"

#include <stdlib.h>

#define TIDY_US (60 * CLOCK_US_PER_S)

struct tether {
    struct sha256 cookie;
    uint32_t run;
    struct addr at, before; /* where that process is listed, and where it was before */
    int fd;
    UT_hash_handle hh;
};

void tethers_free(struct tethers *t)
{
    struct tether *e = t->by_cookie;
    HASH_CLEAR(hh, t->by_cookie);
    while (e != NULL) {
        struct tether *next = e->hh.next;
        net_tether_cut(e->fd);
        free(e);
        e = next;
    }
}

void tethers_count(const struct tethers *t, struct stats_counters *stats)
{
    STATS_SET(stats, tethers_held, HASH_COUNT(t->by_cookie));
    STATS_SET(stats, tethers_possible, (int64_t)net_tethers_max());
}

static void drop(struct tethers *t, struct tether *e)
{
    /* The analyzer does not see that uthash takes e out, and warns of its next use. */
    // NOLINTNEXTLINE(clang-analyzer-unix.Malloc)
    HASH_DELETE(hh, t->by_cookie, e);
    net_tether_cut(e->fd);
    free(e);
}

/* Is there room for another one? Drops those whose peers have gone without a word. */
static bool has_room(struct tethers *t)
{
    size_t max = net_tethers_max(), count = HASH_COUNT(t->by_cookie);
    struct tether *e = NULL, *next = NULL;
    int64_t now_us = clock_mono_us();
    if (count < max || now_us < t->tidy_us)
        return count < max;
    t->tidy_us = now_us + TIDY_US;
    HASH_ITER (hh, t->by_cookie, e, next) {
        if (net_tether_holds(e->fd))
            continue;
        drop(t, e);
        count--;
    }
    return count < max;
}

static struct tether *find(struct tethers *t, const struct sha256 *cookie)
{
    struct tether *e = NULL;
    HASH_FIND(hh, t->by_cookie, cookie, sizeof(*cookie), e);
    return e;
}

static struct tether *add(struct tethers *t, const struct sha256 *cookie)
{
    struct tether *e = has_room(t) ? calloc(1, sizeof(*e)) : NULL;
    if (e == NULL)
        return NULL;
    e->cookie = *cookie;
    // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): as in drop()
    HASH_ADD(hh, t->by_cookie, cookie, sizeof(e->cookie), e);
    if (hash_was_added(e))
        return e;
    free(e);
    return NULL;
}

static void move(struct tether *e, uint32_t run, const struct addr *at)
{
    if (e->run != run)
        e->before = (struct addr){0};
    else if (!addr_equal(&e->at, at))
        e->before = e->at;
    e->run = run;
    e->at = *at;
}

void tethers_move(struct tethers *t, const struct sha256 *cookie, uint32_t run,
                  const struct addr *at)
{
    struct tether *e = find(t, cookie);
    if (e != NULL && e->run == run)
        move(e, run, at);
}

bool tethers_tie(struct tethers *t, const struct sha256 *cookie, uint32_t run,
                 const struct addr *at, struct net_conn *c)
{
    struct tether *e = find(t, cookie);
    if (e != NULL)
        net_tether_cut(e->fd);
    else
        e = add(t, cookie);
    if (e == NULL)
        return false;
    e->fd = net_tether_new(c);
    move(e, run, at);
    if (e->fd >= 0)
        return true;
    HASH_DELETE(hh, t->by_cookie, e);
    free(e);
    return false;
}

bool tethers_has(struct tethers *t, const struct sha256 *cookie)
{
    return find(t, cookie) != NULL;
}

void tethers_cut(struct tethers *t, const struct sha256 *cookie)
{
    struct tether *e = find(t, cookie);
    if (e != NULL)
        drop(t, e);
}

void tethers_cut_at(struct tethers *t, const struct addr *at)
{
    struct tether *e = NULL, *next = NULL;
    HASH_ITER (hh, t->by_cookie, e, next)
        if (addr_equal(&e->at, at))
            drop(t, e);
}

/*
 * A process that moves keeps its number, and does not come back while it is elsewhere. If a machine was
 * copied with its memory, both processes have the same number: then the one whose record the other has
 * taken comes back. But one process may use IPv4 and IPv6 by turns.
 */
static bool is_other(const struct tether *e, uint32_t run, const struct addr *at)
{
    if (e->run != run)
        return !addr_equal(&e->at, at);
    return addr_equal(&e->before, at) && addr_is_ipv4(&e->at) == addr_is_ipv4(at);
}

int tethers_find_other(struct tethers *t, const struct sha256 *cookie, uint32_t run,
                       const struct addr *at)
{
    const struct tether *e = find(t, cookie);
    return e != NULL && is_other(e, run, at) && net_tether_holds(e->fd) ? e->fd : -1;
}
