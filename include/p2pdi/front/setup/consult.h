/*
 * What the commands that look something up have in common: they use this machine's library, or that
 * of the user's running peer, and ask other peers for the rest. They make no library. Main thread.
 */
#ifndef P2PDI_SETUP_CONSULT_H
#define P2PDI_SETUP_CONSULT_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/nearby.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/library/consult/briefs.h"
#include "p2pdi/library/consult/search.h"

struct consult {
    struct options options; /* with the running peer's library and servers */
    struct events *events;
    struct search search; /* without cards if there is no library */
    bool has_texts;
    bool has_answer;         /* the command sets it: peers can only add to what it has found here */
    bool has_screen;         /* the command sets it: the screen has the signals */
    struct peer_table peers; /* after consult_find_peers */
    struct problem server;   /* why no peers are known; what is empty if they are */

    /* Private. */
    struct state_running running;
    struct nearby nearby;
    int64_t draw_us;
    int64_t start_us;
    bool is_told;
    bool has_looked; /* for peers */
};

/* Runs a command with the cards open. ask returns DI_CORRUPT before it prints: then it runs again. */
enum cli_exit consult_run(const struct options *o, struct events *e, unsigned parts,
                          enum di_err (*ask)(struct consult *c, void *arg), void *arg)
    DI_MUST_CHECK;
/* Opens the full-text index as it is, unless there is no library or --search=no. */
enum di_err consult_open_index(struct consult *c) DI_MUST_CHECK;
/* Brings that index up to date, with a progress bar if that takes a while. */
enum di_err consult_update_index(struct consult *c) DI_MUST_CHECK;
/* Learns of the peers that may be asked, once. */
void consult_find_peers(struct consult *c);
/* Adds the parts of "BCP 14". If nobody knows them, it reports that and sets *code. */
enum di_err consult_series(struct consult *c, enum rfc_series series, uint32_t number,
                           struct number_set *out, enum cli_exit *code) DI_MUST_CHECK;
/*
 * Adds what the library's cards tell, if they can be opened. Returns whether that is from an
 * rfc-index.txt. Outside of consult_run; says nothing.
 */
bool consult_own_briefs(const struct options *o, const struct briefs_question *q,
                        struct briefs *to);
/* Says which peers the last answer lacks. */
void consult_tell_gaps(struct consult *c);
/* Reports that nobody knows of something, and why. Returns the exit code. */
enum cli_exit consult_nobody(struct consult *c, const char *what) DI_MUST_CHECK;

/* Columns of standard output; 0 if that is no terminal. */
size_t consult_columns(void);
/* Appends the text, in bold type on a terminal. */
void consult_bold(struct buf *out, struct slice text);

#endif
