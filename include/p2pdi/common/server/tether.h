/*
 * A tether is a TCP connection on which nothing is sent, but for the calls to pick up a tunnel.
 * It stays open so that each end notices when the other program ends. It costs a
 * descriptor and some kilobytes of the system's memory, but no thread, and nobody wakes up for it.
 */
#ifndef P2PDI_SERVER_TETHER_H
#define P2PDI_SERVER_TETHER_H

#include <stdbool.h>
#include <stddef.h>

struct net_conn;

/* How many tethers a program with a server can have, by its limit of descriptors. */
size_t net_tethers_max(void);
/*
 * Called by serve(). Keeps the connection as a tether once its answer is sent: the server closes its
 * own descriptor, and the returned one keeps the connection open. -1: there is none left.
 */
int net_tether_new(struct net_conn *c);
/* Is the client still there? Does not wait. */
bool net_tether_holds(int fd);
void net_tether_cut(int fd);

#endif
