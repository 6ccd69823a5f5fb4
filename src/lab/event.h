/* A line of a child's `--json` output, parsed. Pure but for jansson's allocations. */
#ifndef P2PDI_LAB_EVENT_H
#define P2PDI_LAB_EVENT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/stats/experiment.h"

enum lab_event_kind {
    LAB_EV_OTHER, /* one that the lab has no use for */
    LAB_EV_LISTENING,
    LAB_EV_REGISTERED,
    LAB_EV_PEERS,
    LAB_EV_INDEX,
    LAB_EV_START,
    LAB_EV_DONE,
    LAB_EV_FAILED,
    LAB_EV_COMPLETE,
    LAB_EV_ERROR,
    LAB_EV_CHECKED, /* not a line: its files are what the source holds */
    LAB_EV_END,     /* not a line: the child has ended as it should */
    LAB_EVENT_KINDS
};

/* Another peer, as one peer knows it. */
struct lab_neighbour {
    uint32_t id; /* at the RS; 0: none */
    struct addr addr;
    bool is_tunnelled;
};

struct lab_event {
    enum lab_event_kind kind;
    int64_t t_us;     /* since the child's start */
    struct addr addr; /* listening: its own; start, done, failed: the (first) holder */
    uint64_t count;   /* peers: others active; index: RFCs known; otherwise 1 */
    struct lab_neighbour peers[EXPERIMENT_PEERS_MAX];
    struct addr unanswered[EXPERIMENT_PEERS_MAX]; /* index: the silent peers; then port 0 */
    uint32_t id;                                  /* registered */
    bool tunnel;                                  /* registered, done; older peers tell none */
    uint32_t rfc;
    uint64_t bytes, wire_bytes;
    int64_t us, own_us;
    struct sha256 sha256;
    char text[300]; /* failed, error: for people, cleaned */
};

/* DI_PROTOCOL: not an event, or one that lacks what the manual promises. */
enum di_err lab_event_parse(const char *line, struct lab_event *ev) DI_MUST_CHECK;

#endif
