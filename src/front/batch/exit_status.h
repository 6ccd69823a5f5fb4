/* Decides the exit status of a finished get, and its closing messages (docs/GET.md). Pure. */
#ifndef P2PDI_BATCH_EXIT_STATUS_H
#define P2PDI_BATCH_EXIT_STATUS_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/problem.h"
#include "p2pdi/library/companion/kind.h"

/* What a dashboard suggests instead of `p2pdi peers`. */
#define EXIT_STATUS_PEERS_KEY "press p to refresh the peer list"

/* All that the verdict depends on. */
struct exit_status_input {
    const struct get_request *get;
    const struct get_snapshot *end;
    const struct problem *no_server; /* why no server was heard; needed if gaps.has_no_server */
    bool is_quiet;                   /* the user has given -q */
    bool in_dashboard;               /* hints name the dashboard's keys instead of commands */
};

enum exit_status_line_kind {
    EXIT_STATUS_ERROR,   /* something is lacking; only this kind has a cause and a hint */
    EXIT_STATUS_WARNING, /* a warning, which goes to the log */
    EXIT_STATUS_GAP,     /* a note on missing information; shown even with -q */
    EXIT_STATUS_REMARK,  /* a remark, which -q hides */
    EXIT_STATUS_SERVER,  /* names a server that has not answered */
};

struct exit_status_line {
    enum exit_status_line_kind kind;
    union {
        struct problem error;
        struct unheard_server server;
        char sentence
            [512]; /* the text of a EXIT_STATUS_WARNING, EXIT_STATUS_GAP or EXIT_STATUS_REMARK */
    };
};

/*
 * Each check in exit_status.c adds at most two lines, or one for each server, companion file or truncated
 * text.
 */
#define EXIT_STATUS_LINES_MAX (16 + PEER_RS_MAX + COMPANION_COUNT + PEER_SILENT_MAX)

struct exit_status_result {
    enum cli_exit failure; /* ends a script at once; CLI_EXIT_OK: the get has not failed */
    bool falls_short;      /* something may be lacking: a script goes on, but ends with status 1 */
    bool is_reached;       /* the member `ok` of the event `complete` */
    struct exit_status_line lines[EXIT_STATUS_LINES_MAX];
    size_t line_count;
};

void exit_status_derive(const struct exit_status_input *g, struct exit_status_result *v);

#endif
