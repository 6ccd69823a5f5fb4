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
    char dir[512];                       /* the experiment's temporary directory */
    uint64_t up_bps;                     /* each peer's --up; 0: no limit */
    bool is_by_hand;                     /* the user runs the last peer (experiment_hand_over) */
    struct local_peers station;          /* runs the peers of this computer */
    struct leader_server *leader_server; /* NULL if no guest can join */
    /* The next members are valid during experiment_execute. */
    struct experiment *out;
    int64_t timeout_s; /* time limit of one run */
    size_t run, runs;
    bool is_run_checked; /* the current run's results are final, even if a later step fails */
    int64_t least_us;    /* the least time that all runs together need; 0: not known */
    size_t culprit;      /* number of the guest that caused the failure; 0 if no guest did */
};

/*
 * Sends queued orders, waits a moment, and calls `take` for each report of a guest. Returns
 * DI_CANCELLED if cfg.interrupt_fd is readable.
 */
enum di_err experiment_listen(struct experiment_runner *lab, experiment_report_fn *take, void *arg)
    DI_MUST_CHECK;
/* Formats an error message into `why`, and returns err. */
enum di_err experiment_fail(char why[DI_LONG_WHY_SIZE], enum di_err err, const char *fmt, ...)
    DI_PRINTF(3, 4);
/* Blames a failure on that computer: writes its name and `what` into `why`, and returns DI_REMOTE. */
enum di_err experiment_blame(struct experiment_runner *lab, size_t computer, const char *what,
                             char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

#define MISSED_ALL UINT64_MAX

/* What the leader knows about one child process, mostly from the child's events. */
struct child_state {
    char name[160]; /* for messages: "P3", "P3 on anna (192.0.2.7)" or "the registration server" */
    size_t computer;
    struct addr addr; /* where the child listens */
    uint32_t id;      /* the peer's id at the registration server */
    bool has_tunnels;
    /* The address under which this peer knows each other peer; port 0: not reported yet. */
    struct addr sees[EXPERIMENT_PEERS_MAX];
    /* For each kind of event, the last reported count of peers or RFCs. Kinds without a count get 1. */
    uint64_t said[EXPERIMENT_EVENT_KINDS];
    int64_t last_complete_t_us;
    int64_t *start_t_us; /* for each document, the time of its first `start` event; 0: none yet */
    /*
     * The computer's clock minus the child's. The smallest value seen is kept, since it has the least
     * delay.
     */
    int64_t clock_offset_us;
    bool may_end; /* the child was told to end */
    char complaint[300];
    size_t files_due; /* how many documents the peer must have got at the end of this round */
    /* The next members describe the current step. */
    struct experiment_message order;
    char holder
        [ADDR_TEXT_SIZE]; /* the holder's address, which is the text of a EXPERIMENT_MSG_GET order */
    int64_t repeat_us;    /* when the order is given again; 0: no repeat is planned */
    int64_t failed_us;    /* when a download first failed since the last success; 0: none has */
    uint64_t missed;      /* a bit for each peer that this peer has not heard from, or MISSED_ALL */
};

struct run {
    struct experiment_runner *lab;
    enum experiment_task task;
    struct experiment_run *out;
    char *why;
    int64_t deadline_us;
    int64_t start_us; /* when the leader sent the start signal */
    /* When each computer got the start signal, by its own clock. */
    int64_t started_us[EXPERIMENT_COMPUTERS_MAX];
    struct child_state told[CHILDREN];
    enum experiment_event_kind awaited; /* the event that ends the current step */
    struct experiment_progress progress;
    int64_t shown_us;
};

size_t run_peers(const struct run *r);
/*
 * Returns the address under which the asker knows the holder. Behind NAT the holder listens on another
 * one.
 */
const struct addr *run_address(const struct run *r, size_t asker, size_t holder);
void run_enter_phase(struct run *r, enum experiment_phase phase);
enum di_err run_order(struct run *r, size_t computer, const struct experiment_message *m)
    DI_MUST_CHECK;
/* Handles a report of a computer. `arg` is the struct run. */
experiment_report_fn run_on_report;

/*
 * These two wait until the RS has sent an event of that kind, or every peer has sent one with a count
 * of at least `least`. A peer that fails, or reports less, gets its order again after a pause. Only
 * downloading, and starting with guests, may take longer than WAIT_LAB_STEP. They return DI_TIMEOUT,
 * DI_CANCELLED, or the error that a child's events or exit have caused. r->why then has the message,
 * in which `what` names the step.
 */
enum di_err run_wait_rs(struct run *r, enum experiment_event_kind kind, const char *what)
    DI_MUST_CHECK;
enum di_err run_wait_peers(struct run *r, enum experiment_event_kind kind, uint64_t least,
                           const char *what) DI_MUST_CHECK;

#endif
