/* What the lab's thread (leader_server.c) and the server's threads (leader_service.c) share. */
#ifndef P2PDI_LAB_LEADER_SERVER_IMPL_H
#define P2PDI_LAB_LEADER_SERVER_IMPL_H

#include "leader_server.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/rs/rs.h"

/* A guest that is gone keeps its record until the runs end, and a latecomer may wait in its stead. */
#define GUESTS_MAX ((size_t)2 * (EXPERIMENT_COMPUTERS_MAX - 1))
#define QUEUE_MAX ((size_t)128 << 20)
#define CODE_LENGTH 6
/*
 * After a wrong code, no code from that address is looked at for a while. Addresses share the
 * places of a table. So all addresses together can try 128 of 887 million codes in a second.
 */
#define PENALTY_US (2 * CLOCK_US_PER_S)
#define PENALTY_PLACES 256

struct guest {
    uint64_t token; /* 0: the place is free */
    struct experiment_computer about;
    struct addr from, leader; /* the two ends of its connection, as we see them */
    struct buf orders, reports;
    bool is_parked; /* its long poll waits */
    struct net_token poll;
    bool is_staying; /* it has a request that is never answered */
    struct net_token stay;
    int64_t heard_us, parked_us;
    bool takes_part;       /* in the runs that are under way */
    bool repeats;          /* it has sent LAB_REPEATS */
    uint64_t listed_bytes; /* of the documents whose list it has got; 0: it has no list */
    unsigned resets;       /* that it has not confirmed */
    char gone[300];        /* how it went; "": it is there */
};

struct leader_server {
    const struct lab_config *cfg;
    const struct documents *docs;
    uint64_t most_bytes; /* of all documents; a repeat may take smaller ones */
    struct net_server *server;
    struct stats_counters stats;
    char code[CODE_LENGTH + 1];
    char invitation[ADDR_TEXT_SIZE + CODE_LENGTH + 1];
    struct wake_fd news;
    struct guest *computer[EXPERIMENT_COMPUTERS_MAX]; /* from 1; only for the caller's thread */
    size_t computers;

    struct lock lock; /* guards what follows */
    struct guest guest[GUESTS_MAX];
    enum { LEADER_GATHERING, LEADER_RUNNING, LEADER_AFTER_RUNS } phase;
    struct rs *rs; /* of the current run; NULL: none */
    int64_t barred_until_us[PENALTY_PLACES];
};

static inline bool is_there(const struct guest *g)
{
    return g->token != 0 && g->gone[0] == '\0';
}

extern const struct net_service leader_service;

/* Notes that the guest is gone. how is a text that can follow its name. */
void leader_lose_guest_locked(struct leader_server *r, struct guest *g, const char *how);
/* Queues the list of documents for the guest, unless it has that list. */
void leader_list_documents_locked(const struct leader_server *r, struct guest *g);

#endif
