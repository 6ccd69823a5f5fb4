/* Asks a server which RFCs each of its peers holds (PQUERY with "Holds: all"). Any thread. */
#ifndef P2PDI_CLIENT_HOLDS_QUERY_H
#define P2PDI_CLIENT_HOLDS_QUERY_H

#include "p2pdi/common/client/client.h"
#include "p2pdi/common/wire/rows.h"

struct wire_request holds_query_request(void);
/*
 * Calls visit for each peer in the server's reply, including dead ones. `holds` may be empty.
 * DI_PROTOCOL: the table is malformed.
 */
enum di_err holds_query_read(const struct reply *reply, const struct addr *server,
                             void (*visit)(void *arg, const struct wire_peer_row *row,
                                           struct slice holds),
                             void *arg);

#endif
