/* Keeps idle connections for reuse. Any thread that holds the owner's lock. */
#include "p2pdi/common/client/idle_conns.h"

#include <string.h>

static struct client *take_at(struct idle_conns *s, size_t at)
{
    struct client *c = s->a[at].client;
    s->count--;
    memmove(&s->a[at], &s->a[at + 1], (s->count - at) * sizeof(s->a[0]));
    return c;
}

struct client *idle_conns_take(struct idle_conns *s, const struct addr *holder)
{
    for (size_t i = s->count; i-- > 0;)
        if (addr_equal(client_remote(s->a[i].client), holder))
            return take_at(s, i);
    return NULL;
}

struct client *idle_conns_take_tunnel(struct idle_conns *s)
{
    for (size_t i = 0; i < s->count; i++)
        if (client_is_tunnel(s->a[i].client))
            return take_at(s, i);
    return NULL;
}

struct client *idle_conns_put(struct idle_conns *s, struct client *c, int64_t now_us)
{
    if (c == NULL)
        return NULL;
    struct client *gone = s->count == IDLE_CONNS_MAX ? take_at(s, 0) : NULL;
    s->a[s->count].client = c;
    s->a[s->count++].until_us = now_us + IDLE_CONNS_IDLE_US;
    return gone;
}

struct client *idle_conns_expire(struct idle_conns *s, int64_t now_us)
{
    return s->count > 0 && s->a[0].until_us <= now_us ? take_at(s, 0) : NULL;
}

int64_t idle_conns_when(const struct idle_conns *s)
{
    return s->count > 0 ? s->a[0].until_us : INT64_MAX;
}
