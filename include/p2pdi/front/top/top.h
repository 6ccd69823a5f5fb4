/* Shows a local daemon, or a remote peer or RS, for `p2pdi top` (cmd_top.c). Main thread. */
#ifndef P2PDI_TOP_TOP_H
#define P2PDI_TOP_TOP_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/top/daemons.h"

/*
 * Shows a local peer or RS until the user quits or the daemon exits. Shuts down daemon->fd. `state`
 * is the state directory, used for the metadata and errata in the reader; it may be NULL.
 */
enum cli_exit top_daemon_show(struct events *e, const struct daemon *daemon, const char *state);
/*
 * Shows a remote peer or RS, using its responses to ordinary requests. An empty host means this
 * machine.
 */
enum cli_exit top_remote_show(const struct options *o, struct events *e, struct slice host,
                              uint16_t port);

#endif
