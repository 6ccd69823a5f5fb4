/*
 * Runs the experiment: one registration server (RS) and N peers as real processes of this program,
 * driven through their batch interface and measured from their events. They run on loopback, or on
 * the computers that have joined. The inviting computer is the leader; the others are its guests.
 * Use from one thread at a time.
 */
#ifndef P2PDI_EXPERIMENT_EXPERIMENT_H
#define P2PDI_EXPERIMENT_EXPERIMENT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/experiment.h"

#define EXPERIMENT_FILES_MAX 1000000
/* A peer's error message when its own disk fails. experiment_execute includes it in `why`. */
#define EXPERIMENT_STORE_FAILED "a download cannot be stored"
#define EXPERIMENT_WRONG_CODE                                                                      \
    "the code is wrong" /* one of the reasons why a leader refuses a guest */

/* Called when the progress changes, at most 30 times per second. */
typedef void experiment_progress_fn(void *arg, const struct experiment_progress *p);

struct experiment_config {
    unsigned task_mask;  /* the tasks to run: an EXPERIMENT_BIT for each */
    const char *rfc_dir; /* directory with the RFCs to use; NULL: generate them from the seed */
    size_t peers;        /* 2 to EXPERIMENT_PEERS_MAX; 0 means 6, or `machines` if that is more */
    size_t machines;     /* number of computers, this one included; 0 or 1: no guest can join */
    /* Address on which to listen for guests; all zero means any address and a free port. */
    struct addr listen;
    size_t repeat_count; /* runs of each task; 0 means one run */
    /* Files per downloading peer, a multiple of peers - 1; 0 means ten from each other peer. */
    size_t files_per_peer;
    bool may_reduce_files; /* use fewer files if `peers` or `rfc_dir` requires it */
    uint64_t seed;         /* chooses the documents and their distribution over the peers */
    uint64_t size_bytes;   /* size of each generated document; 0: realistic RFC sizes */
    /* Time limit of a run, before the allowance for slow links is added; 0: WAIT_EXPERIMENT_RUN. */
    int64_t timeout_s;
    uint64_t up_bps; /* each peer's upload limit in bytes/s; 0: no limit */
    /* If not 0, raises up_bps to the rate at which a centralised run takes this long. */
    int64_t centralised_target_s;
    bool
        should_record; /* record the indexes and protocol messages after the first run's timed part */
    const char *program; /* executable for the child processes; NULL: this program */
    /* When this becomes readable, the experiment stops and cleans up. Never read; -1: none. */
    int interrupt_fd;
    experiment_progress_fn *on_progress; /* may be NULL */
    void *arg;
};

/* Initialises cfg with the defaults, which select all tasks and no upload limit. */
void experiment_config_init(struct experiment_config *cfg);
/* Selects an upload limit that suits the documents and makes the peers' links the bottleneck. */
void experiment_config_derive_limit(struct experiment_config *cfg);
/*
 * Initialises cfg for the demo: the centralised, best-case and swarm tasks with generated
 * documents. The document count and link rates make the runs slow enough to watch.
 */
void experiment_config_init_demo(struct experiment_config *cfg);

struct experiment_runner;

/*
 * Prepares the documents, and lets guests join if cfg has several machines. Copies cfg. On failure,
 * `why` describes the problem and its remedy. The caller must ignore SIGPIPE, because a child may
 * exit early. DI_INVALID: bad configuration; DI_NOT_FOUND: too few documents; or a system error.
 * Sets *tmpdir_failed if the temporary directory could not be created.
 */
enum di_err experiment_open(const struct experiment_config *cfg, struct experiment_runner **out,
                            bool *tmpdir_failed, char why[DI_LONG_WHY_SIZE]);
/*
 * Removes all temporary files, and sends `error` to the guests ("" on success). `runner` may be
 * NULL.
 */
void experiment_close(struct experiment_runner *runner, const char *error);
/* Returns each peer's upload limit in bytes per second, or 0 if there is none. */
uint64_t experiment_up_bps(const struct experiment_runner *runner);
/* Replaces interrupt_fd, on_progress and arg in the runner's configuration. */
void experiment_set_observer(struct experiment_runner *runner, int interrupt_fd,
                             experiment_progress_fn *on_progress, void *arg);
