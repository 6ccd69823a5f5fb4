/*
 * `p2pdi doctor` connects to a few of the peers that the server reaches: that does not show that this
 * machine reaches them. Main thread; threads "ask N" connect.
 */
#include "doctor.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/ask.h"
#include "p2pdi/common/client/at_once.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/stream.h"

#define TRIED_MAX 8

struct trial {
    struct wire_peer_row rows[TRIED_MAX];
    enum di_err err[TRIED_MAX];
    size_t count;
    int64_t deadline_us;
};

static bool choose(void *arg, const struct wire_peer_row *row)
{
    struct trial *t = arg;

    if (row->reachable == WIRE_REACHABLE_YES && !net_is_here(&row->addr))
        t->rows[t->count++] = *row;
    return t->count < TRIED_MAX;
}

static void try_one(void *arg, size_t i)
{
    struct trial *t = arg;

    t->err[i] = net_probe_peer(&t->rows[i].addr, t->deadline_us, NULL);
}

void doctor_check_peers(struct doctor *d)
{
    const struct wire_peer_row *named = NULL;
    struct trial t = {0};
    char name[ADDR_TEXT_SIZE];
    size_t failed = 0;

    if (asker_peers(d->asker, d->answered, clock_mono_us() + timeout_of(WAIT_CONNECT_UNREACHED),
                    choose, &t) != DI_OK ||
        t.count == 0)
        return;
    t.deadline_us = clock_mono_us() + timeout_for(asker_rtt(d->asker), STAKE_ANSWER);
    at_once_run(&(struct at_once){.count = t.count, .ask = try_one, .arg = &t});
    for (size_t i = 0; i < t.count; i++)
        if (t.err[i] != DI_OK && (failed++ == 0 || t.rows[i].tunnel.tag == 0))
            named = &t.rows[i];
    if (named == NULL) {
        doctor_report(d, CLI_EXIT_OK, "peers", "", "this machine reaches the %zu that it tried",
                      t.count);
        return;
    }
    addr_format(&named->addr, name);
    doctor_report(d, NOTE, "peers", "",
                  "the server reaches %s, but this machine does not (%zu of %zu tried)%s", name,
                  failed, t.count, named->tunnel.tag != 0 ? "; it gives through the server" : "");
    doctor_report(
        d, NOTE, "cause",
        named->tunnel.tag != 0
            ? ""
            : "p2pdi peer --tunnel there; for a container, also --network host helps",
        "probably a Wi-Fi that isolates its clients, a container on the server's machine, "
        "or a laptop that sleeps");
}
