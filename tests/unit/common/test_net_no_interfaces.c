/* Listing the network interfaces fails without a free descriptor, or in a sandbox without netlink. */
/* ld: -Wl,--wrap=if_nameindex */
#include "../../support/test.h"

#include "p2pdi/common/net/connect.h"

#include <errno.h>
#include <net/if.h>

struct if_nameindex *fail_to_list(void) __asm__("__wrap_if_nameindex");

struct if_nameindex *fail_to_list(void)
{
    errno = EMFILE;
    return NULL;
}

TEST(a_link_local_address_without_a_zone_gets_no_interface)
{
    const struct addr to = {.ip = {0xfe, 0x80, [15] = 1}, .port = 9};
    struct addr each[CONNECT_MAX];

    assert_int_equal(connect_expand_zones(&to, each), 0);
}
