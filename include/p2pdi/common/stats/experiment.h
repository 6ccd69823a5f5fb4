/*
 * The results of an experiment, which the lab fills in and the reports show, and its progress while
 * it runs. Pure.
 */
#ifndef P2PDI_STATS_EXPERIMENT_H
#define P2PDI_STATS_EXPERIMENT_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EXPERIMENT_PEERS_MAX 64
#define EXPERIMENT_COMPUTERS_MAX 61 /* the leader and its guests */
#define EXPERIMENT_REPEAT_MAX 99
/* Bytes of a generated document. Below the minimum, the heads of messages would set the pace. */
#define EXPERIMENT_SIZE_MIN 2000
#define EXPERIMENT_SIZE_MAX 10000000

/* X(NAME, values of --task, file name, title): in the order in which they run. */
#define EXPERIMENT_TASK_MAP(X)                                                                     \
    X(CENTRALISED, "1,centralised,centralized", "task1-centralised", "Task 1, centralised")        \
    X(BEST, "2,best", "task2-best", "Task 2, distributed, best case")                              \
    X(WORST, "2worst,worst", "task2-worst", "Task 2, distributed, worst case")                     \
    X(SWARM, "3,swarm", "task3-swarm", "Task 3, swarm")

enum experiment_task {
#define X(name, option, file, title) EXPERIMENT_##name,
    EXPERIMENT_TASK_MAP(X)
#undef X
        EXPERIMENT_TASKS
};

#define EXPERIMENT_BIT(task) (1u << (task))
#define EXPERIMENT_ALL ((1u << EXPERIMENT_TASKS) - 1)

/* "task1-centralised": names of files. */
const char *experiment_task_name(enum experiment_task task);
/* "Task 1, centralised". */
const char *experiment_task_title(enum experiment_task task);
/* A sentence: who holds what, and who asks whom. */
const char *experiment_task_line(enum experiment_task task);
/* The value of --task (a number, a name, "all", or several with commas) as EXPERIMENT_BITs. */
bool experiment_parse_tasks(struct slice s, unsigned *out);

/* One document that a peer downloaded. */
struct experiment_file {
    uint32_t rfc;
    uint32_t holder; /* the peer it came from: 0 is P0 */
    uint64_t bytes, wire_bytes;
    int64_t us;           /* from the request until it was there and verified */
    int64_t at_us;        /* when that was, since the run's start */
    int64_t own_us;       /* its individual time: us without the wait behind other files */
    int64_t published_us; /* when it was also safe on disk and offered to others */
    bool is_carried;      /* it passed through the leader, from one guest to another */
};

struct experiment_peer {
    struct experiment_file *files; /* in order of arrival; owned */
    size_t count;
    int64_t elapsed_us; /* the run's start (one for all peers) to its last document; 0 if none */
};

/* The link that has most to do in a round. The round takes at least bytes / bps. */
struct experiment_link {
    char name[40]; /* "from P0", "to P1's computer" */
    uint64_t bytes, bps;
    int64_t us;
};

struct experiment_run {
    enum experiment_task task;
    struct experiment_peer peer[EXPERIMENT_PEERS_MAX]; /* the first experiment.peers are used */
    int64_t interrupted_us; /* when it was cut short, since its start; 0: it ran to its end */
    int64_t bound_us;       /* the least time that the links allowed; 0: none is known */
    struct experiment_link busiest[EXPERIMENT_PEERS_MAX]; /* by round; their times make the bound */
    size_t rounds;
    int64_t skew_us; /* the computers got their start signals at most so far apart */
    uint64_t
        tunnelled[EXPERIMENT_COMPUTERS_MAX]; /* a bit for each guest that it reaches that way */
    bool is_unfair;                          /* its bound would be lower without tunnels */
};

struct experiment_computer {
    char name[128]; /* "anna (192.0.2.7)" */
    char machine[160];
    uint64_t up_bps, down_bps; /* of its link, measured before the start */
    bool is_carried;           /* some reach this guest only through the leader */
};

