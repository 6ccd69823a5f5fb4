/* What a peer tells its downloads about the neighbours on its Wi-Fi. */
/* ld: -Wl,--wrap=net_wifi_read -Wl,--wrap=downloads_set_neighbours -Wl,--wrap=net_monitor_watch */
#include "../../support/test.h"
#include "../peer_world.h"

#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/wifi.h"
#include "p2pdi/peer/download/download.h"

static struct net_wifi system_tells;
static _Atomic(struct downloads *) watched;
static _Atomic(enum sched_wifi) told_wifi;
static _Atomic(size_t) told_wireless;

struct net_wifi __wrap_net_wifi_read(void);
void __real_downloads_set_neighbours(struct downloads *d, const struct sched_neighbours *n);
void __wrap_downloads_set_neighbours(struct downloads *d, const struct sched_neighbours *n);
enum di_err __wrap_net_monitor_watch(net_changed_fn *changed, void *arg, struct net_monitor **out);

/* Each peer keeps what it was told at its start, whatever happens to the real network. */
enum di_err __wrap_net_monitor_watch(net_changed_fn *changed, void *arg, struct net_monitor **out)
{
    (void)changed;
    (void)arg;
    *out = NULL;
    return DI_OK;
}

struct net_wifi __wrap_net_wifi_read(void)
{
    return system_tells;
}

void __wrap_downloads_set_neighbours(struct downloads *d, const struct sched_neighbours *n)
{
    size_t wireless = 0;

    __real_downloads_set_neighbours(d, n);
    if (d != watched)
        return;
    for (size_t i = 0; i < n->count; i++)
        if (n->is_wireless[i])
            wireless++;
    told_wireless = wireless;
    told_wifi = n->wifi;
}

/* Starts a peer that believes to have the address 127.0.subnet.host/24 on Wi-Fi. */
static void start(struct node *n, uint8_t subnet, uint8_t host)
{
    system_tells = (struct net_wifi){
        .subnets = {{addr_ipv4(127, 0, subnet, host, 0), addr_ipv4(255, 255, 255, 0, 0)}},
        .count = 1};
    node_start(n, &world);
}

TEST_WITH(only_other_machines_in_the_wireless_subnet_share_the_air, world_setup, world_teardown)
{
    static const struct {
        uint8_t subnet, host; /* of the asker; the holders are at 127.0.0.1 */
        enum sched_wifi wifi;
        size_t wireless;
    } askers[] = {
        {0, 9, SCHED_WIFI_LIKELY, 1}, {1, 9, SCHED_WIFI_UNKNOWN, 0}, {0, 1, SCHED_WIFI_UNKNOWN, 0}};
    struct node holders[2], asker;

    for (uint8_t i = 0; i < 2; i++) {
        node_init(&holders[i], "holder");
        node_write(&holders[i], 1U + i, 1, 3000);
        start(&holders[i], i, 1); /* so only the first one answers over Wi-Fi */
        node_join(&holders[i]);
    }
    for (size_t i = 0; i < sizeof(askers) / sizeof(askers[0]); i++) {
        node_init(&asker, "asker");
        start(&asker, askers[i].subnet, askers[i].host);
        watched = peer_modules(asker.peer).downloads;
        node_join(&asker);
        (void)node_get_all(&asker);
        assert_int_equal(told_wifi, askers[i].wifi);
        assert_int_equal(told_wireless, askers[i].wireless);
        node_fini(&asker);
    }
    node_fini(&holders[0]);
    node_fini(&holders[1]);
}
