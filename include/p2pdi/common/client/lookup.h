/*
 * Asks a peer which of some documents it holds, without its index, which may be long (PROTOCOL.md
 * "GET RFC"). Every release of p2pdi can answer that. A peer of the original experiment would send
 * each whole document.
 */
#ifndef P2PDI_CLIENT_LOOKUP_H
#define P2PDI_CLIENT_LOOKUP_H

#include "p2pdi/common/client/client.h"
#include "p2pdi/common/wire/rows.h"

/* For more documents than this, it is quicker to get the peer's index. */
#define LOOKUP_MAX 256

struct lookup {
    const uint32_t *rfcs;
    size_t count;
    size_t head_bytes; /* how many leading bytes of each document to get: 1 to LOOKUP_HEAD_MAX */
    /* Called for each document that the peer holds. The row has no title. */
    void (*found)(void *arg, struct wire_index_row *row, struct slice head);
    void *arg;
};
#define LOOKUP_HEAD_MAX 4096

/*
 * The first answers have to be here by deadline_us; a slow line gets more time for the others
 * (struct pace). *answers: how many there were. DI_OK: the peer has said of each document whether it
 * holds it. After that the connection can be used again.
 */
enum di_err client_look_up(struct client *c, const struct lookup *l, int64_t deadline_us,
                           size_t *answers) DI_MUST_CHECK;

#endif