/*
 * Adopts the upload limit and the document size that `e` proposes for a fair repeat of the
 * experiment. After a failure, only experiment_close may be called.
 */
enum di_err experiment_apply_fair_settings(struct experiment_runner *runner,
                                           const struct experiment *e, char why[DI_LONG_WHY_SIZE]);

/*
 * Runs the tasks with the connected guests, and fills *out. Call experiment_fini even after a
 * failure; *out then holds the partial results. Never leaves a process running. If a guest caused
 * the failure, out->lost_computer identifies it, and the next call runs without it. Besides
 * DI_TIMEOUT and system errors, it can return:
 *    DI_MISMATCH   a peer published a file that differs from the original
 *    DI_CANCELLED  interrupt_fd became readable
 *    DI_PROTOCOL   a child failed or produced unexpected output
 *    DI_REMOTE     a guest has left or is unreachable
 */
enum di_err experiment_execute(struct experiment_runner *runner, struct experiment *out,
                               char why[DI_LONG_WHY_SIZE]);

/*
 * Starts an RS and all peers of task 2 but one. Then runs the last peer interactively, behind a
 * slow link, until the user quits. Never leaves a process running.
 * Errors as for experiment_execute. Afterwards, only experiment_close may be called.
 */
enum di_err experiment_run_interactive(struct experiment_runner *runner,
                                       char why[DI_LONG_WHY_SIZE]);

/* Returns the "HOST:PORT/CODE" that guests use to join. Requires cfg.machines > 1. */
const char *experiment_invitation(const struct experiment_runner *runner);
/* Describes the connected guests in `out`, and returns their count. Requires cfg.machines > 1. */
size_t experiment_list_guests(struct experiment_runner *runner, struct experiment_computer *out);
/* Sends lines of text to all guests for display. */
void experiment_broadcast_text(struct experiment_runner *runner, struct slice text);

/* ---- a guest --------------------------------------------------------------------------------- */

struct net_waker;

struct experiment_join_config {
    const char *invitation;
    struct net_waker *cancel; /* waking this makes the guest leave and clean up */
    /* Called after joining: the experiment will use at most `bytes` of the disk, all in `dir`. */
    void (*on_joined)(void *arg, const char *dir, uint64_t bytes);
    experiment_progress_fn
        *on_progress; /* reports the progress of this guest's peers; may be NULL */
    void (*on_result)(void *arg, const char *line);
    void *arg;
};

/* Splits "HOST:PORT/CODE". Returns false if the invitation has another form. */
bool experiment_split_invitation(const char *invitation, struct slice *host, uint16_t *port,
                                 struct slice *code);
/*
 * Runs peers for the leader until it ends the experiment. Never leaves a process or a temporary
 * file behind. DI_ACCESS: the leader refused; DI_REMOTE: its experiment failed; DI_CANCELLED; or a
 * network or system error. Sets *was_dropped if the connection ended between runs, as when this
 * computer sleeps; the caller may then join again, with a new cfg->cancel. *tmpdir_failed is as for
 * experiment_open.
 */
enum di_err experiment_join(const struct experiment_join_config *cfg, bool *was_dropped,
                            bool *tmpdir_failed, char why[DI_LONG_WHY_SIZE]);

/* ---- generated documents --------------------------------------------------------------------- */

/* The number of the first generated document, well above any real RFC. */
#define EXPERIMENT_RFC_FIRST 90001
/*
 * Appends a document that looks like an RFC: a header, sections, pages of 58 lines. The sizes vary
 * like those of real RFCs (median 45 KB, 5 KB to 500 KB). The same seed and number give the same
 * bytes on any machine. Check buf_status(out) for errors.
 */
void experiment_generate_rfc(uint64_t seed, uint32_t number, struct buf *out);
/* Works like experiment_generate_rfc, but writes exactly `bytes`: EXPERIMENT_SIZE_MIN to EXPERIMENT_SIZE_MAX. */
void experiment_generate_sized(uint64_t seed, uint32_t number, size_t bytes, struct buf *out);

#endif
