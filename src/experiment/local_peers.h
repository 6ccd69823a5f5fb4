/*
 * A station is one computer's part of an experiment: it runs peers as the leader orders, and reports
 * what they say. It makes their command lines and commands itself. So an order can only choose among
 * the steps of an experiment. One thread.
 */
#ifndef P2PDI_EXPERIMENT_LOCAL_PEERS_H
#define P2PDI_EXPERIMENT_LOCAL_PEERS_H

#include "child.h"
#include "documents.h"
#include "message.h"

#include "p2pdi/common/base/addr.h"

#define RS EXPERIMENT_PEERS_MAX /* the registration server's index among the children */
#define EXTRA_PEER (RS + 1)     /* the index of the peer that records the messages */
#define CHILDREN (EXTRA_PEER + 1)
#define LOCAL_PEERS_FDS ((size_t)2 * CHILDREN)

struct local_peers {
    /* The caller sets these after local_peers_init. */
    const char *program;
    const char *dir; /* the experiment's temporary directory */
    const struct documents *docs;
    size_t peers; /* number of peers on all computers together */
    /* Addresses of this computer, and of the leader as a guest reaches it. */
    struct addr own, leader;
    bool is_spread; /* other computers take part */
    experiment_report_fn *report;
    void *arg;

    char run_dir[600]; /* directory of the current task; "" if no task is under way */
    enum experiment_task task;
    uint64_t up_bps;
    struct child child[CHILDREN];
};

void local_peers_init(struct local_peers *s);
/* Kills the children and removes their files. The station can begin another task. */
void local_peers_reset(struct local_peers *s);

/*
 * Carries out an order. Returns DI_PROTOCOL if the order is not for a station, or comes at the wrong
 * time. Other errors are DI_MISMATCH, those of the callback `report`, and those of the system.
 */
enum di_err local_peers_obey(struct local_peers *s, const struct experiment_message *order,
                             char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/*
 * Starts the registration server as a child, whose events are reported like a peer's. Only for a
 * leader without guests, after EXPERIMENT_MSG_TASK.
 */
enum di_err local_peers_start_rs(struct local_peers *s, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
void local_peers_end_rs(const struct local_peers *s);
/*
 * Starts the extra peer, which sends one request of each kind and then exits. It downloads `rfc`
 * from P0, which has the ID `p0_id` and loses its upload limit. Only for the leader.
 */
enum di_err local_peers_start_extra_peer(struct local_peers *s, uint16_t rs_port, uint32_t p0_id,
                                         uint32_t rfc, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

/*
 * Waits a moment for the children, and reports what they said. Also waits for the two descriptors
 * of the caller (-1: none), and sets their revents.
 */
enum di_err local_peers_listen(struct local_peers *s, struct pollfd others[2]) DI_MUST_CHECK;
/*
 * Runs a peer with an empty library on the terminal, until it ends or interrupt_fd is readable. The
 * children are not reported meanwhile, so the user may end one of them.
 */
enum di_err local_peers_host_user(struct local_peers *s, uint16_t rs_port, int interrupt_fd,
                                  char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

#endif
