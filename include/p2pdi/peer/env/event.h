/* Defines the events that a peer reports to the program that runs it. */
#ifndef P2PDI_ENV_EVENT_H
#define P2PDI_ENV_EVENT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/sched/sched.h"
#include "p2pdi/rfc/metadata/verdict.h"

#include <stddef.h>
#include <stdint.h>

/*
 * The kinds of events (man page, "EVENTS"). Each comment names the fields of struct peer_event that
 * the kind sets.
 */
enum peer_event_kind {
    /* The peer listens at `addr`. */
    PEER_EV_LISTENING,
    /*
     * The library has `documents` offered RFCs and `files` other files. `what` is its directory, or
     * "" if the user has not named it.
     */
    PEER_EV_LIBRARY,
    /* The peer has registered with a server. Sets peer_id, ttl_s, reachable and uses_tunnel. */
    PEER_EV_REGISTERED,
    /* The peer has ended its registration. */
    PEER_EV_LEFT,
    /* `rows` lists all `count` other active peers that are known. */
    PEER_EV_PEERS,
    /*
     * The index has `documents` RFCs in `entries` rows. After a query to all peers, responded_count
     * peers have responded, and `attempts` lists the `count` others.
     */
    PEER_EV_INDEX,
    /*
     * A list from `addr` is arriving slowly: received_bytes of `bytes` so far. Emitted every few
     * seconds while the transfer lasts.
     */
    PEER_EV_RECEIVING,
    /*
     * The download of `rfc` from holder `addr` starts. `bytes` and `sha256` are as announced by the
     * holder, and received_bytes are already stored.
     */
    PEER_EV_START,
    /*
     * `rfc` has arrived from holder `addr`, and has been renamed and synced. Sets bytes, wire_bytes
     * and sha256. elapsed_us runs from the first request, to any holder, to the last byte.
     */
    PEER_EV_DONE,
    /*
     * The download of `rfc` has failed, and `attempts` lists the `count` holders that were tried.
     * `why` explains why this machine cannot store the document, or is NULL. `err` is the disk
     * error, or DI_OK.
     */
    PEER_EV_FAILED,
    /* peer_cancel_downloads has cancelled `rfc`, as one of `count` documents. */
    PEER_EV_DROPPED,
    /*
     * A majority vote of the holders was the only basis for choosing among the `count` editions of
     * `rfc` in `candidates`. The first candidate is the winner.
     */
    PEER_EV_VOTED,
    /*
     * Our copy of `rfc`, the first of the `count` editions in `candidates`, has lost to another
     * edition. Sets flaw. `why` is the reason that the copy could not be replaced, or NULL if that
     * was not attempted.
     */
    PEER_EV_DIFFERS,
    /*
     * A copy from holder `addr` has replaced our file of `rfc`, which had `flaw`. `what` is the
     * path of the old file's backup, or NULL.
     */
    PEER_EV_REPLACED,
    /* A signed list of digests has been adopted. Sets serial and files; sha256 is the signer. */
    PEER_EV_LIST,
    /*
     * A job has ended. Sets files, bytes, elapsed_us, voted_count, differing_count, replaced_count,
     * dead_peer_count, has_stale_peer_list, is_peer_stopping, is_another_job_due and ok. `what` is
     * the library's directory. A dashboard's summary also sets failed_count and cancelled_count.
     */
    PEER_EV_COMPLETE,
    /*
     * An error: `what` has failed because of `why`, and `hint` is advice for the user. If key_hint
     * is not NULL, a dashboard shows it instead; it refers to a key rather than a command.
     */
    PEER_EV_ERROR
};

/* One event. Its pointers are valid only during the callback. Times are monotonic microseconds. */
struct peer_event {
    enum peer_event_kind kind;
    int64_t at_us;
    struct addr addr;
    uint32_t rfc;
    uint64_t bytes, wire_bytes, received_bytes;
    uint64_t serial;
    int64_t elapsed_us;
    /*
     * PEER_EV_DONE: transfer time without pauses and waits behind other RFCs. PEER_EV_COMPLETE: the
     * time until the last RFC was saved; 0 if unknown.
     */
    int64_t transfer_us;
    size_t responded_count;
    struct sha256 sha256;
    uint32_t peer_id, ttl_s;
    enum wire_reachable reachable;
    /*
     * For PEER_EV_REGISTERED: this peer uploads through the server's tunnels. For PEER_EV_DONE: the
     * document arrived through a tunnel.
     */
    bool uses_tunnel;
    const struct wire_peer_row *rows;
    const struct sched_attempt *attempts;
    const struct edition_candidate *candidates;
    size_t count;
    enum flaw flaw;
    enum di_err err;
    bool ok;
    size_t voted_count, differing_count, replaced_count, dead_peer_count, failed_count,
        cancelled_count;
    bool has_stale_peer_list, is_peer_stopping;
    bool is_another_job_due; /* another job is running, and will emit PEER_EV_COMPLETE */
    size_t documents, entries, files;
    const char *what, *why, *hint, *key_hint;
};

typedef void peer_event_fn(void *arg, const struct peer_event *ev);

#define RS_ERROR_SIZE 500
/* An ongoing failure of a registration server. */
struct rs_error {
    enum di_err err; /* DI_OK: no failure is known, and why and hint are empty */
    char why[RS_ERROR_SIZE], hint[RS_ERROR_SIZE]; /* messages for a dashboard */
    char name[RS_ERROR_SIZE]; /* the server's name as typed; empty if it has an address */
    bool is_any_usable;       /* at least one of the peer's servers has no known failure */
};

#endif
