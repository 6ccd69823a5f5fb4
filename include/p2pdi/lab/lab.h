/*
 * The laboratory: one RS and N peers as real processes of this program, driven through their batch
 * interface, measured by their events. They run on loopback, or on the computers that have joined.
 * The computer that invites is the leader; the others are its guests. One thread at a time.
 */
#ifndef P2PDI_LAB_LAB_H
#define P2PDI_LAB_LAB_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/experiment.h"

#define LAB_FILES_MAX 1000000
/* What a peer says if its own disk fails. Then lab_run's why has these words. */
#define LAB_UNSTORED "a download cannot be stored"
#define LAB_WRONG_CODE "the code is wrong" /* one of the reasons why a leader refuses a guest */

/* Called when something has changed, at most 30 times a second. */
typedef void lab_progress_fn(void *arg, const struct experiment_progress *p);

struct lab_config {
    unsigned tasks;     /* EXPERIMENT_BITs */
    const char *rfcs;   /* a library; NULL: documents are generated from the seed */
    size_t peers;       /* 2 to EXPERIMENT_PEERS_MAX; 0: 6, or one a computer */
    size_t machines;    /* computers, this one included; 0 or 1: nobody can join */
    struct addr listen; /* for them; all zero: any address, and a free port */
    size_t repeat;      /* runs of each task; 0: 1 */
    size_t files;  /* each peer downloads, a multiple of peers - 1; 0: ten from each other peer */
    uint64_t seed; /* of documents and of their distribution over the peers */
    uint64_t size_bytes; /* of each generated document; 0: sizes like those of real RFCs */
    int64_t timeout_s;   /* of a run, besides what limited links need; 0: WAIT_LAB_RUN */
    uint64_t up_bps;     /* each peer sends at most so many bytes a second; 0: any amount, or: */
    /* Peers send no faster than a centralised run of so many seconds needs; 0: without limit. */
    int64_t centralised_s;
    const char *program;          /* what to run as `PROGRAM rs ...`; NULL: this program */
    int interrupt_fd;             /* readable (never read): stop and clean up; -1: none */
    lab_progress_fn *on_progress; /* may be NULL */
    void *arg;
};

/* A configuration with the defaults above, all tasks. */
void lab_config_init(struct lab_config *cfg);
/*
 * That of the demo: generated documents, enough of them and slow enough to watch; centralised,
 * distributed, swarm.
 */
void lab_config_init_demo(struct lab_config *cfg);

struct lab;

/*
 * Makes the documents ready, and lets guests join if cfg has several machines. Copies cfg. On failure
 * why says what went wrong and what to do about it. The caller ignores SIGPIPE, as a child may end
 * early. DI_INVALID: the configuration; DI_NOT_FOUND: too few documents; errors of the system.
 */
enum di_err lab_open(const struct lab_config *cfg, struct lab **out, char why[DI_LONG_WHY_SIZE])
    DI_MUST_CHECK;
/* Removes all temporary files. The guests get trouble, which is "" if all went well. NULL is fine. */
void lab_close(struct lab *lab, const char *trouble);
/* Replaces these members of the configuration. */
void lab_observe(struct lab *lab, int interrupt_fd, lab_progress_fn *on_progress, void *arg);
/* Takes the rate and the documents that e proposes for a fair repeat. After a failure only lab_close may follow. */
enum di_err lab_make_fair(struct lab *lab, const struct experiment *e, char why[DI_LONG_WHY_SIZE])
    DI_MUST_CHECK;

/*
 * Runs the tasks with the guests that are there, and fills *out. Call experiment_fini also after a
 * failure: then *out has what was measured before it. No process is left on any path. If a guest
 * caused the failure, out->lost names it, and another call runs without it.
 * DI_MISMATCH: a peer published something that is not the source's; DI_CANCELLED: interrupt_fd;
 * DI_TIMEOUT; DI_PROTOCOL: a child failed or said something unexpected; DI_REMOTE: a guest is gone or
 * cannot be reached; errors of the system.
 */
enum di_err lab_run(struct lab *lab, struct experiment *out, char why[DI_LONG_WHY_SIZE])
    DI_MUST_CHECK;

/*
 * Starts an RS and all peers but one, each with its share of the documents behind a slow link. Then
 * it runs the last peer on the terminal, with an empty library, until the user quits. No process is
 * left on any path. Errors as for lab_run. Only lab_close may follow.
 */
enum di_err lab_hand_over(struct lab *lab, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

/* With several machines: what the guests need, "HOST:PORT/CODE". */
const char *lab_invitation(const struct lab *lab);
/* With several machines: copies the guests that are there, and returns how many they are. */
size_t lab_guests(struct lab *lab, struct experiment_computer *out);
/* Has the guests show these lines, if there are guests. */
void lab_announce(struct lab *lab, struct slice text);

/* ---- a guest --------------------------------------------------------------------------------- */

struct net_waker;

struct lab_join_config {
    const char *invitation;
    struct net_waker *cancel; /* woken: leave and clean up */
    /* This computer will use at most so many bytes of its disk, all in dir. */
    void (*on_joined)(void *arg, const char *dir, uint64_t bytes);
    lab_progress_fn *on_progress; /* of its own peers; may be NULL */
    void (*on_result)(void *arg, const char *line);
    void *arg;
};

/* Splits "HOST:PORT/CODE". false: it has another form. */
bool lab_split_invitation(const char *invitation, struct slice *host, uint16_t *port,
                          struct slice *code);
/*
 * Runs peers for the leader until it ends the experiment. No process and no temporary file is left
 * on any path. DI_ACCESS: the leader refused; DI_REMOTE: its experiment failed; DI_CANCELLED; errors
 * of the network and the system. *was_dropped: the connection ended while no run was under way,
 * as when this computer sleeps. It may join again, with a new cfg->cancel.
 */
enum di_err lab_join(const struct lab_join_config *cfg, bool *was_dropped,
                     char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

/* ---- generated documents --------------------------------------------------------------------- */

/* A number for generated documents that no RFC has: the first one. */
#define LAB_RFC_FIRST 90001
/*
 * Appends a document of an RFC's shape (a head, sections, pages of 58 lines) and, over many
 * numbers, of the real ones' sizes (median 45 KB, 5 KB to 500 KB). The same seed and number give
 * the same bytes anywhere. Errors stick in out.
 */
void lab_generate_rfc(uint64_t seed, uint32_t number, struct buf *out);
/* The same with exactly so many bytes, from EXPERIMENT_SIZE_MIN to EXPERIMENT_SIZE_MAX. */
void lab_generate_sized(uint64_t seed, uint32_t number, size_t bytes, struct buf *out);

#endif
