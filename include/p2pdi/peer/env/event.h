/* Defines the events that a peer reports to the program that runs it. */
#ifndef P2PDI_ENV_EVENT_H
#define P2PDI_ENV_EVENT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/sched/sched.h"
#include "p2pdi/rfc/metadata/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * The kinds of events (man page, "EVENTS"). Each comment names the fields of struct peer_event that
 * the kind sets.
 */
enum peer_event_kind {
    /* The peer listens at `addr`. */
    PEER_EV_LISTENING,
    /* The library in directory `what` has `documents` offered RFCs and `files` other files. */
    PEER_EV_LIBRARY,
    /* The peer has registered with a server. Sets peer_id, ttl_s, reachable and tunnel. */
    PEER_EV_REGISTERED,
    /* The peer has ended its registration. */
    PEER_EV_LEFT,
    /* `rows` lists all `count` other active peers that are known. */
    PEER_EV_PEERS,
    /*
     * The index has `documents` RFCs in `entries` rows. After a query to all peers, `answered`
     * counts those that answered, and `tried` lists the `count` others.
     */
    PEER_EV_INDEX,
    /*
     * A list from `addr` is arriving slowly: `here` of its `bytes` have come. Repeats every few
     * seconds.
     */
    PEER_EV_RECEIVING,
    /*
     * The download of `rfc` from holder `addr` starts. `bytes` and `sha256` are as the holder has
     * announced them, and `here` bytes are stored already.
     */
    PEER_EV_START,
    /*
     * `rfc` has arrived from holder `addr`, and is renamed and synced. Sets bytes, wire_bytes and
     * sha256. `us` is the time from the first request, to whichever holder, to the last byte.
     */
    PEER_EV_DONE,
    /*
     * `rfc` was given up, and `tried` lists the `count` holders that failed. `why` says why this
     * machine cannot store the document, or is NULL. `err` is the disk's error, or else DI_OK.
     */
    PEER_EV_FAILED,
    /* peer_cancel_downloads has cancelled `rfc`, as one of `count` documents. */
    PEER_EV_DROPPED,
    /*
     * Only the holders' vote has decided among the `count` editions of `rfc` in `candidates`. The
     * first candidate has won.
     */
    PEER_EV_VOTED,
    /*
     * Our copy of `rfc`, the first of the `count` editions in `candidates`, has lost to another
     * edition. Sets flaw. `why` says why the copy could not be replaced; NULL if that was not
     * tried.
     */
    PEER_EV_DIFFERS,
    /*
     * A copy from holder `addr` has replaced our file of `rfc`, which had `flaw`. `what` says where
     * the old file is kept, or is NULL.
     */
    PEER_EV_REPLACED,
    /* A signed list of digests has come into force. Sets serial and files; sha256 is the signer. */
    PEER_EV_LIST,
    /*
     * A get has ended. Sets files, bytes, us, voted, differing, replaced, dead, has_old_list and ok. `what` is the
     * library's directory. A dashboard's summary also sets failed and cancelled.
     */
    PEER_EV_COMPLETE,
    /*
     * An error: `what` has failed because of `why`, and `hint` is advice for the user. A dashboard
     * shows `key_hint` instead, which names a key, unless that is NULL.
     */
    PEER_EV_ERROR
};

/* One event. Its pointers are valid only during the callback. Times are monotonic microseconds. */
struct peer_event {
    enum peer_event_kind kind;
    int64_t at_us;
    struct addr addr;
    uint32_t rfc;
    uint64_t bytes, wire_bytes, here;
    uint64_t serial;
    int64_t us;
    /*
     * PEER_EV_DONE: transfer time without pauses and waits behind other RFCs. PEER_EV_COMPLETE: the
     * time until the last RFC was saved; 0 if unknown.
     */
    int64_t own_us;
    size_t answered;
    struct sha256 sha256;
    uint32_t peer_id, ttl_s;
    enum wire_reachable reachable;
    /*
     * With PEER_EV_REGISTERED, this peer uploads through the server's tunnels. With PEER_EV_DONE,
     * the document came through a tunnel.
     */
    bool tunnel;
    const struct wire_peer_row *rows;
    const struct sched_tried *tried;
    const struct candidate *candidates;
    size_t count;
    enum flaw flaw;
    enum di_err err;
    bool ok;
    size_t voted, differing, replaced, dead, failed, cancelled;
    bool has_old_list;
    size_t documents, entries, files;
    const char *what, *why, *hint, *key_hint;
};

typedef void peer_event_fn(void *arg, const struct peer_event *ev);

#define RS_ERROR_SIZE 500
/* A failure of a registration server that still lasts. */
struct rs_error {
    enum di_err err; /* DI_OK: no failure is known, and why and hint are empty */
    char why[RS_ERROR_SIZE], hint[RS_ERROR_SIZE]; /* for a dashboard */
    char name[RS_ERROR_SIZE]; /* the server's name as typed; empty if it has an address */
};

#endif
