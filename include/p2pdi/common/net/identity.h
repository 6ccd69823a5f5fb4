/*
 * Records which peer the servers list at each address (PROTOCOL.md, "Identity"). A stream to such
 * an address then checks who responds there. The table is process-wide. Any thread.
 */
#ifndef P2PDI_NET_IDENTITY_H
#define P2PDI_NET_IDENTITY_H

#include "p2pdi/common/base/addr.h"

#include <stddef.h>

struct wire_peer_row;

/*
 * Replaces the expected cookie tags at the addresses of the live rows. Pass the rows of all servers
 * that respond, before duplicates are merged: a peer has another cookie at each server.
 */
void net_identity_expect(const struct wire_peer_row *rows, size_t count);
/*
 * Ends the checks, because no server responds, and so none can report that a peer has a new cookie.
 * A tag stays if a server has still listed it after a stranger responded at its address.
 */
void net_identity_forget(void);
/* Accepts any peer at this address, which the user has typed. */
void net_identity_exempt(const struct addr *peer);

#endif
