/*
 * Counters that any thread may update and read. One table generates both the struct and the
 * /metrics text.
 */
#ifndef P2PDI_STATS_COUNTERS_H
#define P2PDI_STATS_COUNTERS_H

#include "p2pdi/common/base/buf.h"

#include <stdatomic.h>
#include <stdint.h>

/* X(name, kind, help): kind is counter or gauge. Prometheus name: p2pdi_<name>. */
#define STATS_MAP(X)                                                                               \
    X(connections_accepted_total, counter, "Connections accepted")                                 \
    X(connections_refused_total, counter,                                                          \
      "Connections refused because the connection limit was reached")                              \
    X(connections_open, gauge, "Connections currently open")                                       \
    X(connections_parked, gauge, "Open connections waiting for an update (long polls)")            \
    X(connections_timed_out_total, counter,                                                        \
      "Connections closed because the client was idle, sent headers too slowly or read too "       \
      "slowly")                                                                                    \
    X(connections_limited_total, counter, "Connections refused because of the per-address limit")  \
    X(registrations_limited_total, counter,                                                        \
      "REGISTER requests refused because of the per-address limit")                                \
    X(handshakes_failed_total, counter, "Failed TLS handshakes, usually caused by an unknown key") \
    X(outsiders_refused_total, counter, "Requests refused with 403 because the client had no key") \
    X(accept_paused_total, counter,                                                                \
      "Number of times the server stopped accepting connections because it ran out of file "       \
      "descriptors")                                                                               \
    X(workers, gauge, "Number of threads that handle requests")                                    \
    X(requests_total, counter, "Requests served")                                                  \
    X(request_errors_total, counter, "Requests answered with 4xx or 5xx")                          \
    X(bytes_received_total, counter, "Bytes received by the server")                               \
    X(bytes_sent_total, counter, "Bytes sent by the server")                                       \
    X(register_total, counter, "REGISTER requests accepted")                                       \
    X(leave_total, counter, "LEAVE requests accepted")                                             \
    X(keepalive_total, counter, "KEEP-ALIVE requests accepted")                                    \
    X(pquery_total, counter, "PQUERY requests answered")                                           \
    X(rfcquery_total, counter, "RFC-Index requests answered")                                      \
    X(getrfc_total, counter, "GET RFC requests answered with all or part of a document")           \
    X(http_total, counter, "HTTP requests served")                                                 \
    X(encoded_total, counter, "Compressed responses sent")                                         \
    X(peers_active, gauge, "Peers currently active")                                               \
    X(peers_known, gauge, "Peer records stored")                                                   \
    X(tethers_held, gauge, "Connections that peers hold open to detect when this server stops")    \
    X(tethers_possible, gauge,                                                                     \
      "Maximum number of connections that peers can hold open, given the file descriptor limit")   \
    X(tunnels_open, gauge,                                                                         \
      "Tunnels through this server that are open or waiting for a peer to connect")                \
    X(tunnels_possible, gauge, "Maximum number of tunnels through this server")                    \
    X(tunnels_total, counter, "Tunnels created")                                                   \
    X(tunnels_refused_total, counter, "Tunnels refused because a limit was reached")               \
    X(tunnel_bytes_total, counter, "Bytes relayed through tunnels")                                \
    X(registered, gauge, "1 if this peer is registered and its server is responding")              \
    X(mirror_lacking, gauge, "Known RFCs that are missing from this mirror")                       \
    X(index_age_seconds, gauge,                                                                    \
      "Age of this peer's rfc-index.txt, based on the date in the file; -1 if the file is "        \
      "missing")                                                                                   \
    X(documents_held, gauge, "RFCs in the library")                                                \
    X(downloaders, gauge, "Maximum number of download threads")                                    \
    X(downloaders_busy, gauge, "Download threads connected to a holder")                           \
    X(downloads_wanted, gauge, "RFCs that are being downloaded or are queued")                     \
    X(downloads_paused, gauge, "1 while downloads are paused")                                     \
    X(down_limit_bytes, gauge, "Download limit in bytes per second; 0 means unlimited")            \
    X(up_limit_bytes, gauge, "Upload limit in bytes per second; 0 means unlimited")                \
    X(downloads_done_total, counter, "Documents downloaded, verified and added to the library")    \
    X(downloads_failed_total, counter, "Documents that could not be downloaded from any holder")   \
    X(download_bytes_total, counter, "Document bytes downloaded")                                  \
    X(download_unused_bytes_total, counter,                                                        \
      "Bytes wasted because the same data was received from two holders")                          \
    X(mismatches_total, counter, "Documents received that did not match their SHA-256 hash")

/* A per-second sum or maximum. It may be slightly off at the boundary between seconds. */
struct stats_window {
    _Atomic(int64_t) current_second;
    _Atomic(uint64_t) current_value, previous_value;
    _Atomic(uint64_t) total; /* the sum of all stats_window_add calls */
};
void stats_window_add(struct stats_window *w, uint64_t n);
void stats_window_update_max(struct stats_window *w, uint64_t n);

struct stats_counters {
#define X(name, kind, help) _Atomic(int64_t) name;
    STATS_MAP(X)
#undef X
    struct stats_window workers_busy, sent_bytes, downloaded_bytes, tunnelled_bytes;
};

/* The load of a peer or RS. Rates are bytes on the wire in the last full second. */
struct stats_load {
    uint64_t connections, workers;
    uint64_t workers_busy; /* peak number of busy workers since the last full second began */
    uint64_t downloaders, downloaders_busy, paused;
    uint64_t down_bps, up_bps;
    /* RS only. For an RS, up_limit_bps is the rate limit of its tunnels. */
    uint64_t tunnels, tunnels_max, tunnel_bps;
    uint64_t down_limit_bps, up_limit_bps; /* 0: no limit */
};
struct stats_load stats_load(const struct stats_counters *s);

#define STATS_ADD(stats, name, n)                                                                  \
    atomic_fetch_add_explicit(&(stats)->name, (n), memory_order_relaxed)
#define STATS_SET(stats, name, n) atomic_store_explicit(&(stats)->name, (n), memory_order_relaxed)
#define STATS_GET(stats, name) atomic_load_explicit(&(stats)->name, memory_order_relaxed)

/*
 * Appends all counters in Prometheus text format, labelled with role ("rs" or "peer"). Any thread.
 */
void stats_format_prometheus(struct buf *out, const struct stats_counters *s, const char *role);

#endif
