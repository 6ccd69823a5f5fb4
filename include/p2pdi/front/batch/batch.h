/*
 * The batch language: from text to commands. `p2pdi get` and the dashboard's prompt take the same
 * words. Any thread; no I/O.
 */
#ifndef P2PDI_BATCH_BATCH_H
#define P2PDI_BATCH_BATCH_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/rfc/rfc_set.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * X(ID, word, arguments, help). The words, `help` and the manual are made from this table; `help`
 * shows the help text up to the first ";" or ".". A new command also needs a case in batch_run.c.
 */
#define BATCH_MAP(X)                                                                               \
    X(REGISTER, "register", "", "register with the registration server")                           \
    X(LEAVE, "leave", "", "leave the registration server")                                         \
    X(KEEPALIVE, "keepalive", "", "renew the registration")                                        \
    X(PQUERY, "pquery", "", "get the list of active peers")                                        \
    X(RFCQUERY, "rfcquery", "[PEER | all]",                                                        \
      "ask peers what they have and add it to the index; all gets the list of peers first if "     \
      "there is none yet")                                                                         \
    X(GET, "get", "N... | A-B | all | missing [from PEER] [serial]",                               \
      "download RFCs; serial: one at a time. Asks for peers and indexes if there are none, and "   \
      "again every second until it is done. Ends when all are here, or when every holder failed "  \
      "and a fresh query finds no new one. A-B, all and missing mean RFCs that are in the index; " \
      "if a peer did not answer, the commands go on, but the program ends with 1")                 \
    X(CANCEL, "cancel", "[N... | A-B | all]",                                                      \
      "cancel downloads, also those that wait; without numbers all")                               \
    X(SYNC, "sync", "[off]", "keep downloading whatever others have; off: stop that")              \
    X(PEERS, "peers", "", "print the active peers")                                                \
    X(INDEX, "index", "[PATTERN]",                                                                 \
      "print who has what; PATTERN: numbers and ranges A-B, missing, or words of titles. After "   \
      "title there are only words: title 802. ls does the same")                                   \
    X(TRANSFERS, "transfers", "", "print downloads, running and done")                             \
    X(STATUS, "status", "", "print the state of this peer")                                        \
    X(WAIT, "wait", "peers N | rfcs N [timeout SECONDS]",                                          \
      "wait until N others are known or N RFCs are here")                                          \
    X(SLEEP, "sleep", "SECONDS", "wait so many seconds")                                           \
    X(HOLD, "hold", "",                                                                            \
      "serve until standard input ends or a signal comes. Registers first, unless the commands "   \
      "said leave or --manual was given")                                                          \
    X(HELP, "help", "", "list these commands; so does ?")                                          \
    X(QUIT, "quit", "", "leave and end; so do exit and the end of the commands")

enum batch_verb {
#define X(ID, ...) BATCH_##ID,
    BATCH_MAP(X)
#undef X
        BATCH_VERBS
};

struct batch_info {
    const char *word, *arguments, *help;
};
const struct batch_info *batch_info(enum batch_verb v);

/* Slices point into the text that was parsed. */
struct batch_command {
    enum batch_verb verb;
    bool may_fail;            /* "-" before it: a failure does not end the script */
    struct rfc_range *ranges; /* get, cancel; owned */
    size_t count, cap;
    bool all;             /* get all, get missing, cancel all */
    bool serial;          /* get */
    bool off;             /* sync */
    struct slice from;    /* get ... from PEER, rfcquery PEER; n 0: any peer */
    struct slice pattern; /* index; n 0: everything */
    bool rfcs;            /* wait rfcs; otherwise wait peers */
    uint64_t number;      /* wait */
    int64_t time_us;      /* sleep; timeout of wait, -1: none */
};

#define BATCH_WHY_SIZE 200
#define BATCH_HINT "p2pdi help batch" /* if there is no better one */

/*
 * Parses one command, without separators. DI_INVALID: why names the wrong word, and hint is the
 * word that was probably meant or BATCH_HINT. DI_NOMEM. Call batch_command_fini in any case.
 */
enum di_err batch_command_parse(struct slice text, struct batch_command *out,
                                char why[BATCH_WHY_SIZE], const char **hint) DI_MUST_CHECK;
void batch_command_fini(struct batch_command *c);
/* Takes the word of a command from the front of a text, and leaves the arguments. BATCH_VERBS: it has none. */
enum batch_verb batch_take_verb(struct slice *text);

#define BATCH_HELP_COLUMN 29 /* where explanations start */
/* Writes a line of help for each command, or two where its arguments are long. */
void batch_format_help(struct buf *out);

/* Has the text commands, and is each of them right? */
bool batch_is_script(struct slice text);

/* Splits a text into commands, at newlines and ";", without comments. Begin with only rest set. */
struct batch_text {
    struct slice rest;
    struct slice line;
    unsigned number;    /* of the line that the last command stands in */
    struct slice doubt; /* its comment, if that may be meant as numbers: "#8610 #8611" */
};
bool batch_text_next(struct batch_text *t, struct slice *command);

#endif
