/* A thread that is held up beyond its deadline still sees that its connection has been accepted. */
/* ld: -Wl,--wrap=connect */
#include "../../support/test.h"

#include "../canned.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/stream.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

int real_connect(int fd, const struct sockaddr *to, socklen_t len) __asm__("__real_connect");
int held_connect(int fd, const struct sockaddr *to, socklen_t len) __asm__("__wrap_connect");

/* Returns only when the other side has answered. */
int held_connect(int fd, const struct sockaddr *to, socklen_t len)
{
    (void)real_connect(fd, to, len);
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1), 1);
    errno = EINPROGRESS;
    return -1;
}

TEST(a_late_probe_finds_the_port_open)
{
    struct canned peer;

    canned_start(&peer);
    assert_int_equal(net_probe_port(&peer.addr, clock_mono_us(), NULL), DI_OK);
    canned_stop(&peer);
}
