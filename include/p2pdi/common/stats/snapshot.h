/*
 * What the screens show: immutable snapshots, cheap to take at 100,000 rows. A writer changes its
 * board under a lock of its own. Running times (TTLs, timers) are stored as points on the monotonic
 * clock, so that they count down without a new snapshot.
 */
#ifndef P2PDI_STATS_SNAPSHOT_H
#define P2PDI_STATS_SNAPSHOT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/key.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/stats/counters.h"
#include "p2pdi/common/stats/experiment.h"
#include "p2pdi/common/stats/rows.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- rows ------------------------------------------------------------------------------------ */

enum snap_reachable {
    SNAP_REACHABLE_UNKNOWN,
    SNAP_REACHABLE_YES,
    SNAP_REACHABLE_NO,
    SNAP_REACHABLE_TUNNEL
};

/* RS: a record. */
struct snap_record {
    uint32_t peer;
    uint32_t registrations; /* in the last 30 days */
    struct addr addr;
    bool active;
    bool dead; /* active, but it has ended without leaving */
    bool allows_tunnels;
    enum snap_reachable reachable;
    int64_t expires_us;        /* monotonic; only while active */
    int64_t last_registered_s; /* wall clock */
    struct shared_text *name, *os;
};

/* RS: messages it counts and keeps the last of. X(NAME, word). */
#define SNAP_REQUEST_MAP(X)                                                                        \
    X(REGISTER, "REGISTER")                                                                        \
    X(KEEPALIVE, "KEEP-ALIVE")                                                                     \
    X(PQUERY, "PQUERY")                                                                            \
    X(LEAVE, "LEAVE")                                                                              \
    X(HTTP, "HTTP")                                                                                \
    X(OTHER, "other")
enum snap_request_kind {
#define X(name, word) SNAP_REQUEST_##name,
    SNAP_REQUEST_MAP(X)
#undef X
        SNAP_REQUEST_KINDS
};
const char *snap_request_word(enum snap_request_kind kind);

/* RS: one of the last requests. */
struct snap_request {
    int64_t at_s;  /* wall clock */
    uint32_t peer; /* 0: not known */
    struct addr addr;
    enum snap_request_kind kind;
    int status;
};

/* Peer: another peer. */
struct snap_peer {
    uint32_t peer;
    uint32_t documents; /* that it is known to hold */
    struct addr addr;
    struct shared_text *name; /* of its machine; NULL: unknown */
    bool asked;               /* for its index */
    bool failed;              /* to answer, the last time */
    bool is_isolated;         /* the server can connect to that peer, but this machine cannot */
    enum snap_reachable reachable;
    int64_t expires_us;  /* monotonic */
    uint64_t down_bps;   /* bytes a second that come from it now */
    uint64_t sent_bytes; /* on the connections that took documents to it */
    uint64_t up_bps;
    uint32_t rfc;   /* that comes from it; 0: none */
    bool is_silent; /* downloads wait for it */
};

/* "thinkpad 192.168.1.47:40007", or the address alone if no name is known. Leaves out port 0. */
#define SNAP_HOST_SIZE 160
void snap_format_host(const struct shared_text *name, const struct addr *a,
                      char out[SNAP_HOST_SIZE]);

enum snap_rfc_state { SNAP_RFC_KNOWN, SNAP_RFC_WANTED, SNAP_RFC_HELD };
#define SNAP_HOLDERS_MAX 6

/* Peer: a document of the index. */
struct snap_rfc {
    uint32_t rfc;
    enum snap_rfc_state state;
    uint64_t size_bytes;
    const char *format; /* "pdf": it is here, but not as text; NULL: there is a text */
    uint32_t holders;   /* others that hold it */
    uint32_t holder
        [SNAP_HOLDERS_MAX]; /* peer ids of the first of them, ascending, and of the chosen one */
    struct shared_text *title;
};

/* In the order in which a screen lists them. */
enum snap_transfer_state {
    SNAP_TRANSFER_ACTIVE,
    SNAP_TRANSFER_SAVING, /* all bytes came, and are being written to the disk */
    SNAP_TRANSFER_QUEUED,
    SNAP_TRANSFER_FAILED,
    SNAP_TRANSFER_DONE
};

/* What a download waits for, as in sched/queue.h. */
enum snap_wait {
    SNAP_WAIT_TURN,
    SNAP_WAIT_LINK,
    SNAP_WAIT_BUSY,
    SNAP_WAIT_SILENT,
    SNAP_WAIT_HOLDER,
    SNAP_WAIT_RETURN,
    SNAP_WAIT_LOCK,
    SNAP_WAIT_LIBRARY
};

