/*
 * `p2pdi doctor` connects to a few active peers, since the server may be able to reach a peer that
 * this machine cannot. Main thread; the "fanout N" threads make the connections.
 */
#include "doctor.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/fanout.h"
#include "p2pdi/common/client/oneshot.h"
#include "p2pdi/common/net/identity.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/net/unreached.h"

#define PROBED_PEERS_MAX 8

/* For each cause of an unreachable peer: the explanation, and the advice if --tunnel would help. */
static const struct {
    const char *text, *hint;
} causes[UNREACHED_CAUSES] = {
    [UNREACHED_EXITED] = {"the connection was refused, so the peer has probably exited", ""},
    [UNREACHED_STRANGER] = {"another peer has its address; either the peer or this machine has "
                            "probably moved to another network",
                            ""},
    [UNREACHED_ISOLATED] = {"the peer is probably on a Wi-Fi network with client isolation, in a "
                            "container on the server's machine, or on a sleeping laptop",
                            HINT_VERBATIM
                            "run `p2pdi peer --tunnel` on that peer's machine; for a container, "
                            "--network host also works"},
    [UNREACHED_AT_SERVER] = {"the peer is on the same machine as the server; either the peer has "
                             "just exited, or only the server's port is open or forwarded",
                             HINT_VERBATIM "run `p2pdi peer --tunnel` on that peer's machine"},
};

struct peer_probes {
    uint32_t own_id; /* the id of the doctor's own peer; 0: not registered */
    struct wire_peer_row rows[PROBED_PEERS_MAX];
    enum di_err err[PROBED_PEERS_MAX];
    size_t count;
    int64_t deadline_us;
};

static bool is_on_server_host(const struct wire_peer_row *row)
{
    return row->location == WIRE_PLACE_AT_SERVER || row->location == WIRE_PLACE_FORWARDED;
}

/*
 * Selects the peers to probe. A peer on the server's machine often holds the library, so it is
 * always included.
 */
static bool select_peer(void *arg, const struct wire_peer_row *row)
{
    struct peer_probes *t = arg;

    if (row->is_firewalled || row->peer_id == t->own_id)
        return true;
    if (t->count < PROBED_PEERS_MAX) {
        if (is_on_server_host(row) ||
            (row->reachable == WIRE_REACHABLE_YES && !net_is_own_address(&row->addr)))
            t->rows[t->count++] = *row;
    } else if (is_on_server_host(row)) {
        t->rows[PROBED_PEERS_MAX - 1] = *row;
    }
    return true;
}

static void probe_peer(void *arg, size_t i)
{
    struct peer_probes *t = arg;

    t->err[i] = net_probe_peer(&t->rows[i].addr, t->deadline_us, NULL);
}

/* Reports one of the peers whose probe failed with this cause. Returns the number of such peers. */
static size_t report_failures_with_cause(struct doctor *d, const struct peer_probes *t,
                                         enum unreached_cause cause)
{
    const struct wire_peer_row *named = NULL;
    const char *hint = "";
    char name[ADDR_TEXT_SIZE];
    size_t failed = 0;

    for (size_t i = 0; i < t->count; i++) {
        const struct unreached_diagnosis why = unreached_diagnose(&t->rows[i], t->err[i]);

        if (t->err[i] == DI_OK || why.cause != cause)
            continue;
        failed++;
        if (named == NULL || why.needs_tunnel)
            named = &t->rows[i];
        if (why.needs_tunnel)
            hint = causes[cause].hint;
    }
    if (named == NULL)
        return 0;
    addr_format(&named->addr, name);
    if (cause == UNREACHED_EXITED || (cause == UNREACHED_STRANGER && named->tunnel.tag == 0))
        doctor_report(
            d, NOTE, "peers", "",
            "peer %s is registered but not responding (affects %zu of the %zu peers tested)", name,
            failed, t->count);
    else
        doctor_report(d, NOTE, "peers", "",
                      "the server can reach %s, but this machine cannot (affects %zu of the %zu "
                      "peers tested)%s",
                      name, failed, t->count,
                      named->tunnel.tag != 0 ? "; the peer serves files through the server instead"
                                             : "");
    if (causes[cause].text != NULL)
        doctor_report(d, NOTE, "cause", hint, "%s", causes[cause].text);
    return failed;
}

void doctor_check_peers(struct doctor *d)
{
    struct peer_status status = {0};
    struct peer_probes t = {0};
    size_t failed = 0;

    if (d->peer != NULL)
        peer_status(d->peer, &status);
    t.own_id = status.peer_id;
    if (oneshot_get_peers(d->client, d->responsive_server,
                          clock_mono_us() + timeout_scaled(WAIT_CONNECT_UNREACHED), select_peer,
                          &t) != DI_OK ||
        t.count == 0)
        return;
    net_identity_expect(t.rows, t.count);
    t.deadline_us = clock_mono_us() + timeout_for_urgency(oneshot_rtt(d->client), URGENCY_RESULT);
    fanout_run(&(struct fanout){.count = t.count, .query = probe_peer, .arg = &t});
    for (enum unreached_cause cause = 0; cause < UNREACHED_CAUSES; cause++)
        failed += report_failures_with_cause(d, &t, cause);
    if (failed == 0)
        doctor_report(d, CLI_EXIT_OK, "peers", "", "this machine can reach all tested peers (%zu)",
                      t.count);
}
