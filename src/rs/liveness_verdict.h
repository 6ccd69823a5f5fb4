/* Decides from the evidence whether a peer is dead (PROTOCOL.md, "Dead peers"). Pure. */
#ifndef P2PDI_RS_LIVENESS_VERDICT_H
#define P2PDI_RS_LIVENESS_VERDICT_H

enum liveness_verdict {
    VERDICT_ALIVE, /* the peer may be running or asleep, so clients must not do without it */
    VERDICT_DEAD,  /* holds until the next check or change of routes, and is not stored */
    VERDICT_EXITED /* is stored, and holds until the peer registers or renews */
};

enum liveness_finding {
    FINDING_ACCEPTED,      /* the port has accepted a connection, and no stranger has responded */
    FINDING_REFUSED,       /* the port has refused the connection, or a stranger has responded */
    FINDING_SILENT,        /* no machine has responded */
    FINDING_NONE,          /* the server could not make the check */
    FINDING_ROUTES_CHANGED /* the server may be on another network */
};

struct liveness_evidence {
    enum liveness_verdict previous;
    enum liveness_finding finding;
    bool has_hung_up; /* this is the first check since the peer closed its tether with a FIN */
};

enum liveness_verdict liveness_decide(struct liveness_evidence evidence);

#endif
