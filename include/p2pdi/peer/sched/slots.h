/*
 * Decides which peers are served while many ask. If all were served at once, all would get their
 * documents late. So SLOTS_MAX of them have a slot each; they get their documents soon, and then
 * serve the others. A peer without a slot is pointed to the one that got the document here last. If
 * there is none, it is served.
 *
 * A peer keeps its slot while it asks, and at most SLOTS_LONG_US once another peer wants it. A peer
 * is known by the port that it names, so a host can pretend to be many. While other addresses want
 * slots, one address keeps at most a quarter of them.
 *
 * While peers take documents that have not left their first holder yet, that holder's link is what all of them wait
 * for. So it sends no document twice then, not even to a peer with a slot (as in BitTorrent's
 * super-seeding, BEP 16). That ends when no peer asks for a new one. It does not hold for a peer that
 * passes documents on: that is one of the takers. A client that cannot forbid a redirect might wait in
 * vain, so the rule holds for it only in a class.
 *
 * Pure: time is an argument, and the caller serialises. The simulator runs the same policy.
 */
#ifndef P2PDI_SCHED_SLOTS_H
#define P2PDI_SCHED_SLOTS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/peer/sched/sched.h"

#include <stdbool.h>
#include <stdint.h>

#define SLOTS_MAX 8
#define SLOTS_LONG_US INT64_C(2000000)
/*
 * A slot is free after so long without a request. A peer that was pointed elsewhere comes back
 * then.
 */
#define SLOTS_REST_US SCHED_REDIRECT_US
/*
 * A document that left longer ago is sent again even then: its taker may pass nothing on. Clients give
 * up a holder that points elsewhere for much longer.
 */
#define SLOTS_SPREAD_US INT64_C(10000000)
/* So many documents are remembered with the peer that got them last. */
#define SLOTS_SERVED_MAX 4096

struct slots;

/* What a request asks for. */
enum slots_ask {
    SLOTS_RANGE,
    SLOTS_PASSED_ON, /* a whole document that the holder has just downloaded, so others have it, too */
    SLOTS_OWN,       /* any other whole document */
};

struct slots_client {
    struct addr addr;                       /* where it serves */
    bool allows_redirect, forbids_redirect; /* as its request says */
    int64_t rtt_us;                         /* 0: not known */
};

enum di_err slots_new(struct slots **out) DI_MUST_CHECK;
void slots_free(struct slots *t);
/*
 * A peer, known by the address that it serves at, asks for a document or a part of it. true: serve
 * it. false: point it to *other, which got the whole document here. Call it only if bytes would be
 * sent.
 */
bool slots_take(struct slots *t, const struct slots_client *client, uint32_t rfc,
                enum slots_ask what, int64_t now_us, struct addr *other);

#endif