/* Peer: a download: running, ended, or in the queue. */
struct snap_transfer {
    uint32_t rfc;
    uint32_t from; /* peer id, 0: not known */
    struct addr addr;
    enum snap_transfer_state state;
    struct shared_text *title;
    struct shared_text *name; /* of the machine that it comes from; NULL: unknown */
    uint64_t size_bytes, have_bytes, wire_bytes;
    int64_t start_us;         /* monotonic: of the first request, whichever peer got it */
    int64_t end_us;           /* only when done or failed */
    int64_t took_us;          /* its individual time so far, as in the log */
    uint64_t before_bytes;    /* of have_bytes: an earlier download has left them */
    struct shared_text *why;  /* failed */
    struct shared_text *word; /* the same in a word; NULL: none */
    bool cancelled;           /* it only failed because the user cancelled it */
    bool is_behind;           /* it is requested, and the holder answers another request first */
    enum snap_wait wait;
    int64_t silent_us; /* SNAP_WAIT_SILENT: since then; 0: unknown */
    uint32_t holders;  /* that a queued one may come from */
    uint32_t place;    /* orders the queue */
    uint64_t bps;      /* on the wire: at present, or while its answer came */
};

/* Peer: another one, or a browser, that takes documents from this peer. */
struct snap_upload {
    struct addr addr;
    uint32_t peer;            /* 0: not known */
    struct shared_text *name; /* of its machine; NULL: unknown */
    uint32_t rfc;             /* that is being sent, or else the last one */
    struct shared_text *title;
    uint32_t documents;         /* that it asked for since it came */
    uint64_t bytes;             /* that it took since then */
    uint64_t bps;               /* a second, at present */
    int64_t start_us, moved_us; /* when it began to take documents, and when it took bytes last */
};

/* SNAP_ANSWER: what came of a command of the user's. SNAP_MESSAGE: a request and its status. */
enum snap_level { SNAP_ERROR, SNAP_WARN, SNAP_ANSWER, SNAP_INFO, SNAP_MESSAGE, SNAP_DEBUG };

/* A line for the log pane. */
struct snap_line {
    int64_t at_s; /* wall clock */
    enum snap_level level;
    struct shared_text *text;
};

extern const struct rows_type snap_record_type, snap_request_type, snap_peer_type, snap_rfc_type,
    snap_transfer_type, snap_upload_type, snap_line_type;

/* ---- values ---------------------------------------------------------------------------------- */

#define SNAP_SAMPLES 120

/* The last samples, oldest first. */
struct snap_history {
    size_t count;
    int64_t sample[SNAP_SAMPLES];
};
void snap_history_push(struct snap_history *h, int64_t value);

struct snap_peer_status {
    uint32_t peer;
    struct addr addr, rs;
    char key[KEY_NAME_SIZE];       /* the name of the newest key; empty: none */
    size_t servers, registrations; /* that the user named; that have this peer */
    bool registered;
    bool only_downloads;        /* it offers nothing, and so it never registers */
    bool rs_silent;             /* the RS did not answer when it was asked last */
    bool allows_tunnels, gives; /* its owner has agreed; a server has, too */
    bool syncing;               /* whatever appears is downloaded */
    enum snap_reachable reachable;
    int64_t expires_us;                     /* of our own registration */
    size_t known, held;                     /* documents */
    size_t active, queued, done, failed;    /* transfers; cancelled ones have not failed */
    int64_t run_start_us, run_end_us;       /* of the current get; end 0 while it runs */
    int64_t sum_us;                         /* of the individual times of its documents */
    uint64_t bytes, wire_bytes;             /* received by it */
    size_t run_done, run_failed, run_total; /* its documents */
    uint64_t left_bytes;                    /* of those that are still to come */
    bool more_left;                         /* the sizes of some of them are not known */
    uint64_t down_bps;                      /* average of the last seconds; 0: nothing came yet */
    bool grows; /* more documents may be wanted: holders still tell what they have */
    uint64_t list_bytes, list_here; /* how long their lists are; how much has come */
    struct snap_history down, up;   /* bytes a second, on the wire */
    struct stats_load load;
    uint64_t polls;    /* automatic requests, which the log leaves out */
    bool sending;      /* documents, in the last second */
    bool from_outside; /* only addr, known and held are known: it is seen as others see it */
};

