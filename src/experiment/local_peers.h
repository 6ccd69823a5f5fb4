/*
 * One computer's part of an experiment: runs peers on the leader's orders, and reports their
 * output. This module builds the peers' command lines and batch commands itself, so an order can
 * only select one of the steps of an experiment. Single-threaded.
 */
#ifndef P2PDI_EXPERIMENT_LOCAL_PEERS_H
#define P2PDI_EXPERIMENT_LOCAL_PEERS_H

#include "child.h"
#include "documents.h"
#include "message.h"

#include "p2pdi/common/base/addr.h"

#define RS EXPERIMENT_PEERS_MAX /* the registration server's index among the children */
#define EXTRA_PEER (RS + 1)     /* index of the peer whose messages are recorded for the report */
#define CHILDREN_MAX (EXTRA_PEER + 1)
#define LOCAL_PEERS_FDS ((size_t)2 * CHILDREN_MAX)

struct local_peers {
    /* The caller sets these after local_peers_init. */
    const char *program;
    const char *temp_dir; /* the experiment's temporary directory */
    const struct documents *docs;
    size_t total_peer_count; /* number of peers on all computers together */
    /* This computer's address, and the leader's address as seen from this computer. */
    struct addr own_addr, leader_addr;
    bool is_multi_host; /* other computers take part */
    experiment_report_fn *on_report;
    void *arg;

    char run_dir[600]; /* directory of the current task; "" if no task is under way */
    enum experiment_task task;
    uint64_t up_bps;
    struct child child[CHILDREN_MAX];
};

void local_peers_init(struct local_peers *s);
/* Kills the children and removes their files, so that another task can start. */
void local_peers_reset(struct local_peers *s);

/*
 * Executes an order. Returns DI_PROTOCOL if the order is not for the local peers, or is out of
 * sequence. Can also return DI_MISMATCH, an error from `on_report`, or a system error.
 */
enum di_err local_peers_execute_order(struct local_peers *s, const struct experiment_message *order,
                                      char why[DI_LONG_WHY_SIZE]);
/*
 * Starts the registration server as a child, whose events are reported like a peer's. Only for a
 * leader without guests, after EXPERIMENT_MSG_TASK.
 */
enum di_err local_peers_start_rs(struct local_peers *s, char why[DI_LONG_WHY_SIZE]);
void local_peers_stop_rs(const struct local_peers *s);
/*
 * Starts the extra peer, which sends one request of each kind and then exits. It downloads `rfc`
 * from P0, whose ID is `p0_id` and whose upload limit is lifted. Leader only.
 */
enum di_err local_peers_start_extra_peer(struct local_peers *s, uint16_t rs_port, uint32_t p0_id,
                                         uint32_t rfc, char why[DI_LONG_WHY_SIZE]);

/*
 * Polls the children briefly, and reports their output. Also polls the caller's two descriptors
 * (-1: none), and sets their revents.
 */
enum di_err local_peers_poll(struct local_peers *s, struct pollfd others[2]);
/*
 * Runs the last peer of the task interactively, until it exits or interrupt_fd is readable. The
 * children's events are not reported meanwhile, so the user may kill one of them.
 */
enum di_err local_peers_run_interactive(struct local_peers *s, uint16_t rs_port, int interrupt_fd,
                                        char why[DI_LONG_WHY_SIZE]);

#endif
