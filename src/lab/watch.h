/* The children of a run on all computers, what they have told so far, and the loop that listens. */
#ifndef P2PDI_LAB_WATCH_H
#define P2PDI_LAB_WATCH_H

#include "event.h"
#include "leader_server.h"
#include "station.h"

#include "p2pdi/lab/lab.h"

/* Where all runs of an experiment take place. */
struct lab {
    struct lab_config cfg; /* with nothing left at "0: default" */
    struct documents docs;
    char dir[512];                       /* temporary */
    uint64_t up_bps;                     /* each peer's --up; 0: no limit */
    bool is_by_hand;                     /* see lab_hand_over */
    struct station station;              /* of this computer */
    struct leader_server *leader_server; /* NULL: nobody can join */
    /* During lab_run: */
    struct experiment *out;
    int64_t timeout_s; /* of a run */
    size_t run, runs;
    int64_t least_us; /* the bounds of all runs together; 0: not known */
    size_t culprit;   /* the computer because of which it failed; 0: no guest */
};

/* Sends queued orders, waits a moment, and gives take all reports. DI_CANCELLED: the interrupt. */
enum di_err lab_listen(struct lab *lab, lab_report_fn *take, void *arg) DI_MUST_CHECK;
/* Writes a sentence into why, and returns err. */
enum di_err lab_fail(char why[DI_LONG_WHY_SIZE], enum di_err err, const char *fmt, ...)
    DI_PRINTF(3, 4);
/* Writes the computer's name and what into why, and makes it the culprit. Returns DI_REMOTE. */
enum di_err lab_blame(struct lab *lab, size_t computer, const char *what,
                      char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

#define MISSED_ALL UINT64_MAX

/* What a child has told us. */
struct told {
    char name[160]; /* "P3", "P3 on anna (192.0.2.7)", "the RS" */
    size_t computer;
    struct addr addr; /* where it listens */
    uint32_t id;      /* at the RS */
    bool has_tunnels;
    struct addr sees[EXPERIMENT_PEERS_MAX]; /* see run_address; port 0: not told */
    /* By kind of event: how many peers or RFCs it knows; of other kinds 1 after the first event. */
    uint64_t said[LAB_EVENT_KINDS];
    int64_t last_complete_t_us;
    int64_t *start_t_us; /* of each document the last request's; 0: none seen */
    /* Its computer's clock - its own: the least seen, from the line with the least delay. */
    int64_t clock_offset_us;
    bool may_end; /* it was told to */
    char complaint[300];
    size_t files_due; /* how many documents it must have got at the end of this round */
    /* The current step: */
    struct lab_message order;
    char holder[ADDR_TEXT_SIZE]; /* the text of an order to get */
    int64_t repeat_us;           /* when the order is given again; 0: no repeat is planned */
    int64_t failed_us;           /* the first failed download since its last document; 0: none */
    uint64_t missed;             /* a bit for each peer that it has not heard from, or MISSED_ALL */
};

struct run {
    struct lab *lab;
    enum experiment_task task;
    struct experiment_run *out;
    char *why;
    int64_t deadline_us;
    int64_t start_us;                             /* when the start signals left */
    int64_t started_us[EXPERIMENT_COMPUTERS_MAX]; /* when each came, by that computer's clock */
    struct told told[CHILDREN];
    enum lab_event_kind awaited; /* the event that ends the current step */
    struct experiment_progress progress;
    int64_t shown_us;
};

size_t run_peers(const struct run *r);
/* Under which address does the asker know the holder? Behind NAT it is not where that one listens. */
const struct addr *run_address(const struct run *r, size_t asker, size_t holder);
void run_enter_phase(struct run *r, enum experiment_phase phase);
enum di_err run_order(struct run *r, size_t computer, const struct lab_message *m) DI_MUST_CHECK;
/* Takes a report; arg is the run. */
lab_report_fn run_on_report;

/*
 * Listens to all children until the RS, or every peer, has said at least that number (struct told).
 * A peer that fails, or says less, gets its order again after a pause.
 * Only downloading (LAB_EV_COMPLETE) may take longer than WAIT_LAB_STEP. r->why says what went
 * wrong: DI_TIMEOUT ("what took too long"), DI_CANCELLED, and what a child's lines or end amount
 * to.
 */
enum di_err run_wait_rs(struct run *r, enum lab_event_kind kind, const char *what) DI_MUST_CHECK;
enum di_err run_wait_peers(struct run *r, enum lab_event_kind kind, uint64_t least,
                           const char *what) DI_MUST_CHECK;

#endif
