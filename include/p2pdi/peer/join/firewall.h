/*
 * Builds the shell command that opens ports in this system's firewall. It does not check whether
 * the ports are closed, since only a connection from another machine can show that. Any thread.
 */
#ifndef P2PDI_JOIN_FIREWALL_H
#define P2PDI_JOIN_FIREWALL_H

#include <stddef.h>
#include <stdint.h>

struct firewall_port {
    uint16_t number;
    const char *protocol; /* "tcp" or "udp" */
};

/* A command line that the user can paste into a shell. */
struct firewall_command {
    char text[512];
};

/*
 * Returns a command that permanently opens up to three ports, using this machine's firewall tool.
 */
struct firewall_command firewall_command(const struct firewall_port *ports, size_t count);

#endif
