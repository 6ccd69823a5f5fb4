/*
 * Runs the registration server (RS), the tracker that lists the peers (PROTOCOL.md, "Peer to
 * RS").
 */
#ifndef P2PDI_RS_RS_H
#define P2PDI_RS_RS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/stats/counters.h"

#include <stdint.h>

struct server_conn;
struct rs;
struct snapshot;

/*
 * Receives each incoming and outgoing message, with cookie values masked. Any thread, one call at a
 * time.
 */
typedef void rs_trace_fn(void *arg, bool received, const struct addr *remote, const char *bytes,
                         size_t len);

struct rs_config {
    struct addr listen_addr; /* default port 65423 */
    bool *listen_failed;   /* rs_start sets it to true if the port cannot be opened; may be NULL */
    const char *state_dir; /* the state directory, which the caller has created and locked */
    unsigned worker_count; /* 0 for the default */
    size_t records_max;    /* maximum number of peer records; 0: 1,000,000 */
    /*
     * Delay between the closing of a peer's tether (idle connection) and the check whether the peer
     * is dead. 0 for the default of 40 s.
     */
    int64_t dead_after_us;
    bool refuses_tunnels;
    uint64_t tunnel_rate; /* total bytes per second through all tunnels; 0: no limit */
    rs_trace_fn *trace;   /* NULL disables tracing */
    void *trace_arg;
    /*
     * Called when a snapshot would show something new, at most once between two snapshots. Any
     * thread may call it. It must be quick and must not call the server. If it is NULL, there is no
     * dashboard, and rs_snapshot must not be called.
     */
    void (*on_change)(void *arg);
    void *on_change_arg;
};

/*
 * Opens the store, restores the records and starts listening. On failure, writes a message to
 * `why`.
 */
enum di_err rs_start(const struct rs_config *cfg, struct rs **out, char why[DI_WHY_SIZE]);
/* Finishes the requests in progress, commits the records, and frees the server. */
void rs_stop(struct rs *rs);
const struct addr *rs_addr(const struct rs *rs);
/* Takes over a connection from another server in this process: see server_conn_hand_over. */
void rs_adopt_conn(struct rs *rs, struct server_conn *c);
/*
 * Returns a snapshot for the dashboard (stats/snapshot.h), or NULL if memory runs out. The caller
 * owns one reference. Call this at least once a second, from one thread at a time.
 */
struct snapshot *rs_snapshot(struct rs *rs);
/*
 * Collects only the latest requests and the log until the next rs_snapshot. Call this when no
 * dashboard is attached, from the thread that calls rs_snapshot.
 */
void rs_stop_snapshots(struct rs *rs);
/* Adds a line to the dashboard's log. `level` is an enum snap_level. Any thread. */
void rs_view_log(struct rs *rs, int level, struct slice line);

#endif
