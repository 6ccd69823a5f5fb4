/*
 * Runs the experiment: one registration server (RS) and N peers as real processes of this program,
 * driven through their batch interface, measured by their events. They run on loopback, or on the
 * computers that have joined. The computer that invites is the leader; the others are its guests. One
 * thread at a time.
 */
#ifndef P2PDI_EXPERIMENT_EXPERIMENT_H
#define P2PDI_EXPERIMENT_EXPERIMENT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/experiment.h"

#define EXPERIMENT_FILES_MAX 1000000
/* A peer's error message if its own disk fails. experiment_execute then has these words in `why`. */
#define EXPERIMENT_UNSTORED "a download cannot be stored"
#define EXPERIMENT_WRONG_CODE                                                                      \
    "the code is wrong" /* one of the reasons why a leader refuses a guest */

/* Called when something has changed, at most 30 times a second. */
typedef void experiment_progress_fn(void *arg, const struct experiment_progress *p);

struct experiment_config {
    unsigned tasks;     /* the tasks to run: an EXPERIMENT_BIT for each */
    const char *rfcs;   /* directory with the RFCs to use; NULL: generate them from the seed */
    size_t peers;       /* 2 to EXPERIMENT_PEERS_MAX; 0 means 6, or `machines` if that is more */
    size_t machines;    /* number of computers, this one included; 0 or 1: no guest can join */
    struct addr listen; /* where guests connect; all zero: any address, and a free port */
    size_t repeat;      /* runs of each task; 0 means one run */
    /* How many files each peer downloads: a multiple of peers - 1; 0: ten from each other peer. */
    size_t files;
    bool may_reduce_files; /* use fewer files if `peers` or the directory `rfcs` requires it */
    uint64_t seed;         /* chooses the documents and their distribution over the peers */
    uint64_t size_bytes;   /* size of each generated document; 0: sizes like those of real RFCs */
    /* Time limit of a run, to which the time for slow links is added; 0: WAIT_LAB_RUN. */
    int64_t timeout_s;
    uint64_t up_bps; /* each peer's upload limit in bytes a second; 0: centralised_s decides */
    /* Without up_bps, limits uploads so that a centralised run takes this long; 0: no limit. */
    int64_t centralised_s;
    bool records; /* record the indexes and protocol messages after the first run's timed part */
    const char *program; /* what to run as `PROGRAM rs ...`; NULL: this program */
    /* When this becomes readable, the lab stops and cleans up. It is never read; -1: none. */
    int interrupt_fd;
    experiment_progress_fn *on_progress; /* may be NULL */
    void *arg;
};

/* Sets the defaults, which run all tasks. */
void experiment_config_init(struct experiment_config *cfg);
/*
 * Sets the demo's configuration: the tasks centralised, best case and swarm, with generated documents.
 * There are enough documents, and the links are slow enough, for the user to watch.
 */
void experiment_config_init_demo(struct experiment_config *cfg);

struct experiment_runner;

/*
 * Makes the documents ready, and lets guests join if cfg has several machines. Copies cfg. On failure
 * `why` says what went wrong and what to do about it. The caller ignores SIGPIPE, as a child may end
 * early. DI_INVALID: the configuration is wrong; DI_NOT_FOUND: too few documents; errors of the
 * system. *tmpdir_failed: the temporary directory could not be created.
 */
enum di_err experiment_open(const struct experiment_config *cfg, struct experiment_runner **out,
                            bool *tmpdir_failed, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/* Removes all temporary files, and sends the guests `trouble`: "" if all went well. lab may be NULL. */
void experiment_close(struct experiment_runner *lab, const char *trouble);
/* Replaces interrupt_fd, on_progress and arg in the lab's configuration. */
void experiment_observe(struct experiment_runner *lab, int interrupt_fd,
                        experiment_progress_fn *on_progress, void *arg);
/*
 * Adopts the upload limit and the document size that `e` proposes for a fair repeat of the experiment.
 * After a failure only experiment_close may follow.
 */
enum di_err experiment_make_fair(struct experiment_runner *lab, const struct experiment *e,
                                 char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

/*
 * Runs the tasks with the guests that are there, and fills *out. Call experiment_fini also after a
 * failure: then *out has what was measured before it. No process is left on any path. If a guest
 * caused the failure, out->lost names it, and another call runs without it. DI_MISMATCH: a peer
 * published a file that differs from the original; DI_CANCELLED: interrupt_fd became readable;
 * DI_TIMEOUT; DI_PROTOCOL: a child failed or said something unexpected; DI_REMOTE: a guest is gone or
 * cannot be reached; errors of the system.
 */
enum di_err experiment_execute(struct experiment_runner *lab, struct experiment *out,
                               char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

/*
 * Starts an RS and all peers but one, each with its share of the documents behind a slow link. Then
 * it runs the last peer on the terminal, with an empty library, until the user quits. No process is
 * left on any path. Errors as for experiment_execute. Only experiment_close may follow.
 */
enum di_err experiment_hand_over(struct experiment_runner *lab, char why[DI_LONG_WHY_SIZE])
    DI_MUST_CHECK;

/* Returns the "HOST:PORT/CODE" with which guests join. Only for a lab with several machines. */
const char *experiment_invitation(const struct experiment_runner *lab);
/* Describes the connected guests in `out`, and returns their number. Only for several machines. */
size_t experiment_guests(struct experiment_runner *lab, struct experiment_computer *out);
/* Sends these lines to all guests, which show them to their users. */
void experiment_announce(struct experiment_runner *lab, struct slice text);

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
 * Runs peers for the leader until it ends the experiment. No process and no temporary file is left
 * on any path. DI_ACCESS: the leader refused; DI_REMOTE: its experiment failed; DI_CANCELLED; errors
 * of the network and the system. *was_dropped: the connection ended while no run was under way,
 * as when this computer sleeps. It may join again, with a new cfg->cancel. *tmpdir_failed is as for
 * experiment_open.
 */
enum di_err experiment_join(const struct experiment_join_config *cfg, bool *was_dropped,
                            bool *tmpdir_failed, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

/* ---- generated documents --------------------------------------------------------------------- */

/* Generated documents are numbered from here on. No real RFC has such a number. */
#define EXPERIMENT_RFC_FIRST 90001
/*
 * Appends a document that looks like an RFC: a header, sections, pages of 58 lines. The sizes vary
 * like those of real RFCs (median 45 KB, 5 KB to 500 KB). The same seed and number give the same bytes
 * on any machine. buf_status(out) tells of errors.
 */
void experiment_generate_rfc(uint64_t seed, uint32_t number, struct buf *out);
/* Works like experiment_generate_rfc, but writes exactly `bytes`: EXPERIMENT_SIZE_MIN to EXPERIMENT_SIZE_MAX. */
void experiment_generate_sized(uint64_t seed, uint32_t number, size_t bytes, struct buf *out);

#endif
