/* Infers why a peer cannot be reached, from the error and from the server's row. Any thread. */
#include "p2pdi/common/net/unreached.h"

#include "p2pdi/common/net/route.h"
#include "p2pdi/common/wire/line.h"

#include <string.h>

static enum unreached_cause infer_cause(const struct wire_peer_row *row, enum di_err err)
{
    const bool is_silent = err == DI_TIMEOUT || err == DI_CANCELLED || err == DI_UNREACHABLE;
    const bool refuses = err == DI_REFUSED;
    const bool is_reached = row->reachable == WIRE_REACHABLE_YES;

    /* A caller may also time out while its connection is waiting for a free tunnel. */
    if (err == DI_NO_TUNNEL || (is_silent && row->tunnel.tag != 0 && net_tunnels_are_scarce()))
        return UNREACHED_TUNNEL_LIMIT;
    if (err == DI_STRANGER)
        return UNREACHED_STRANGER;
    if ((!is_silent && !refuses) || row->location == WIRE_PLACE_UNLISTED)
        return UNREACHED_UNKNOWN;
    if (row->is_dead)
        return UNREACHED_EXITED;
    if (row->is_firewalled)
        return UNREACHED_BEHIND_NAT;
    if (row->location == WIRE_PLACE_HERE)
        return refuses ? UNREACHED_EXITED : UNREACHED_UNKNOWN;
    /*
     * Behind a port forward the peer's address is loopback. A timeout there means that a program
     * hangs, not that the network blocks the connection.
     */
    if (row->location == WIRE_PLACE_FORWARDED)
        return refuses ? UNREACHED_AT_SERVER : UNREACHED_UNKNOWN;
    if (is_reached && refuses)
        return UNREACHED_EXITED;
    if (row->location == WIRE_PLACE_AT_SERVER)
        return UNREACHED_AT_SERVER;
    return is_reached ? UNREACHED_ISOLATED : UNREACHED_BEHIND_NAT;
}

struct unreached_diagnosis unreached_diagnose(const struct wire_peer_row *row, enum di_err err)
{
    const enum unreached_cause cause = infer_cause(row, err);
    const bool is_blocked = cause == UNREACHED_BEHIND_NAT || cause == UNREACHED_ISOLATED ||
                            cause == UNREACHED_AT_SERVER;
    /* A restarted server knows neither a peer's version nor its tunnel until that peer renews. */
    const bool is_p2pdi = row->version[0] != '\0' && strcmp(row->version, WIRE_LINE_VERSION) != 0;

    return (struct unreached_diagnosis){cause, is_blocked && row->tunnel.tag == 0 && is_p2pdi};
}
