/* Finds the wireless interfaces, and compares addresses with their subnets. Any thread. */
#include "p2pdi/common/net/wifi.h"

#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/sockaddr.h"
#include "p2pdi/common/system/host.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>

static bool is_ip(const struct sockaddr *sa)
{
    return sa != NULL && (sa->sa_family == AF_INET || sa->sa_family == AF_INET6);
}

static bool to_addr(const struct sockaddr *sa, struct addr *out)
{
    struct sockaddr_storage storage = {0};

    memcpy(&storage, sa,
           sa->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6));
    /* An address with a zone is link-local, and every interface has that same subnet. */
    return sockaddr_zone(&storage) == 0 && sockaddr_to_addr(&storage, out);
}

/* Would this machine use another of its addresses to reach a host in the subnet? */
static bool is_routed_elsewhere(const struct net_subnet *subnet)
{
    struct addr other = subnet->own_addr, source;

    /*
     * Derive another address in the subnet by inverting the host bits of our own. The result is
     * never the broadcast address.
     */
    for (size_t i = addr_is_ipv4(&other) ? 12 : 0; i < sizeof(other.ip); i++)
        other.ip[i] ^= (uint8_t)~subnet->mask.ip[i];
    return net_source_address(&other, &source) && !addr_same_host(&source, &subnet->own_addr);
}

static bool read_wireless_subnet(const struct ifaddrs *i, struct net_subnet *out)
{
    char root[PATH_MAX];

    if ((i->ifa_flags & IFF_UP) == 0 || !is_ip(i->ifa_addr) || !is_ip(i->ifa_netmask))
        return false;
    return host_is_wireless(text_file_system_path("", root), i->ifa_name) &&
           to_addr(i->ifa_addr, &out->own_addr) && to_addr(i->ifa_netmask, &out->mask);
}

struct net_wifi net_wifi_read(void)
{
    struct net_wifi wifi = {.count = 0};
    struct ifaddrs *all = NULL;

    if (getifaddrs(&all) != 0)
        return wifi;
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        struct net_subnet subnet;

        if (wifi.count < NET_WIFI_SUBNETS_MAX && read_wireless_subnet(i, &subnet) &&
            !is_routed_elsewhere(&subnet))
            wifi.subnets[wifi.count++] = subnet;
    }
    freeifaddrs(all);
    return wifi;
}

static bool is_in_subnet(const struct net_subnet *subnet, const struct addr *a)
{
    for (size_t i = 0; i < sizeof(a->ip); i++)
        if (((a->ip[i] ^ subnet->own_addr.ip[i]) & subnet->mask.ip[i]) != 0)
            return false;
    return addr_is_ipv4(a) == addr_is_ipv4(&subnet->own_addr);
}

const struct net_subnet *net_wifi_find_subnet(const struct net_wifi *wifi, const struct addr *a)
{
    for (size_t i = 0; i < wifi->count; i++)
        if (is_in_subnet(&wifi->subnets[i], a))
            return &wifi->subnets[i];
    return NULL;
}

bool net_wifi_is_neighbour(const struct net_wifi *wifi, const struct addr *a)
{
    const struct net_subnet *subnet = net_wifi_find_subnet(wifi, a);

    return subnet != NULL && !addr_same_host(a, &subnet->own_addr);
}
