/*
 * Keeps a connection open after its last answer, as a tether that TCP keep-alive watches. Any
 * thread.
 */
#include "p2pdi/common/server/tether.h"

#include "server_impl.h"

#include "p2pdi/common/base/minmax.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>

#define MOST 100000
/* The most descriptors that a server is assumed to need for itself. */
#define SERVER_FDS ((rlim_t)24576)
/*
 * Seconds of silence before the kernel sends a TCP keep-alive probe. The probes also keep NAT
 * routers from forgetting the connection.
 */
#define ASK_S 60
#define ASK_AGAIN_S 10
#define ASK_TIMES 3

size_t server_tethers_max(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return 0;
    if (limit.rlim_cur <= 2 * SERVER_FDS)
        return (size_t)(limit.rlim_cur / 8);
    return (size_t)DI_MIN(limit.rlim_cur - SERVER_FDS, (rlim_t)MOST);
}

int server_tether_new(struct server_conn *c)
{
    const int on = 1, ask_s = ASK_S, again_s = ASK_AGAIN_S, times = ASK_TIMES;
    int fd = net_link_duplicate(&c->link);

    if (fd < 0)
        return -1;
    /* If a keep-alive option fails, it only takes longer to notice that the client has vanished. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &ask_s, sizeof(ask_s));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &again_s, sizeof(again_s));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &times, sizeof(times));
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    c->is_tether = true;
    server_conn_close_after(c);
    return fd;
}

bool server_tether_is_open(int fd)
{
    return net_link_is_quiet(&(struct net_link){.fd = fd});
}

void server_tether_cut(int fd)
{
    net_link_close(&(struct net_link){.fd = fd});
}
