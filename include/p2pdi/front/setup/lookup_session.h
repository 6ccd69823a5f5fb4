/*
 * Runs a command's lookups: sets up a struct lookup, and prints its progress, warnings and errors.
 * It uses the libraries chosen by cmd_context.h, and never creates one. Main thread.
 */
#ifndef P2PDI_SETUP_LOOKUP_SESSION_H
#define P2PDI_SETUP_LOOKUP_SESSION_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/active_peers.h"
#include "p2pdi/front/setup/nearby_server.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/lookup.h"
#include "p2pdi/lookup/lookup_cache.h"

/* Callbacks that let a full-screen view announce a long wait, and let the user cancel it. */
struct lookup_session_view {
    void (*announce_wait)(const char *sentence);
    bool (*should_cancel_wait)(void);
};

struct lookup_session {
    struct cmd_context *context;
    struct events *events;
    struct lookup *lookup;
    const struct lookup_session_view *view; /* set while a full-screen view prevents printing */
    /*
     * A command sets these callbacks if its client is a program, which may cancel a request. Long
     * waits are then not announced.
     */
    bool (*is_cancelled)(void *arg);
    void (*on_index_progress)(void *arg, size_t done, size_t total); /* may be NULL */
    void *callback_arg; /* the argument of both callbacks */
    /*
     * If set, `peers` is valid and the server is not queried. A command may set both fields itself.
     */
    bool has_fetched_peers;
    struct peer_table peers;
    bool has_server_peer_list;     /* `peers` came from a server, in this run or an earlier one */
    struct problem server_problem; /* why no server listed peers; .what is "" if none was queried */

    /* The fields below are private to lookup_session.c. */
    struct resolved_servers resolved_servers;

    struct peer_table silent_peers; /* taken out of `peers` by lookup_session_renew_peers */
    struct peer_table listed_peers; /* what the servers last sent to lookup_session_renew_peers */
    bool has_failed_server;         /* the server refused the request or did not respond */
    bool is_standalone;             /* no server is configured or running locally */
    bool has_local_texts;           /* a local library contains RFC texts */
    struct buf pending_warnings;    /* queued messages, each NUL-terminated */
    /* date of an outdated rfc-index.txt to warn about, or "" */
    char old_index_date[RFC_INDEX_DATE_SIZE];
    bool is_status_unknown;             /* warn that an RFC's status is unknown */
    bool is_waiting, is_wait_cancelled; /* a wait message is shown; the user cancelled the wait */
    int64_t next_draw_us;
    int64_t index_start_us; /* when indexing began; 0 until it has been announced */
};

/* Sets up a session, calls `run` with it, and reports any error that `run` returns. */
enum cli_exit lookup_session_run(struct cmd_context *w, struct events *e,
                                 enum di_err (*run)(struct lookup_session *q, void *arg),
                                 void *arg);
/* Appends the addresses of the peers that have not responded, but that a server still lists. */
void lookup_session_name_silent_peers(const struct lookup_session *q, struct buf *names);
/* Replaces q->lookup with one that is not cancelled, and that asks the silent peers again. */
void lookup_session_reset(struct lookup_session *q);
/*
 * Resets the session if the user has cancelled a wait. Full-screen views call this after each
 * lookup.
 */
void lookup_session_end_wait(struct lookup_session *q);
/*
 * Asks the server for its peers, at most once. Lookups do this on demand, but it may print
 * messages, so call it before opening a full-screen view.
 */
void lookup_session_find_peers(struct lookup_session *q, enum lookup_need need);
/*
 * Asks the servers for their peers again, and prints nothing. Returns true if a peer has registered
 * since the last list, so that a failed lookup is worth repeating; q->lookup is then a new one.
 */
bool lookup_session_renew_peers(struct lookup_session *q);
/*
 * Adds the RFCs of a series such as "BCP 14" to out. If the series is unknown, reports that and
 * sets *code.
 */
enum di_err lookup_session_expand_series(struct lookup_session *q, enum rfc_series series,
                                         uint32_t number, struct number_set *out,
                                         enum cli_exit *code);
/* Queues the warnings about an incomplete result, for lookup_session_report_gaps. */
void lookup_session_add_gaps(struct lookup_session *q, const struct lookup_gaps *gaps);
/* Queues the document's warnings like lookup_session_add_gaps, and closes the document. */
void lookup_session_close_rfc(struct lookup_session *q, struct lookup_rfc *doc);
/* Prints the warnings queued by lookup_session_add_gaps, without duplicates. */
void lookup_session_report_gaps(struct lookup_session *q);
/*
 * Reports on standard error which of the listed RFCs were updated by later ones, since piped output
 * does not show that. Takes ownership of the set.
 */
void lookup_session_report_updated_rfcs(struct events *e, struct number_set *rfcs);

/* The following functions report why a lookup has no result, and return the exit code. */

/*
 * Reports that neither a library nor a peer has a result. `what` is the message, and `gaps` comes
 * from the failed lookup.
 */
enum cli_exit lookup_session_fail_not_found(struct lookup_session *q,
                                            const struct lookup_gaps *gaps, const char *what);
/* Like lookup_session_fail_not_found, for a single RFC. The hint explains how to get that RFC. */
enum cli_exit lookup_session_fail_rfc_not_found(struct lookup_session *q,
                                                const struct lookup_rfc *doc, const char *what);
/* Reports that no text of the RFC exists, for example because it was never issued. */
enum cli_exit lookup_session_fail_absent(struct lookup_session *q, uint32_t rfc,
                                         enum rfc_absence absence);
/* Reports why the document's text could not be read (doc->text_err). */
enum cli_exit lookup_session_fail_no_text(struct lookup_session *q, struct lookup_rfc *doc);
/*
 * Checks the first few RFC numbers in `numbers`, and reports those for which no text exists.
 * Returns true if every number in `numbers` was reported.
 */
bool lookup_session_report_absent(struct lookup_session *q, struct slice numbers);

#endif
