/* Keeps idle connections for reuse. Any thread that holds the owner's lock. */
#include "p2pdi/common/client/idle_conns.h"

#include "p2pdi/common/net/connect.h"

#include <string.h>

static struct client *remove_at(struct idle_conns *s, size_t at)
{
    struct client *c = s->entries[at].client;
    s->count--;
    memmove(&s->entries[at], &s->entries[at + 1], (s->count - at) * sizeof(s->entries[0]));
    return c;
}

struct client *idle_conns_take(struct idle_conns *s, const struct addr *holder)
{
    for (size_t i = s->count; i-- > 0;)
        if (addr_equal(client_remote(s->entries[i].client), holder))
            return remove_at(s, i);
    return NULL;
}

struct client *idle_conns_take_tunnel(struct idle_conns *s)
{
    for (size_t i = 0; i < s->count; i++)
        if (client_is_tunnel(s->entries[i].client))
            return remove_at(s, i);
    return NULL;
}

struct client *idle_conns_put(struct idle_conns *s, struct client *c, int64_t now_us)
{
    if (c == NULL)
        return NULL;
    struct client *evicted = s->count >= connect_fd_share(IDLE_CONNS_MAX) ? remove_at(s, 0) : NULL;
    s->entries[s->count].client = c;
    s->entries[s->count++].expires_us = now_us + IDLE_CONNS_IDLE_US;
    return evicted;
}

struct client *idle_conns_take_expired(struct idle_conns *s, int64_t now_us)
{
    return s->count > 0 && s->entries[0].expires_us <= now_us ? remove_at(s, 0) : NULL;
}

int64_t idle_conns_next_expiry_us(const struct idle_conns *s)
{
    return s->count > 0 ? s->entries[0].expires_us : INT64_MAX;
}
