/*
 * Keeps a script's peer serving after the last command, while others download from it. Otherwise
 * the first peer in a swarm to finish would make its RFCs unavailable to the rest. Main thread.
 */
#include "p2pdi/front/batch/script.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"

#define IDLE_TIMEOUT_S 2 /* exit after this long without an upload */
#define LINGER_MAX_S 120 /* upper limit, since another peer may be copying the whole library */
#define POLL_INTERVAL_US (100 * CLOCK_US_PER_MS)

static bool should_linger(const struct batch_session *s)
{
    if (s->should_quit || signals_exit_code() != 0 || !s->has_run_download ||
        !peer_is_registered(s->peer))
        return false;
    /*
     * Linger after `wait peers` even without uploads: on a fast network, this peer can finish
     * before the others have sent their first request.
     */
    return s->waited_for_peers || peer_upload_counts(s->peer).started_count > 0;
}

/* Stops downloads started by `sync`, which must not outlive the script. */
static void stop_downloads(struct peer *peer)
{
    struct peer_status status;

    peer_status(peer, &status);
    if (status.is_syncing || status.pending_count > 0) {
        peer_sync_end(peer);
        peer_pause(peer, true);
    }
}

/*
 * Waits until there has been no upload for IDLE_TIMEOUT_S, a signal arrives or the peer
 * unregisters. Returns false after LINGER_MAX_S.
 */
static bool wait_until_idle(struct peer *peer)
{
    const int64_t start_us = clock_mono_us();
    int64_t busy_us = start_us;
    struct server_upload_counts before = peer_upload_counts(peer);

    while (input_sleep(POLL_INTERVAL_US) != INPUT_SIGNAL && peer_is_registered(peer)) {
        const int64_t now_us = clock_mono_us();
        const struct server_upload_counts uploads = peer_upload_counts(peer);

        /*
         * Idle connections from this peer keep other scripts lingering. Close them on every
         * iteration, because a stopped download can leave a new one at any time.
         */
        peer_close_idle_connections(peer);
        if (before.running_count > 0 || uploads.started_count > before.started_count)
            busy_us = now_us;
        if (now_us - busy_us >= IDLE_TIMEOUT_S * CLOCK_US_PER_S)
            break;
        if (now_us - start_us >= LINGER_MAX_S * CLOCK_US_PER_S)
            return false;
        before = uploads;
    }
    return true;
}

void script_linger(const struct batch_session *s)
{
    if (!should_linger(s))
        return;
    signals_keep_exit_code();
    stop_downloads(s->peer);
    events_info(s->events, "still serving other peers; exiting in at most %d minutes",
                LINGER_MAX_S / 60);
    if (!wait_until_idle(s->peer))
        events_info(s->events, "time limit reached; any remaining uploads may be interrupted (use "
                               "`hold` to keep serving)");
}
