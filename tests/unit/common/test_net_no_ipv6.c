/* On a kernel without IPv6, a server for all addresses listens on those of IPv4. */
/* ld: -Wl,--wrap=system_socket */
#include "../../support/line_service.h"
#include "../../support/test.h"

#include "p2pdi/common/system/sockets.h"

#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

static int ipv6_errno;

typeof(system_socket) real_socket __asm__("__real_system_socket");
typeof(system_socket) socket_without_ipv6 __asm__("__wrap_system_socket");

int socket_without_ipv6(int family, int type)
{
    if (family != AF_INET6)
        return real_socket(family, type);
    errno = ipv6_errno;
    return -1;
}

/* Binds a free port without listening, so that the kernel gives it to no other program. */
static int reserve_port(uint16_t *port)
{
    struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(sa);
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&sa, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&sa, &len), 0);
    *port = ntohs(sa.sin_port);
    return fd;
}

TEST(the_server_keeps_its_port)
{
    const int errors[] = {EAFNOSUPPORT, EPROTONOSUPPORT, EADDRNOTAVAIL};

    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        struct server_config cfg = line_config();
        struct addr to = addr_ipv4(127, 0, 0, 1, 0);
        const int reserved = reserve_port(&to.port);

        ipv6_errno = errors[i];
        cfg.listen_addr = (struct addr){.port = to.port};
        struct line_service *ls = line_service_start(&cfg);

        assert_int_equal(server_addr(ls->server)->port, to.port);
        assert_true(addr_is_any(server_addr(ls->server)));
        line_talk(&to, "echo here\n", "here\n", false);
        line_service_stop(ls);
        close(reserved);
    }
}
