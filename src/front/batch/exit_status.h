/* Derives the exit status and final messages of a finished `get` (docs/GET.md). Pure. */
#ifndef P2PDI_BATCH_EXIT_STATUS_H
#define P2PDI_BATCH_EXIT_STATUS_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/problem.h"
#include "p2pdi/library/companion/kind.h"

/* The hint that the dashboard shows instead of `p2pdi peers`. */
#define EXIT_STATUS_PEERS_HINT "press p to refresh the peer list"

struct exit_status_input {
    const struct get_request *request;
    const struct get_snapshot *snapshot;
    const struct problem
        *no_server_problem; /* why no server responded; needed if gaps.has_no_server */
    bool is_quiet;          /* -q was given */
    bool in_dashboard;      /* hints name the dashboard's keys instead of commands */
};

enum exit_status_line_kind {
    EXIT_STATUS_ERROR,         /* something is missing; only this kind has a cause and a hint */
    EXIT_STATUS_WARNING,       /* written to the log */
    EXIT_STATUS_NOTICE,        /* warns of an incomplete result; shown even with -q */
    EXIT_STATUS_INFO,          /* informational; hidden by -q */
    EXIT_STATUS_SILENT_SERVER, /* names a server that did not respond */
};

struct exit_status_line {
    enum exit_status_line_kind kind;
    union {
        struct problem error;
        struct unresponsive_server server;
        char message[512]; /* for EXIT_STATUS_WARNING, EXIT_STATUS_NOTICE and EXIT_STATUS_INFO */
    };
};

/*
 * Each check adds at most two lines, or one line per server, companion file (such as rfc-index.txt)
 * or truncated RFC.
 */
#define EXIT_STATUS_LINES_MAX (16 + PEER_RS_MAX + COMPANION_COUNT + PEER_SILENT_MAX)

struct exit_status_result {
    enum cli_exit failure_code; /* stops a script immediately, unless it is CLI_EXIT_OK */
    bool is_incomplete; /* files may be missing: a script continues, but exits with status 1 */
    bool is_ok;         /* the `ok` field of the `complete` event */
    struct exit_status_line lines[EXIT_STATUS_LINES_MAX];
    size_t line_count;
};

void exit_status_derive(const struct exit_status_input *g, struct exit_status_result *v);

#endif
