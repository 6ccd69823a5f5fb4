/*
 * Asks the registration servers for their peers, without joining, and remembers the answers for the
 * time when no server answers (docs/SECURITY.md, "While the server is down"). Main thread.
 */
#ifndef P2PDI_SETUP_ACTIVE_PEERS_H
#define P2PDI_SETUP_ACTIVE_PEERS_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/nearby.h"

struct consult;

/* This decides how long the servers may take, and whether remembered peers will do. */
enum peers_purpose {
    PEERS_FOR_LIST,     /* only the servers' answer will do */
    PEERS_FOR_EXTRAS,   /* this library has an answer already */
    PEERS_FOR_ANSWER,   /* it has none */
    PEERS_FOR_DOWNLOAD, /* a peer will ask the servers again, and wait for them */
};

struct peers_question {
    enum peers_purpose purpose;
    bool (*is_cancelled)(void *arg); /* ends the wait as a signal does; may be NULL */
    void *cancelled_arg;
    struct consult *consult; /* tells whether the library is whole; may be NULL */
    struct client *
        *kept; /* PEER_RS_MAX places for the connections that brought lists; may be NULL */
};

enum peers_source {
    PEERS_OF_SERVER,  /* the merged lists of the servers that answered; others are named */
    PEERS_REMEMBERED, /* no server answers, but one of these does. They may be strangers. */
    PEERS_ALONE,      /* there are none: no server is named, and none answers */
    PEERS_UNKNOWN     /* there are none: the server does not answer, or a signal came */
};

/*
 * Fills the empty out. Unless the peers are those of a server, p says why; the user is told if they
 * are remembered ones. A signal ends the wait; afterwards signals_notify has no function.
 */
enum peers_source active_peers(const struct where *w, struct events *e,
                               const struct peers_question *q, struct peer_table *out,
                               struct problem *p) DI_MUST_CHECK;

#endif
