/* What the lab's thread (leader_server.c) and the server's threads (leader_service.c) share. */
#ifndef P2PDI_EXPERIMENT_LEADER_SERVER_IMPL_H
#define P2PDI_EXPERIMENT_LEADER_SERVER_IMPL_H

#include "leader_server.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/rs/rs.h"

/*
 * Twice the most guests: a lost guest keeps its record until the runs end, and a new one may join
 * meanwhile.
 */
#define GUESTS_MAX ((size_t)2 * (EXPERIMENT_COMPUTERS_MAX - 1))
#define QUEUE_MAX ((size_t)128 << 20)
#define CODE_LENGTH 6
/*
 * After a wrong invitation code, the leader checks no code from that address for this long. Addresses
 * are hashed into PENALTY_PLACES slots. So all addresses together can try 128 of 887 million codes in
 * a second.
 */
#define PENALTY_US (2 * CLOCK_US_PER_S)
#define PENALTY_PLACES 256

struct guest {
    uint64_t token; /* identifies the guest in its requests; 0: this record is free */
    struct experiment_computer about;
    struct addr from, leader; /* the remote and the local address of the guest's connection */
    struct buf orders, reports;
    bool is_parked; /* the guest's long poll waits for an answer */
    struct server_token poll;
    bool is_staying; /* the guest's `stay` request is open; its end shows that the guest is gone */
    struct server_token stay;
    int64_t heard_us, parked_us;
    bool takes_part; /* the guest takes part in the runs that are under way */
    bool repeats;    /* the guest has sent EXPERIMENT_MSG_REPEATS */
    /* Total size of the documents in the list that the guest has; 0: no list. */
    uint64_t listed_bytes;
    unsigned resets; /* how many EXPERIMENT_MSG_RESET orders the guest has not confirmed yet */
    char gone[300];  /* why the guest is gone; "" while it is connected */
};

struct leader_server {
    const struct experiment_config *cfg;
    const struct documents *docs;
    /* The total size of the documents in the first experiment. A repeated one may use smaller documents. */
    uint64_t most_bytes;
    struct server *server;
    struct stats_counters stats;
    char code[CODE_LENGTH + 1];
    char invitation[ADDR_TEXT_SIZE + CODE_LENGTH + 1];
    struct wake_fd wake;
    /* The guests by their computer number, which starts at 1; only for the lab's thread. */
    struct guest *computer[EXPERIMENT_COMPUTERS_MAX];
    size_t computers;

    struct lock lock; /* guards what follows */
    struct guest guest[GUESTS_MAX];
    enum { LEADER_GATHERING, LEADER_RUNNING, LEADER_AFTER_RUNS } phase;
    struct rs *rs; /* the registration server of the current run, or NULL */
    int64_t barred_until_us[PENALTY_PLACES];
};

static inline bool is_there(const struct guest *g)
{
    return g->token != 0 && g->gone[0] == '\0';
}

extern const struct server_callbacks leader_service;

/* Marks the guest as gone. `how` is printed after the guest's name, such as "was dismissed". */
void leader_lose_guest_locked(struct leader_server *r, struct guest *g, const char *how);
/* Queues the list of documents for the guest, unless it has that list. */
void leader_list_documents_locked(const struct leader_server *r, struct guest *g);

#endif
