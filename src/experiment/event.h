/* Parses a line of a child's `--json` output. Pure but for jansson's allocations. */
#ifndef P2PDI_EXPERIMENT_EVENT_H
#define P2PDI_EXPERIMENT_EVENT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/stats/experiment.h"

enum experiment_event_kind {
    EXPERIMENT_EV_OTHER, /* any event that the lab does not use */
    EXPERIMENT_EV_LISTENING,
    EXPERIMENT_EV_REGISTERED,
    EXPERIMENT_EV_PEERS,
    EXPERIMENT_EV_INDEX,
    EXPERIMENT_EV_START,
    EXPERIMENT_EV_DONE,
    EXPERIMENT_EV_FAILED,
    EXPERIMENT_EV_COMPLETE,
    EXPERIMENT_EV_ERROR,
    EXPERIMENT_EV_CHECKED, /* set by the lab, not parsed: the peer's files match the originals */
    EXPERIMENT_EV_END,     /* set by the lab, not parsed: the child has ended as it should */
    EXPERIMENT_EVENT_KINDS
};

/* Another peer, as one peer knows it. */
struct experiment_neighbour {
    uint32_t id; /* the peer's id at the registration server; 0: unused entry */
    struct addr addr;
    bool is_tunnelled;
};

struct experiment_event {
    enum experiment_event_kind kind;
    int64_t t_us; /* time since the child's start */
    /* In `listening` the child's own address; in `start`, `done` and `failed` the first holder's. */
    struct addr addr;
    uint64_t count; /* other active peers in `peers`, known RFCs in `index`; 1 in other events */
    struct experiment_neighbour peers[EXPERIMENT_PEERS_MAX];
    /* In the event `index`: the peers that did not answer. An entry with port 0 ends the list. */
    struct addr unanswered[EXPERIMENT_PEERS_MAX];
    uint32_t id; /* in the event `registered`: the id that the peer got */
    bool tunnel; /* the member "tunnel" of `registered` and `done`; older peers omit it */
    uint32_t rfc;
    uint64_t bytes, wire_bytes;
    int64_t us, own_us;
    struct sha256 sha256;
    char text[300]; /* in `failed` and `error`: the message for the user, after text_clean */
};

/* Returns DI_PROTOCOL if the line is no event, or lacks a member that the manual promises. */
enum di_err experiment_event_parse(const char *line, struct experiment_event *ev) DI_MUST_CHECK;

#endif
