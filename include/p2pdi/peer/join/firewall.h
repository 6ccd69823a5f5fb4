/*
 * How to open ports in this system's firewall. Only a connection from another machine can show
 * whether they are closed. Any thread.
 */
#ifndef P2PDI_JOIN_FIREWALL_H
#define P2PDI_JOIN_FIREWALL_H

#include <stddef.h>
#include <stdint.h>

struct firewall_port {
    uint16_t number;
    const char *protocol; /* "tcp" or "udp" */
};

/* One line for a shell. */
struct firewall_command {
    char text[512];
};

/* Opens up to three ports by the tool that is in use here, also for the next boot. */
struct firewall_command firewall_command(const struct firewall_port *ports, size_t count);

#endif
