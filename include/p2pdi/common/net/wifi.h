/* Determines which addresses this machine reaches over Wi-Fi, without a router. Any thread. */
#ifndef P2PDI_NET_WIFI_H
#define P2PDI_NET_WIFI_H

#include "p2pdi/common/base/addr.h"

#define NET_WIFI_SUBNETS_MAX 8

struct net_subnet {
    struct addr own_addr; /* this machine's address in the subnet */
    struct addr mask;
};

struct net_wifi {
    struct net_subnet subnets[NET_WIFI_SUBNETS_MAX];
    size_t count;
};

/*
 * Reads the subnets of the wireless interfaces. Omits a subnet that is routed through another
 * interface, as on a docked laptop. Finds none if the system does not report them, as in a virtual
 * machine.
 */
struct net_wifi net_wifi_read(void);
/* Returns the subnet in which the address lies, or NULL. */
const struct net_subnet *net_wifi_find_subnet(const struct net_wifi *wifi, const struct addr *a);
/* Is this the address of another machine in one of the subnets? */
bool net_wifi_is_neighbour(const struct net_wifi *wifi, const struct addr *a);

#endif
