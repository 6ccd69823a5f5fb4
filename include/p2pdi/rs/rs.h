/* The registration server (PROTOCOL.md, "Peer to RS"). */
#ifndef P2PDI_RS_RS_H
#define P2PDI_RS_RS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/stats/counters.h"

#include <stdbool.h>
#include <stdint.h>

struct net_conn;
struct rs;
struct snapshot;

/*
 * Sees each message that is received or sent, with the values of cookies masked. Any thread, one
 * call at a time.
 */
typedef void rs_trace_fn(void *arg, bool received, const struct addr *remote, const char *bytes,
                         size_t len);

struct rs_config {
    struct addr listen;    /* default port 65423 */
    const char *state;     /* directory, exists and is locked by the caller */
    unsigned workers;      /* 0: default */
    size_t records_max;    /* 0: default 1,000,000 */
    int64_t dead_after_us; /* from the end of a tether; 0: default 40 s */
    bool refuses_tunnels;
    uint64_t tunnel_rate; /* bytes a second through all tunnels together; 0: no limit */
    rs_trace_fn *trace;   /* NULL: none */
    void *trace_arg;
    /*
     * Called when a snapshot would show something new, at most once between two snapshots. Any
     * thread; it is quick and does not call the RS. NULL: there is no screen, and rs_snapshot must
     * not be called.
     */
    void (*news)(void *arg);
    void *news_arg;
};

/* Opens the store, restores the records, listens. why gets a sentence on failure. */
enum di_err rs_start(const struct rs_config *cfg, struct rs **out, char why[DI_WHY_SIZE])
    DI_MUST_CHECK;
/* Answers the requests that are being served, commits, closes, frees. */
void rs_stop(struct rs *rs);
const struct addr *rs_addr(const struct rs *rs);
/* Takes over a connection that another server of this process is serving: see net_conn_pass. */
void rs_adopt(struct rs *rs, struct net_conn *c);
/* What a screen shows (stats/snapshot.h), one reference; NULL: no memory. Call it once a second at
 * least. One thread at a time. */
struct snapshot *rs_snapshot(struct rs *rs);
/* Nobody looks for now: until the next snapshot the RS spends nothing on them. The same thread. */
void rs_snapshot_end(struct rs *rs);
/* A line for the screen's log; level as enum snap_level. Any thread. */
void rs_view_log(struct rs *rs, int level, struct slice line);

#endif
