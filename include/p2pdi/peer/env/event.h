/* What a peer tells the program that runs it: its events. */
#ifndef P2PDI_ENV_EVENT_H
#define P2PDI_ENV_EVENT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/sched/sched.h"
#include "p2pdi/rfc/metadata/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What happened (man page, "EVENTS"), and which fields of struct peer_event say more. */
enum peer_event_kind {
    PEER_EV_LISTENING,  /* addr */
    PEER_EV_LIBRARY,    /* documents: offered ones; files: others; what: the directory */
    PEER_EV_REGISTERED, /* peer_id, ttl_s, reachable */
    PEER_EV_LEFT,
    PEER_EV_PEERS, /* rows, count: all other active peers that are known */
    PEER_EV_INDEX, /* documents, entries; after a question to all: answered, and tried, count for the others */
    PEER_EV_RECEIVING, /* addr, bytes, here: a list that comes slowly; every few seconds */
    PEER_EV_START,     /* rfc, addr = holder, bytes and sha256 as announced; here: kept bytes */
    PEER_EV_DONE,      /* rfc, addr = holder, bytes, wire_bytes, sha256, us from the first request,
                       * whichever holder got it, to the last byte; comes after rename and sync */
    PEER_EV_FAILED,    /* rfc; tried, count: which holders failed, and how; why: documents cannot be
                       * stored on this machine, NULL if they can */
    PEER_EV_DROPPED,   /* rfc: by peer_drop; count: of documents that were cancelled with it */
    PEER_EV_VOTED,     /* rfc; candidates, count: the first one is taken, and only by the vote */
    PEER_EV_DIFFERS,   /* rfc, flaw; candidates, count: the first one is the own copy, which loses;
                      * why: it could not be replaced, NULL if that was not tried */
    PEER_EV_REPLACED, /* rfc, addr = holder, flaw of the old file; what: where that is kept, or NULL */
    PEER_EV_LIST,     /* serial, files, sha256 = the signer: that signed list is in force */
    PEER_EV_COMPLETE, /* files, bytes, us, voted, differing, replaced, ok: once for each get */
    PEER_EV_ERROR     /* what, why, hint */
};

/* Pointers are valid during the call. Times are monotonic, in microseconds. */
struct peer_event {
    enum peer_event_kind kind;
    int64_t at_us;
    struct addr addr;
    uint32_t rfc;
    uint64_t bytes, wire_bytes, here;
    uint64_t serial;
    int64_t us;
    int64_t own_us; /* of PEER_EV_DONE: see struct peer_transfer */
    size_t answered;
    struct sha256 sha256;
    uint32_t peer_id, ttl_s;
    enum wire_reachable reachable;
    bool tunnel; /* REGISTERED: it gives through that server; DONE: it came through one */
    const struct wire_peer_row *rows;
    const struct sched_tried *tried;
    const struct candidate *candidates;
    size_t count;
    enum flaw flaw;
    bool ok;
    size_t voted, differing, replaced, dead;
    size_t documents, entries, files;
    const char *what, *why, *hint;
};

typedef void peer_event_fn(void *arg, const struct peer_event *ev);

#endif
