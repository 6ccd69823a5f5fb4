/*
 * Relays bytes between the two sockets of a tunnel, at the registration server. Any thread; no call
 * blocks.
 */
#include "p2pdi/common/server/tunnel.h"

#include "server_impl.h"

#include "p2pdi/common/base/minmax.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>

#define TUNNELS_MAX 4096
#define COPY_BYTES 65536
/*
 * Socket buffer sizes for a tunnel; Linux doubles them. Without these limits, a stalled reader
 * would cost megabytes.
 */
#define RESPONSE_BUFFER (128 << 10)
#define REQUEST_BUFFER (16 << 10)
#define UNSENT_BYTES (32 << 10)

/*
 * A tunnel needs two descriptors. Tunnels get the quarter of the descriptor limit that a server
 * leaves to documents, since a registration server has no documents.
 */
size_t server_tunnels_max(void)
{
    struct rlimit limit = {0};

    (void)getrlimit(RLIMIT_NOFILE, &limit);
    return (size_t)DI_MIN(limit.rlim_cur / 8, (rlim_t)TUNNELS_MAX);
}

int server_tunnel_detach(struct server_conn *c, bool is_client)
{
    const int fd = server_conn_detach(c), large = RESPONSE_BUFFER, small = REQUEST_BUFFER;

    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, is_client ? &small : &large, sizeof(int));
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, is_client ? &large : &small, sizeof(int));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){UNSENT_BYTES}, sizeof(int));
    return fd;
}

bool server_tunnel_consume_ready_signal(int fd)
{
    struct net_link link = {.fd = fd};
    char byte = 0;

    return net_link_peek(&link, &byte, 1, &(size_t){0}) == NET_IO_DONE && byte == '\n' &&
           net_link_receive(&link, &byte, 1, &(size_t){0}) == NET_IO_DONE;
}

void server_tunnel_close(int fd)
{
    net_link_close(&(struct net_link){.fd = fd});
}

/* Peeks at `from`, and consumes only what `to` has accepted, so a tunnel needs no buffer. */
enum server_copy_status server_tunnel_copy(int from, int to, size_t max, size_t *moved)
{
    struct net_link in = {.fd = from}, out = {.fd = to};
    char bytes[COPY_BYTES];
    size_t got = 0, taken = 0;
    enum net_io result = net_link_peek(&in, bytes, DI_MIN(max, sizeof(bytes)), &got);
    struct iovec v = net_link_iovec(bytes, got);

    if (result == NET_IO_DONE)
        result = net_link_send(&out, &v, 1, false, &taken);
    if (taken > 0 && (net_link_receive(&in, bytes, taken, &got) != NET_IO_DONE || got != taken))
        result = NET_IO_BROKEN;
    *moved += taken;
    if (result == NET_IO_DONE)
        return SERVER_COPY_MORE;
    if (result == NET_IO_WANTS_READ)
        return SERVER_COPY_WANTS_READ;
    if (result == NET_IO_WANTS_WRITE)
        return SERVER_COPY_WANTS_WRITE;
    net_link_shutdown(&out);
    return SERVER_COPY_DONE;
}
