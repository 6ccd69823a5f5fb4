/*
 * Determines which machine a listed peer runs on. A loopback address in a row means the server's
 * machine, which behind a port forward such as `ssh -L` is not this machine. Any thread.
 */
#include "p2pdi/common/net/route.h"

#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/net/local.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/wire/rows.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

static bool no_server_runs_here; /* stays false on a system without /proc/net/unix */

/*
 * Looks for a server's `p2pdi top` socket in the system's list of Unix sockets. That list hides
 * paths longer than 107 bytes, so a server with such a long state path is missed.
 */
static void detect_local_server(void)
{
    FILE *sockets = fopen(text_file_system_path("/proc/net/unix", (char[PATH_MAX]){0}), "re");
    char line[256];
    bool is_found = false;

    if (sockets == NULL)
        return;
    while (!is_found && fgets(line, sizeof(line), sockets) != NULL)
        is_found = strstr(line, "/rs/" NET_LOCAL_TOP "\n") != NULL;
    (void)fclose(sockets);
    no_server_runs_here = !is_found;
}

static enum wire_peer_location locate_peer(const struct wire_peer_row *row,
                                           const struct addr *server)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    if (!addr_is_loopback(&row->addr) && !addr_same_host(&row->addr, server))
        return WIRE_PLACE_ELSEWHERE;
    if (!net_is_own_address(server))
        return WIRE_PLACE_AT_SERVER;
    /*
     * detect_local_server finds only p2pdi's own server, so another P2P-DI server would look like a port
     * forward. Most other servers never mark a peer as reachable. So suspect a forward only if the
     * server has reached the peer at a loopback address.
     */
    if (!addr_is_loopback(&row->addr) || row->reachable != WIRE_REACHABLE_YES)
        return WIRE_PLACE_HERE;
    (void)pthread_once(&once, detect_local_server);
    return no_server_runs_here ? WIRE_PLACE_FORWARDED : WIRE_PLACE_HERE;
}

void net_route_locate_peer(struct wire_peer_row *row, const struct addr *server)
{
    row->location = locate_peer(row, server);
    if (row->location == WIRE_PLACE_AT_SERVER && addr_is_loopback(&row->addr))
        memcpy(row->addr.ip, server->ip, sizeof(server->ip));
}
