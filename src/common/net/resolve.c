/* Resolves host names, and orders their addresses for Happy Eyeballs. Blocks the caller. */
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/sockaddr.h"
#include "p2pdi/common/net/stream.h"

#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <strings.h>

static enum di_err map_gai_error(int rc)
{
    switch (rc) {
    case EAI_MEMORY:
        return DI_NOMEM;
    case EAI_AGAIN:
        return DI_UNREACHABLE; /* no name server responded */
    case EAI_SYSTEM:
        return di_err_from_errno(errno);
    default:
        return DI_NOT_FOUND;
    }
}

/*
 * Reorders the list so that IPv6 and IPv4 addresses alternate. This keeps a broken address family
 * from delaying the other one (RFC 8305, section 4).
 */
static void interleave_families(struct addr *list, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        size_t next = i;

        while (next < count && addr_is_ipv4(&list[next]) == addr_is_ipv4(&list[i - 1]))
            next++;
        if (next == count)
            return;

        struct addr a = list[next];

        for (; next > i; next--)
            list[next] = list[next - 1];
        list[i] = a;
    }
}

/* Copies the distinct addresses from getaddrinfo, and sets their port. Returns the count. */
static size_t collect_addresses(const struct addrinfo *found, uint16_t port,
                                struct addr out[CONNECT_MAX])
{
    size_t count = 0;

    for (const struct addrinfo *i = found; i != NULL && count < CONNECT_MAX; i = i->ai_next) {
        struct sockaddr_storage sa = {0};
        struct addr a;

        if (i->ai_addrlen > sizeof(sa))
            continue;
        memcpy(&sa, i->ai_addr, i->ai_addrlen);
        if (!sockaddr_to_addr(&sa, &a))
            continue;
        a.port = port;
        addr_set_zone(&a, sockaddr_zone(&sa));
        if (!addr_is_among(out, count, &a))
            out[count++] = a;
    }
    return count;
}

enum di_err net_resolve(const char *host, uint16_t port, struct addr *out, size_t max,
                        size_t *count)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    struct addr a = {.port = port}, all[CONNECT_MAX];

    *count = 0;
    if (max == 0)
        return DI_INVALID;
    if (addr_parse_host_zone(slice_of(host), &a)) {
        out[(*count)++] = a;
        return DI_OK;
    }

    int rc = getaddrinfo(host, NULL, &hints, &found);

    /* "localhost" means this machine even if it is not in /etc/hosts (RFC 6761, section 6.3). */
    if (rc != 0 && strcasecmp(host, "localhost") == 0) {
        out[(*count)++] = addr_ipv4(127, 0, 0, 1, port);
        return DI_OK;
    }
    if (rc != 0)
        return map_gai_error(rc);
    *count = collect_addresses(found, port, all);
    freeaddrinfo(found);
    interleave_families(all, *count);
    if (*count > max) {
        (void)net_prefer_reachable(all, *count,
                                   clock_mono_us() + (int64_t)(*count + 1) * NET_STAGGER_US);
        *count = max;
    }
    memcpy(out, all, *count * sizeof(all[0]));
    return *count > 0 ? DI_OK : DI_NOT_FOUND;
}
