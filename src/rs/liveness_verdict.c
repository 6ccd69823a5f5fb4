/*
 * The failure detector's rules. Pure.
 *
 * The server's machine may move, so whatever responds at a peer's address may be a stranger. Only a
 * FIN on the tether is known to come from the peer's own machine; strangers send resets too.
 */
#include "liveness_verdict.h"

#define ANY (-1)

/* The first row that matches the evidence applies. */
/* clang-format off */
static const struct rule {
    int previous, finding, has_hung_up;
    enum liveness_verdict verdict;
} rules[] = {
    /* Whatever has the address of a peer that has exited is another program. */
    {VERDICT_EXITED, ANY,                    ANY,   VERDICT_EXITED},
    /* The peer's process has closed the tether, and has not returned to its port. */
    {ANY,            FINDING_REFUSED,        true,  VERDICT_EXITED},
    /* The peer has crashed, or another machine has its address. */
    {ANY,            FINDING_REFUSED,        false, VERDICT_DEAD},
    /* The last refusal is still the latest evidence. */
    {VERDICT_DEAD,   FINDING_NONE,           ANY,   VERDICT_DEAD},
    /* The last refusal may have come from the previous network. */
    {ANY,            FINDING_ROUTES_CHANGED, ANY,   VERDICT_ALIVE},
    /* The peer may be asleep. */
    {ANY,            FINDING_SILENT,         ANY,   VERDICT_ALIVE},
    /* Clients check for themselves who accepts their connections. */
    {ANY,            ANY,                    ANY,   VERDICT_ALIVE},
};
/* clang-format on */

static bool matches(int wanted, int value)
{
    return wanted == ANY || wanted == value;
}

enum liveness_verdict liveness_decide(struct liveness_evidence evidence)
{
    const struct rule *r = rules;

    while (!matches(r->previous, (int)evidence.previous) ||
           !matches(r->finding, (int)evidence.finding) ||
           !matches(r->has_hung_up, evidence.has_hung_up))
        r++;
    return r->verdict;
}
