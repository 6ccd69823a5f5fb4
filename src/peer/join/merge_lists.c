/*
 * Merges the rows of several servers, so that each peer has one. Servers give a peer different ids, and
 * may see it at different addresses. Any thread.
 */
#include "p2pdi/peer/join/registrar.h"

#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/route.h"

#include <stdlib.h>
#include <string.h>

/* Is added to an id that another peer has at an earlier server. */
#define IDS 1000000

struct placed_row {
    struct wire_peer_row row;
    struct addr place; /* the same for all addresses of this machine */
    size_t number;     /* in the order of the servers */
    bool has_address;  /* an earlier merge gave the address to this peer */
};

static int by_worth(const struct placed_row *x, const struct placed_row *y)
{
    if (x->row.dead != y->row.dead) /* it may have returned to one server only */
        return x->row.dead ? 1 : -1;
    if (x->row.reachable != y->row.reachable)
        return x->row.reachable == WIRE_REACHABLE_YES ? -1 : 1;
    if ((x->row.tunnel.tag != 0) != (y->row.tunnel.tag != 0))
        return x->row.tunnel.tag != 0 ? -1 : 1;
    if (x->has_address != y->has_address) /* the catalog has its index under that address */
        return x->has_address ? -1 : 1;
    if (x->row.is_firewalled != y->row.is_firewalled)
        return x->row.is_firewalled ? -1 : 1;
    return (x->number > y->number) - (x->number < y->number);
}

static int by_place(const void *a, const void *b)
{
    const struct placed_row *x = a, *y = b;
    const int order = addr_compare(&x->place, &y->place);
    return order != 0 ? order : by_worth(x, y);
}

static int by_tag(const void *a, const void *b)
{
    const struct placed_row *x = a, *y = b;
    if (x->row.tunnel.tag != y->row.tunnel.tag)
        return x->row.tunnel.tag > y->row.tunnel.tag ? 1 : -1;
    return by_worth(x, y);
}

/* Tunnels lead to a peer under each of its addresses, so it would count several times. */
static size_t merge_tags(struct placed_row *rows, size_t count)
{
    size_t kept = 0;
    qsort(rows, count, sizeof(*rows), by_tag);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || rows[i].row.tunnel.tag == 0 ||
            rows[i].row.tunnel.tag != rows[kept - 1].row.tunnel.tag)
            rows[kept++] = rows[i];
    return kept;
}

static int by_id(const void *a, const void *b)
{
    const struct placed_row *x = a, *y = b;
    if (x->row.peer != y->row.peer)
        return x->row.peer > y->row.peer ? 1 : -1;
    return (x->number > y->number) - (x->number < y->number);
}

/* A server on this machine may list a peer here by loopback, and another server by its address. */
static void place_rows(struct placed_row *rows, size_t count)
{
    const struct addr here = addr_ipv4(127, 0, 0, 1, 0);
    uint8_t ports[(UINT16_MAX + 1) / 8] = {0}; /* that loopback rows have */
    for (size_t i = 0; i < count; i++)
        if (addr_is_loopback(&rows[i].place))
            ports[rows[i].place.port / 8] |= (uint8_t)(1U << rows[i].place.port % 8);
    for (size_t i = 0; i < count; i++) {
        struct addr *at = &rows[i].place;
        if ((ports[at->port / 8] >> at->port % 8 & 1) != 0 && net_is_here(at))
            memcpy(at->ip, here.ip, sizeof(here.ip));
    }
}

/*
 * Do two rows with one address mean two peers? They may be behind one router, or beside two servers
 * that this machine reaches by port forwards. Only their tags tell them apart.
 */
static bool is_another_peer(const struct wire_peer_row *row, const struct wire_peer_row *first)
{
    return first->tunnel.tag != 0 && row->tunnel.tag != 0 && !row->dead &&
           (row->reachable != WIRE_REACHABLE_YES || row->place == WIRE_PLACE_FORWARDED);
}

size_t registrar_merge_rows(struct wire_peer_row *rows, size_t count)
{
    struct placed_row *all = calloc(count + 1, sizeof(*all));
    size_t kept = 0;
    if (all == NULL)
        return count;
    for (size_t i = 0; i < count; i++)
        all[i] = (struct placed_row){.row = rows[i], .place = rows[i].addr, .number = i};
    count = merge_tags(all, count);
    for (size_t i = 0; i < count; i++)
        all[i].has_address = all[i].row.tunnel.tag != 0 && net_route_is_chosen(&all[i].row);
    place_rows(all, count);
    qsort(all, count, sizeof(*all), by_place);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || !addr_equal(&all[i].place, &all[kept - 1].place) ||
            (is_another_peer(&all[i].row, &all[kept - 1].row) && net_route_alias(&all[i].row)))
            all[kept++] = all[i];
    qsort(all, kept, sizeof(*all), by_id);
    for (size_t i = 0; i < kept; i++) {
        bool is_taken = i > 0 && all[i].row.peer == all[i - 1].row.peer;
        rows[i] = all[i].row;
        net_route_choose(&rows[i]);
        if (is_taken) /* the next server's peers have other ids then */
            rows[i].peer = rows[i - 1].peer + IDS;
    }
    free(all);
    return kept;
}
