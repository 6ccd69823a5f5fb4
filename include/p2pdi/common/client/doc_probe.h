/*
 * Asks a peer which of the given documents it holds, without fetching its index, which may be long
 * (PROTOCOL.md "GET RFC"). Every release of p2pdi supports this. A peer of the original experiment
 * would send each document in full.
 */
#ifndef P2PDI_CLIENT_DOC_PROBE_H
#define P2PDI_CLIENT_DOC_PROBE_H

#include "p2pdi/common/client/client.h"
#include "p2pdi/common/wire/rows.h"

/* Above this many documents, fetching the peer's index is quicker than probing. */
#define DOC_PROBE_MAX 256

struct doc_probe {
    const uint32_t *rfcs;
    size_t count;
    size_t
        prefix_bytes; /* how many leading bytes of each document to get: 1 to DOC_PROBE_HEAD_MAX */
    /* Called for each document that the peer holds. The row has no title. */
    void (*on_found)(void *arg, struct wire_index_row *row, struct slice head);
    void *arg;
};
#define DOC_PROBE_HEAD_MAX 4096

/*
 * The first responses must arrive by deadline_us; a slow connection gets more time for the rest
 * (struct sliding_deadline). *responses: the number received. DI_OK: the peer reported for every
 * document whether it holds it, and the connection can be reused.
 */
enum di_err client_probe_documents(struct client *c, const struct doc_probe *probe,
                                   int64_t deadline_us, size_t *responses);

#endif
