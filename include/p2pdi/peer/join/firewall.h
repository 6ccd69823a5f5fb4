/* This system's firewall: does it keep other machines from a port, and which command opens it. */
#ifndef P2PDI_JOIN_FIREWALL_H
#define P2PDI_JOIN_FIREWALL_H

#include "p2pdi/peer/join/rules.h"

/* As a user types it. */
struct firewall_command {
    char text[200];
};
/* Opens the port by the tool that is installed here. Any thread. */
struct firewall_command firewall_command(uint16_t port);
/*
 * Reads the firewall's rules by its own tools. *opens is the command that lets other machines connect
 * to that port. Any thread; waits for other programs.
 */
enum firewall_state firewall_look(uint16_t port, struct firewall_command *opens);
/* What keeps others from a port if the RS cannot connect to it. */
const char *firewall_suspect(enum firewall_state state);

#endif