struct experiment {
    char machine[160];   /* "Linux 6.1 x86_64, 2 CPUs: Intel ..." */
    char version[64];    /* of p2pdi */
    char documents[256]; /* "60 RFCs from DIR", "60 generated documents" */
    int64_t started_s;   /* wall clock */
    uint64_t seed;
    uint64_t up_bps; /* what each peer might send a second; 0: any amount */
    size_t peers;
    size_t files;                                  /* that each downloading peer gets in a run */
    struct experiment_run *runs[EXPERIMENT_TASKS]; /* by task; NULL: not run to its end; owned */
    struct experiment_run *interrupted; /* with the documents that had come; NULL: none; owned */
    /* The times of all runs of a task, in their order. runs has the one with the median time. */
    int64_t repeat_us[EXPERIMENT_TASKS][EXPERIMENT_REPEAT_MAX];
    size_t repeats[EXPERIMENT_TASKS];
    size_t computers; /* 0: all peers ran on this machine; otherwise the first is the leader */
    struct experiment_computer computer[EXPERIMENT_COMPUTERS_MAX];
    size_t lost;             /* the computer because of which it ended early; 0: none */
    char failure[512];       /* why it ended early; "": it is complete */
    int64_t without_lost_us; /* the least time of a repeat without that computer; 0: not known */
    bool shares_channel;     /* one channel for all, as on Wi-Fi, has likely held the peers up */
    /* The repeat with experiment_fair_up_bps: */
    struct {
        int64_t least_us;    /* the sum of its bounds; 0: not known */
        uint64_t size_bytes; /* of each document; 0: the documents stay */
        char command[400];   /* that starts such an experiment; "" if the documents stay */
    } fair;
};

/* The computer that runs a peer. They take turns, so the leader has P0. */
static inline size_t experiment_computer_of(const struct experiment *e, size_t peer)
{
    return e->computers == 0 ? 0 : peer % e->computers;
}
/* The time of the slowest peer. */
int64_t experiment_run_us(const struct experiment_run *run);
/* Bytes that passed through the leader, from one guest to another. NULL is fine. */
uint64_t experiment_carried_bytes(const struct experiment_run *run);
/* Have tunnels raised the bound of some run? */
bool experiment_is_unfair(const struct experiment *e);
/* If tunnels or a shared channel have limited the peers: an --up at which they do not, in whole kB. Else 0. */
uint64_t experiment_fair_up_bps(const struct experiment *e);
/* Writes a least time, rounded down: "250 ms", "45 s", "2 min 53 s". Returns out. */
#define EXPERIMENT_TIME_SIZE 40
const char *experiment_time_text(int64_t us, char out[EXPERIMENT_TIME_SIZE]);
/* How many tasks were run to their ends. */
size_t experiment_runs(const struct experiment *e);
/* NULL is fine. */
void experiment_run_free(struct experiment_run *run);
void experiment_fini(struct experiment *e);

/* The phases of a run. */
enum experiment_phase {
    EXPERIMENT_PREPARING, /* documents are laid out, processes start and find each other */
    EXPERIMENT_RUNNING,
    EXPERIMENT_CHECKING, /* what arrived is compared with the source */
    EXPERIMENT_MEASURING /* before the first run: the speed of the links; nothing else is set */
};

struct experiment_progress {
    enum experiment_task task;
    enum experiment_phase phase;
    size_t run, runs;   /* this is the run-th (from 1) of so many */
    size_t peers;       /* bars to draw */
    size_t registered;  /* of them, with the RS */
    size_t files;       /* that each downloading peer gets */
    int64_t least_us;   /* that all runs take together; 0: not known */
    int64_t elapsed_us; /* since the run's start */
    uint64_t up_bps;    /* what each peer may send a second; 0: any amount */
    struct {
        size_t done;          /* of files */
        uint64_t bytes;       /* received */
        uint64_t sent;        /* of that, by all: what came from this one */
        const char *computer; /* its name, valid during the call; NULL: all run on this one */
        bool downloads;       /* false: only serves in this run */
        bool is_carried;      /* as its computer; known once it runs */
    } peer[EXPERIMENT_PEERS_MAX];
};

#endif
