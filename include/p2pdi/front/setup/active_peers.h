/*
 * Asks the registration servers for their peers, without joining, and remembers the answers for the
 * time when no server answers (docs/SECURITY.md, "While the server is down"). Main thread.
 */
#ifndef P2PDI_SETUP_ACTIVE_PEERS_H
#define P2PDI_SETUP_ACTIVE_PEERS_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/nearby.h"

struct lookup;

/*
 * Why the caller needs peers. It decides the servers' timeout, and whether peers remembered from an
 * earlier run will do.
 */
enum peers_purpose {
    PEERS_FOR_LIST,     /* to list the peers: remembered ones will not do */
    PEERS_FOR_EXTRAS,   /* to add to an answer that the local library has given */
    PEERS_FOR_ANSWER,   /* to answer what the local library cannot */
    PEERS_FOR_DOWNLOAD, /* to download: the peer that starts next asks the servers again */
};

/* The addresses of the servers that have answered. */
struct heard_servers {
    struct addr at[PEER_RS_MAX];
    size_t count;
};

struct peers_question {
    enum peers_purpose purpose;
    bool (*is_cancelled)(void *arg); /* ends the wait as a signal does; may be NULL */
    void *cancelled_arg;
    struct lookup *consult; /* tells whether the local library is complete; may be NULL */
    /* An array of PEER_RS_MAX that receives the open connections to the servers; may be NULL. */
    struct client **kept;
    struct heard_servers *heard; /* is empty, and gets filled; may be NULL */
};

enum peers_source {
    PEERS_OF_SERVER,  /* merged from the servers that answered; the others are reported */
    PEERS_REMEMBERED, /* no server answers, but a remembered peer does; it may be a stranger */
    PEERS_ALONE,      /* no peers: no server is configured, and none answers */
    PEERS_UNKNOWN     /* no peers: the server does not answer, or a signal came */
};

/*
 * Fills the empty table `out` with the active peers. If no server has listed them, p says why.
 * Tells the user if it uses remembered peers. A signal ends the wait. Clears the callback of
 * signals_notify.
 */
enum peers_source active_peers(const struct cmd_context *w, struct events *e,
                               const struct peers_question *q, struct peer_table *out,
                               struct problem *p) DI_MUST_CHECK;

#endif
