/* Tracks the child processes of a run on all computers, and waits for their events. */
#ifndef P2PDI_EXPERIMENT_RUN_LOOP_H
#define P2PDI_EXPERIMENT_RUN_LOOP_H

#include "event.h"
#include "leader_server.h"
#include "local_peers.h"

#include "p2pdi/experiment/experiment.h"

/* The state that all runs of an experiment share. */
struct experiment_runner {
    struct experiment_config cfg; /* the configuration, with all defaults filled in */
    struct documents docs;
    char temp_dir[512];  /* the experiment's temporary directory */
    uint64_t up_bps;     /* each peer's --up; 0: no limit */
    bool is_interactive; /* the user runs the last peer (experiment_run_interactive) */
    struct local_peers local_peers;
    struct leader_server *leader_server; /* NULL if no guest can join */
    /* The following members are valid during experiment_execute. */
    struct experiment *result;
    int64_t timeout_s; /* time limit of one run */
    size_t run_number, run_count;
    bool is_run_checked;     /* the current run's results are final, even if a later step fails */
    int64_t min_total_us;    /* lower bound for all runs together; 0: unknown */
    size_t culprit_computer; /* number of the guest that caused the failure; 0 if no guest did */
};

/*
 * Sends queued orders, polls briefly, and calls `on_report` for each report from a guest. Returns
 * DI_CANCELLED if cfg.interrupt_fd is readable.
 */
enum di_err experiment_poll(struct experiment_runner *runner, experiment_report_fn *on_report,
                            void *arg);
/* Formats an error message into `why`, and returns err. */
enum di_err experiment_fail(char why[DI_LONG_WHY_SIZE], enum di_err err, const char *fmt, ...)
    DI_PRINTF(3, 4);
/*
 * Blames a failure on `computer`: writes its name and `reason` into `why`, and returns DI_REMOTE.
 */
enum di_err experiment_blame_computer(struct experiment_runner *runner, size_t computer,
                                      const char *reason, char why[DI_LONG_WHY_SIZE]);

#define MISSED_ALL UINT64_MAX

/* What the leader knows about one child process, mostly from the child's events. */
struct child_state {
    char name[160]; /* for messages: "P3", "P3 on anna (192.0.2.7)" or "the registration server" */
    size_t computer;
    struct addr addr; /* where the child listens */
    uint32_t peer_id; /* the peer's id at the registration server */
    bool has_tunnels;
    /* The address at which this peer sees each other peer; port 0: not reported yet. */
    struct addr peer_addrs[EXPERIMENT_PEERS_MAX];
    /* Last peer or RFC count reported by each kind of event; 1 for events without a count. */
    uint64_t event_counts[EXPERIMENT_EVENT_KINDS];
    int64_t last_complete_at_us;
    int64_t *
        download_start_us; /* for each document, the time of its first `start` event; 0: none yet */
    /*
     * The computer's clock minus the child's. The smallest sample is kept, since it includes the
     * least reporting delay.
     */
    int64_t clock_offset_us;
    bool is_exit_expected; /* the child was ordered to exit */
    char last_error[300];
    size_t files_expected; /* documents that the peer must have by the end of this round */
    /* The following members describe the current step. */
    struct experiment_message current_order;
    char holder_addr[ADDR_TEXT_SIZE]; /* the text of an EXPERIMENT_MSG_GET order */
    int64_t retry_at_us;              /* when to resend the order; 0: no retry scheduled */
    /* Time of the first failed download since the last success; 0: none. */
    int64_t first_failure_at_us;
    uint64_t
        unresponsive_peer_mask; /* a bit per peer that has not responded to this one, or MISSED_ALL */
};

struct run {
    struct experiment_runner *runner;
    enum experiment_task task;
    struct experiment_run *result;
    char *why;
    int64_t deadline_us;
    int64_t start_us; /* when the leader sent the start signal */
    /* When each computer got the start signal, by its own clock. */
    int64_t computer_start_us[EXPERIMENT_COMPUTERS_MAX];
    struct child_state children[CHILDREN_MAX];
    enum experiment_event_kind awaited_event; /* the event that ends the current step */
    struct experiment_progress progress;
    int64_t last_progress_at_us;
};

size_t run_peer_count(const struct run *r);
/*
 * Returns the address at which the requester sees the holder. Behind NAT, it differs from the
 * holder's listening address.
 */
const struct addr *run_holder_addr(const struct run *r, size_t requester, size_t holder);
void run_enter_phase(struct run *r, enum experiment_phase phase);
enum di_err run_send_order(struct run *r, size_t computer, const struct experiment_message *m);
/* Handles a report from a computer. `arg` is the struct run. */
experiment_report_fn run_on_report;

/*
 * Wait until the RS has sent an event of that kind, or until every peer has sent one with a count
 * of at least `min_count`. If a peer fails or reports a lower count, its order is resent after a
 * pause. Only downloading, and starting with guests, may take longer than WAIT_EXPERIMENT_STEP. Both
 * return DI_TIMEOUT, DI_CANCELLED, or the error caused by a child's events or exit. r->why then
 * holds the message, which includes `step_name`.
 */
enum di_err run_wait_rs(struct run *r, enum experiment_event_kind kind, const char *step_name);
enum di_err run_wait_peers(struct run *r, enum experiment_event_kind kind, uint64_t min_count,
                           const char *step_name);

#endif
