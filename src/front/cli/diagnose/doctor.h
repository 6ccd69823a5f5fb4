/* What the checks of `p2pdi doctor` share. Main thread. */
#ifndef P2PDI_CLI_DOCTOR_H
#define P2PDI_CLI_DOCTOR_H

#include "p2pdi/front/setup/setup.h"

/* The result of a check is an exit code, or a note: good to know, but it prevents nothing. */
#define NOTE (-1)

struct doctor {
    const struct where *where;
    const struct options *options;
    struct events *events;
    struct asker *asker;
    struct peer *peer;      /* NULL: could not be started */
    struct state_dir state; /* lock_fd -1: could not be opened */
    struct addr servers[PEER_RS_MAX];
    size_t server_count;
    size_t answer_count;
    const struct addr *answered; /* one of the servers; NULL: none */
    bool is_stranger;            /* it was found in this network, and the user has not chosen it */
    enum cli_exit code;
};

/* Prints the result of a check, and keeps the exit code of a failure. fmt is for what was found. */
void doctor_report(struct doctor *d, int result, const char *name, const char *hint,
                   const char *fmt, ...) DI_PRINTF(5, 6);
void doctor_fail_problem(struct doctor *d, enum cli_exit code, const char *name,
                         const struct problem *p);

/* Check the two directories (doctor_disks.c). The first one opens d->state. */
void doctor_check_state(struct doctor *d);
void doctor_check_library(struct doctor *d);
/* Check the signed list that is here, and those of the peers of d->answered (doctor_list.c). */
void doctor_check_list(struct doctor *d);
void doctor_check_signers(struct doctor *d);
/* Says whether a peer would take its link for Wi-Fi (doctor_link.c). */
void doctor_check_link(struct doctor *d);
/* Tries the direct way to some peers of d->answered (doctor_peers.c). */
void doctor_check_peers(struct doctor *d);

#endif
