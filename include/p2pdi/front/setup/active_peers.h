/* Asks the registration servers for their peers, without joining. Main thread. */
#ifndef P2PDI_SETUP_ACTIVE_PEERS_H
#define P2PDI_SETUP_ACTIVE_PEERS_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/options/options.h"

/*
 * Merges the lists of those servers of --rs that answer first, within wait_us. After a failure p
 * says why. A signal ends the wait; afterwards signals_notify has no function.
 */
enum cli_exit active_peers(const struct options *o, struct events *e, int64_t wait_us,
                           struct peer_table *out, struct problem *p) DI_MUST_CHECK;

#endif