struct snap_rs_status {
    struct addr addr;
    char key[KEY_NAME_SIZE]; /* as in snap_peer_status */
    int64_t start_us;
    size_t active, known;
    int64_t requests[SNAP_REQUEST_KINDS]; /* since the start */
    int64_t errors, refused;              /* since the start */
    uint64_t polls;                       /* automatic requests, which the table leaves out */
    struct stats_load load;
    uint64_t store_bytes;
    struct shared_text *store;                    /* "sqlite /var/lib/..." */
    struct snap_history rate[SNAP_REQUEST_KINDS]; /* a second */
    struct snap_history error_rate;
    struct snap_history registrations; /* a minute, 60 of them */
    bool from_outside;                 /* only addr and active are known */
};

/* Demo: one of its peers. */
struct snap_demo_peer {
    bool downloads;            /* false: only serves in this run */
    size_t done;               /* documents */
    uint64_t down_bps, up_bps; /* now */
    int64_t end_us;            /* when it had all, since the run's start; 0: not yet */
    bool is_carried;           /* by the leader, through tunnels */
    char computer[24];         /* that runs it; "": all run on this one */
};

struct snap_demo {
    bool is_experiment; /* not the demo */
    bool running;       /* documents are on their way */
    enum experiment_task task;
    size_t run, runs;
    size_t peers, registered;
    size_t files;          /* that each downloading peer gets */
    uint64_t up_limit_bps; /* of each peer; 0: none */
    int64_t start_us;      /* of the run, monotonic; 0: not yet */
    int64_t least_us;      /* that all runs take together; 0: not known */
    char doing[48];
    struct snap_demo_peer peer[EXPERIMENT_PEERS_MAX];
    int64_t took_us[EXPERIMENT_TASKS]; /* the slowest peer of a run that is over; 0: not run */
    struct shared_text *text;          /* the comparison, at the end */
};

/* ---- board and snapshot ---------------------------------------------------------------------- */

#define SNAP_LOG_MAX 2000
#define SNAP_REQUESTS_MAX 16384

/*
 * What a snapshot shows; a board holds the writer's copy. The peer's, the RS's or the demo's part
 * is used. `p2pdi top` gets a copy in another process, byte by byte (dashboard/snapshot_codec.h). So the only
 * pointers are shared texts that the types of rows and statuses name.
 */
struct snap_content {
    struct rows peers, rfcs, transfers, uploads; /* peer */
    struct rows records, requests;               /* RS */
    struct rows log;
    struct snap_peer_status peer;
    struct snap_rs_status rs;
    struct snap_demo demo; /* its transfers: a row a document, from: the peer that got it */
};

/* X(member, type of its rows) */
#define SNAP_TABLE_MAP(X)                                                                          \
    X(peers, snap_peer_type)                                                                       \
    X(rfcs, snap_rfc_type)                                                                         \
    X(transfers, snap_transfer_type)                                                               \
    X(uploads, snap_upload_type)                                                                   \
    X(records, snap_record_type)                                                                   \
    X(requests, snap_request_type)                                                                 \
    X(log, snap_line_type)
/* X(member, its type): what is no table */
#define SNAP_STATUS_MAP(X)                                                                         \
    X(peer, snap_peer_status_type)                                                                 \
    X(rs, snap_rs_status_type)                                                                     \
    X(demo, snap_demo_type)
extern const struct rows_type snap_peer_status_type, snap_rs_status_type, snap_demo_type;

struct snapshot {
    _Atomic(uint32_t) refs;
    uint64_t version; /* equal: nothing changed in between */
    struct snap_content content;
};

/* The writer's side: every call under the writer's lock. */
struct snap_board {
    struct snap_content content;
    uint64_t status_version;
};

void snap_board_init(struct snap_board *b);
void snap_board_fini(struct snap_board *b);
/* Call it after changing a value outside the tables. */
void snap_board_touch(struct snap_board *b);
/* Appends a line (cleaned here) to the log, or loses it without memory. Warnings go last. */
void snap_board_log(struct snap_board *b, enum snap_level level, int64_t at_s, struct slice text);
/* A snapshot with one reference, the caller's; NULL: no memory. Costs a pointer for 256 rows. */
struct snapshot *snap_board_snapshot(const struct snap_board *b);

/* Any thread; NULL is fine. */
void snapshot_unref(struct snapshot *s);

#endif
