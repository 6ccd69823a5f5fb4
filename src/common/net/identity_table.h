/* The interface of the table of identities to the code that connects to peers. Any thread. */
#ifndef P2PDI_NET_IDENTITY_TABLE_H
#define P2PDI_NET_IDENTITY_TABLE_H

#include "p2pdi/common/net/identity.h"

#include <stdint.h>

#define IDENTITY_TAGS_MAX 8 /* a peer has at most this many servers */

/* The cookie tags of which a peer must own at least one. */
struct identity_tags {
    uint32_t values[IDENTITY_TAGS_MAX];
    size_t count; /* 0: any peer is accepted */
};

/* Returns the tags that a connection to `peer` must check. */
struct identity_tags identity_table_tags(const struct addr *peer);
/* Records the result of a check. */
void identity_table_record(const struct addr *peer, bool is_stranger);
/* Has a check within the last minute found a stranger at this address? */
bool identity_table_has_stranger(const struct addr *peer);

#endif
