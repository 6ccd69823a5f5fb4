/*
 * Keeps a script's peer serving after the last command, while others download from it. Otherwise the
 * first peer of a swarm to finish would take its RFCs away from the rest. Main thread.
 */
#include "p2pdi/front/batch/script.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"

#define QUIET_S 2   /* the peer ends after this time without an upload */
#define LIMIT_S 120 /* the longest wait: somebody may be copying a whole library */
#define LOOK_EVERY_US (100 * CLOCK_US_PER_MS)

static bool should_linger(const struct batch_session *s)
{
    if (s->quit || signals_exit_code() != 0 || !s->got_documents || !peer_is_registered(s->peer))
        return false;
    /* On fast links a peer can finish before the peers that it waited for have asked it. */
    return s->waited_for_peers || peer_uploads(s->peer).begun > 0;
}

/* Stops the downloads that `sync` has begun, since they end with the commands. */
static void stop_downloads(struct peer *peer)
{
    struct peer_status status;

    peer_status(peer, &status);
    if (status.syncing || status.pending > 0) {
        peer_sync_end(peer);
        peer_pause(peer, true);
    }
}

/* Waits for QUIET_S without an upload, a signal or a `leave`. Returns false after LIMIT_S. */
static bool await_quiet(struct peer *peer)
{
    const int64_t start_us = clock_mono_us();
    int64_t busy_us = start_us;
    struct server_uploads before = peer_uploads(peer);

    while (input_sleep(LOOK_EVERY_US) != INPUT_SIGNAL && peer_is_registered(peer)) {
        const int64_t now_us = clock_mono_us();
        const struct server_uploads uploads = peer_uploads(peer);

        /*
         * Other scripts keep serving while this peer has idle connections to them. A stopped download
         * may leave a new idle connection at any time.
         */
        peer_close_idle(peer);
        if (before.running > 0 || uploads.begun > before.begun)
            busy_us = now_us;
        if (now_us - busy_us >= QUIET_S * CLOCK_US_PER_S)
            break;
        if (now_us - start_us >= LIMIT_S * CLOCK_US_PER_S)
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
    events_say(s->events, "still serving other peers; exiting in at most %d minutes", LIMIT_S / 60);
    if (!await_quiet(s->peer))
        events_say(s->events, "time limit reached; any remaining uploads may be interrupted (use "
                              "`hold` to keep serving)");
}
