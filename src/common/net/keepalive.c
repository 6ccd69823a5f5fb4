/* Makes TCP send a keep-alive probe at once, and waits for its acknowledgement. Any thread. */
#include "p2pdi/common/net/keepalive.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/system/sockets.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stddef.h>
#include <sys/socket.h>

#define POLL_MS 10
#define IDLE_S 1 /* minimum idle time before TCP sends a probe */

/* Has no packet arrived for IDLE_S seconds? Also sets *is_open to whether fd is still connected. */
static bool is_silent(int fd, bool *is_open)
{
    const struct tcp_status status = system_tcp_status(fd);

    *is_open = status.is_open;
    return status.idle_ms >= IDLE_S * 1000;
}

bool net_is_alive(int fd, int64_t wait_us)
{
    const int idle_s = IDLE_S;
    const int64_t until_us = clock_mono_us() + wait_us;
    int usual_s = 0;
    socklen_t len = sizeof(usual_s);
    bool is_open = false;
    bool silent = is_silent(fd, &is_open);

    if (!is_open)
        return false;
    if (!silent)
        return true;
    if (getsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &usual_s, &len) != 0)
        return false;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
    while (is_open && silent && clock_mono_us() < until_us) {
        (void)poll(NULL, 0, POLL_MS);
        silent = is_silent(fd, &is_open);
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &usual_s, sizeof(usual_s));
    return is_open && !silent;
}
