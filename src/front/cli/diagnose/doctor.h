/* State and helpers shared by the checks of `p2pdi doctor`. Main thread. */
#ifndef P2PDI_CLI_DOCTOR_H
#define P2PDI_CLI_DOCTOR_H

#include "p2pdi/front/setup/setup.h"

/*
 * Result of a check that is informational rather than a failure. All other results are exit codes.
 */
#define NOTE (-1)

struct doctor {
    const struct cmd_context *context;
    const struct options *options;
    struct events *events;
    struct oneshot *client;
    struct peer *peer;      /* NULL: could not be started */
    struct state_dir state; /* its lock_fd is -1 if it could not be opened */
    struct addr servers[PEER_RS_MAX];
    size_t server_count;
    size_t responsive_count;
    const struct addr *responsive_server; /* the first server that responded, or NULL */
    bool is_unchosen_server;              /* the server was discovered, not chosen by the user */
    bool is_library_write_denied;         /* the user has no permission to write to the library */
    enum cli_exit exit_code;
};

/*
 * Prints the result of a check, and records the exit code of a failure. fmt describes the finding.
 */
void doctor_report(struct doctor *d, int result, const char *name, const char *hint,
                   const char *fmt, ...) DI_PRINTF(5, 6);
void doctor_report_problem(struct doctor *d, enum cli_exit code, const char *name,
                           const struct problem *p);

/*
 * These check the state directory and the library (doctor_disks.c). The first also opens d->state.
 */
void doctor_check_state_dir(struct doctor *d);
void doctor_check_library(struct doctor *d);
/*
 * These check the local signed list, and the lists that active peers offer (doctor_signed_list.c).
 */
void doctor_check_signed_list(struct doctor *d);
void doctor_check_signers(struct doctor *d);
/* Reports whether a peer would treat this machine's link as Wi-Fi (doctor_wifi.c). */
void doctor_check_wifi(struct doctor *d);
/* Tries to connect directly to some of the active peers (doctor_peers.c). */
void doctor_check_peers(struct doctor *d);

#endif
