/* Shows a local daemon, or a remote peer or RS, for `p2pdi top` (cmd_top.c). Main thread. */
#ifndef P2PDI_TOP_TOP_H
#define P2PDI_TOP_TOP_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/top/daemons.h"

/*
 * Shows a peer or RS of this machine until the user quits or it ends. Shuts down what->fd. state:
 * the state directory, for the facts and errata in the reader; may be NULL.
 */
enum cli_exit top_daemon_show(struct events *e, const struct daemon *what, const char *state)
    DI_MUST_CHECK;
/* Shows a remote peer or RS from its answers to ordinary requests. An empty host is this machine. */
enum cli_exit top_remote_show(const struct options *o, struct events *e, struct slice host,
                              uint16_t port) DI_MUST_CHECK;

#endif
