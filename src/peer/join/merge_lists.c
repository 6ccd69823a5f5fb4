/*
 * Merges the lists of several servers by sorting them and removing duplicates, so that each peer
 * has one row. The servers give a peer different ids, and may see it at different addresses. Any
 * thread.
 */
#include "p2pdi/peer/join/registrar.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/route.h"

#include <stdlib.h>
#include <string.h>

/* Added to a peer's id if an earlier server has assigned the same id to another peer. */
#define ID_OFFSET 1000000

struct merge_row {
    struct wire_peer_row row;
    struct addr
        canonical_addr; /* the row's address, or 127.0.0.1 for a duplicate on this machine */
    size_t input_index; /* the row's position in the input, which is in the order of the servers */
    bool was_chosen_before; /* an earlier merge chose this peer for its shared address */
};

static int compare_by_index(const struct merge_row *x, const struct merge_row *y)
{
    if (x->input_index == y->input_index)
        return 0;
    return x->input_index < y->input_index ? -1 : 1;
}

/* Compares two duplicate rows. The row to keep sorts first. */
static int compare_by_preference(const struct merge_row *x, const struct merge_row *y)
{
    if (x->row.is_dead != y->row.is_dead) /* a peer listed as dead may be alive on another server */
        return x->row.is_dead ? 1 : -1;
    if (x->row.reachable != y->row.reachable)
        return x->row.reachable == WIRE_REACHABLE_YES ? -1 : 1;
    if ((x->row.tunnel.tag != 0) != (y->row.tunnel.tag != 0))
        return x->row.tunnel.tag != 0 ? -1 : 1;
    /* Keep the earlier choice, since the catalog stores that peer's index under this address. */
    if (x->was_chosen_before != y->was_chosen_before)
        return x->was_chosen_before ? -1 : 1;
    if (x->row.is_firewalled != y->row.is_firewalled)
        return x->row.is_firewalled ? -1 : 1;
    return compare_by_index(x, y);
}

static int compare_by_addr(const void *a, const void *b)
{
    const struct merge_row *x = a, *y = b;
    const int order = addr_compare(&x->canonical_addr, &y->canonical_addr);
    if (order != 0)
        return order;
    return compare_by_preference(x, y);
}

static int compare_by_tag(const void *a, const void *b)
{
    const struct merge_row *x = a, *y = b;
    if (x->row.tunnel.tag != y->row.tunnel.tag)
        return x->row.tunnel.tag > y->row.tunnel.tag ? 1 : -1;
    return compare_by_preference(x, y);
}

/* Merges a duplicate row. A peer is not a newcomer if any of its servers has listed it before. */
static void merge_duplicate(struct wire_peer_row *kept, const struct wire_peer_row *duplicate)
{
    kept->last_absent_at_us = DI_MIN(kept->last_absent_at_us, duplicate->last_absent_at_us);
}

/*
 * Keeps one row for each tunnel tag, and returns the new count. A tag identifies a peer, which
 * would otherwise count once for each of its addresses.
 */
static size_t dedupe_by_tunnel_tag(struct merge_row *rows, size_t count)
{
    size_t kept = 0;
    qsort(rows, count, sizeof(*rows), compare_by_tag);
    for (size_t i = 0; i < count; i++) {
        const uint64_t tag = rows[i].row.tunnel.tag;
        const bool is_duplicate = kept > 0 && tag != 0 && tag == rows[kept - 1].row.tunnel.tag;
        if (is_duplicate)
            merge_duplicate(&rows[kept - 1].row, &rows[i].row);
        else
            rows[kept++] = rows[i];
    }
    return kept;
}

static int compare_by_id(const void *a, const void *b)
{
    const struct merge_row *x = a, *y = b;
    if (x->row.peer_id != y->row.peer_id)
        return x->row.peer_id > y->row.peer_id ? 1 : -1;
    return compare_by_index(x, y);
}

/*
 * Gives all rows of a peer on this machine the same canonical_addr. A local server may list that
 * peer by loopback, and a remote server by the machine's network address.
 */
static void canonicalise_addrs(struct merge_row *rows, size_t count)
{
    const struct addr loopback = addr_ipv4(127, 0, 0, 1, 0);
    /* Bit set of the ports in rows with a loopback address. */
    uint8_t ports[(UINT16_MAX + 1) / 8] = {0};
    for (size_t i = 0; i < count; i++)
        if (addr_is_loopback(&rows[i].canonical_addr))
            ports[rows[i].canonical_addr.port / 8] |=
                (uint8_t)(1U << rows[i].canonical_addr.port % 8);
    for (size_t i = 0; i < count; i++) {
        struct addr *at = &rows[i].canonical_addr;
        const bool has_loopback_row = (ports[at->port / 8] >> at->port % 8 & 1) != 0;
        if (has_loopback_row && net_is_own_address(at))
            memcpy(at->ip, loopback.ip, sizeof(loopback.ip));
    }
}

/*
 * Do two rows with the same address belong to different peers? The peers may be behind one NAT
 * router, or on the hosts of two servers that we reach through port forwards. Only their tunnel
 * tags distinguish them.
 */
static bool is_another_peer(const struct wire_peer_row *row, const struct wire_peer_row *first)
{
    if (first->tunnel.tag == 0 || row->tunnel.tag == 0 || row->is_dead)
        return false;
    return row->reachable != WIRE_REACHABLE_YES || row->location == WIRE_PLACE_FORWARDED;
}

size_t registrar_merge_rows(struct wire_peer_row *rows, size_t count)
{
    struct merge_row *all = calloc(count + 1, sizeof(*all));
    size_t kept = 0;
    if (all == NULL)
        return count;
    for (size_t i = 0; i < count; i++)
        all[i] =
            (struct merge_row){.row = rows[i], .canonical_addr = rows[i].addr, .input_index = i};
    count = dedupe_by_tunnel_tag(all, count);
    for (size_t i = 0; i < count; i++)
        all[i].was_chosen_before = all[i].row.tunnel.tag != 0 && net_route_is_chosen(&all[i].row);
    canonicalise_addrs(all, count);
    qsort(all, count, sizeof(*all), compare_by_addr);
    for (size_t i = 0; i < count; i++) {
        bool is_distinct =
            kept == 0 || !addr_equal(&all[i].canonical_addr, &all[kept - 1].canonical_addr);
        if (!is_distinct && is_another_peer(&all[i].row, &all[kept - 1].row))
            is_distinct = net_route_assign_alias_port(&all[i].row);
        if (is_distinct)
            all[kept++] = all[i];
        else
            merge_duplicate(&all[kept - 1].row, &all[i].row);
    }
    qsort(all, kept, sizeof(*all), compare_by_id);
    for (size_t i = 0; i < kept; i++) {
        bool is_taken = i > 0 && all[i].row.peer_id == all[i - 1].row.peer_id;
        rows[i] = all[i].row;
        net_route_choose_peer(&rows[i]);
        if (is_taken) /* two servers gave this id to different peers: make it unique */
            rows[i].peer_id = rows[i - 1].peer_id + ID_OFFSET;
    }
    free(all);
    return kept;
}
