/* Carries out one batch command with a peer. One thread for each session. */
#ifndef P2PDI_BATCH_BATCH_RUN_H
#define P2PDI_BATCH_BATCH_RUN_H

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/input.h"
#include "p2pdi/front/console/problem.h"

/* Set peer and events. */
struct batch_session {
    struct peer *peer;
    struct events *events;
    struct input *input; /* its end ends `hold`; NULL: only a signal does */
    /* Why the peer does without a server (peer_do_without_server). NULL: it does not. */
    const struct problem *no_server;
    void (*on_planned)(void *arg); /* see struct peer_get; may be NULL */
    void *arg;
    bool at_prompt;     /* a user types the commands, and is told that they have worked */
    bool manual;        /* `hold` does not register; `leave` sets it, too */
    bool incomplete;    /* a get fell short of its goal: see batch_end */
    bool quit;          /* `quit` was given */
    bool asked_server;  /* for the list of peers */
    bool asked_indexes; /* of peers */
    bool got_documents; /* perhaps by their numbers, without any index */

    bool waited_for_peers; /* `wait peers` was given */
};

/* A failure has been reported when this returns. */
enum cli_exit batch_run(struct batch_session *s, const struct batch_command *c) DI_MUST_CHECK;
/*
 * The exit code of a session whose last command ended with that code. A get that has brought all
 * that it could reach does not end the script, since what follows may be `hold`. But if something is
 * still lacking, it is no success.
 */
enum cli_exit batch_end(const struct batch_session *s, enum cli_exit code) DI_MUST_CHECK;
/* For peers, index, transfers, status and help (batch_print.c). */
enum cli_exit batch_print(struct batch_session *s, const struct batch_command *c) DI_MUST_CHECK;
/* Reports that standard input had more than INPUT_MAX bytes waiting. */
enum cli_exit batch_input_too_long(struct events *e);

#endif
