/*
 * Parses the batch language, in which scripts drive a peer. `p2pdi get` and the dashboard's prompt
 * take the same words. Any thread; no I/O.
 */
#ifndef P2PDI_BATCH_BATCH_H
#define P2PDI_BATCH_BATCH_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/rfc/cite/rfc_set.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * X(ID, word, arguments, help). The words, `help` and the manual are made from this table; `help`
 * shows only the first sentence of the help text. A new command also needs a case in batch_run.c.
 */
#define BATCH_MAP(X)                                                                               \
    X(REGISTER, "register", "", "register with the registration server")                           \
    X(LEAVE, "leave", "", "leave the registration server. `unregister` does the same")             \
    X(KEEPALIVE, "keepalive", "", "renew the registration. `keep-alive` does the same")            \
    X(PQUERY, "pquery", "", "get the list of active peers")                                        \
    X(RFCQUERY, "rfcquery", "[PEER | all]",                                                        \
      "ask peers what they have and add it to the index. PEER is the id of a peer or its "         \
      "`HOST:PORT`. Without one, all known peers are asked. `query` does the same")                \
    X(GET, "get", "N... | A-B | all | missing [from PEER] [serial]",                               \
      "download RFCs. The peer asks who has them, and again every second until it is done. With "  \
      "`serial` it gets one RFC at a time. The command ends when all are here, or when every "     \
      "holder has failed and no new one is found. A range, `all` and `missing` mean the RFCs "     \
      "that peers offer, or those of the signed list. If some of these are still lacking, or a "   \
      "peer did not answer, the commands go on, but the program ends with 1. `download` and "      \
      "`getrfc` do the same")                                                                      \
    X(CANCEL, "cancel", "[N... | A-B | all]",                                                      \
      "cancel downloads, also those that wait. Without numbers all are cancelled")                 \
    X(UNDO, "undo", "", "on a dashboard, restore what was last cancelled")                         \
    X(PAUSE, "pause", "",                                                                          \
      "pause all downloads. They keep their bytes and their places in the queue. Meanwhile a "     \
      "`get` in a script fails at once")                                                           \
    X(RESUME, "resume", "", "go on with the downloads")                                            \
    X(LIMIT, "limit", "up | down RATE | off",                                                      \
      "limit what is sent or received. RATE is as for `--up` and `--down`")                        \
    X(SYNC, "sync", "[off]",                                                                       \
      "keep downloading whatever others have. The next command runs meanwhile. `sync off` stops "  \
      "that, but the downloads that were begun or queued still finish")                            \
    X(TUNNEL, "tunnel", "[off]",                                                                   \
      "let others reach this peer through the server. That is as with `--tunnel`. "                \
      "`tunnel off` forbids it, and closes the open tunnels")                                      \
    X(PEERS, "peers", "", "print the active peers")                                                \
    X(INDEX, "index", "[PATTERN]",                                                                 \
      "print who has what. PATTERN is numbers and ranges, `missing`, or words of titles. Behind "  \
      "`title` a number is a word, too: `index title 802`. `ls` does the same")                    \
    X(TRANSFERS, "transfers", "", "print the running and the finished downloads")                  \
    X(STATUS, "status", "", "print the state of this peer")                                        \
    X(WAIT, "wait", "peers N | rfcs N [timeout SECONDS]",                                          \
      "wait until N others are known or N RFCs are here. Without `timeout` there is no limit")     \
    X(SLEEP, "sleep", "SECONDS",                                                                   \
      "wait so many seconds. A time may also have a unit, as in `500ms` or `2m`")                  \
    X(HOLD, "hold", "",                                                                            \
      "serve until standard input ends or a signal comes. To serve until a signal, give the "      \
      "commands with `-c` or in a file, and add `</dev/null`. The peer registers first, unless "   \
      "the commands said `leave` or `--manual` was given")                                         \
    X(HELP, "help", "", "list these commands. `?` does the same")                                  \
    X(QUIT, "quit", "",                                                                            \
      "leave the server and end. `exit` does the same. Without `quit` or `leave`, a script that "  \
      "has downloaded serves on while others download from it, for two minutes at most")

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
    bool may_fail;            /* the command begins with "-": its failure does not end the script */
    struct rfc_range *ranges; /* the RFCs of `get` or `cancel`; batch_command_fini frees them */
    size_t count, cap;
    bool all;             /* the command is `get all`, `get missing` or `cancel all` */
    bool serial;          /* `get ... serial`: download one RFC at a time */
    bool off;             /* the command is `sync off` or `tunnel off` */
    struct slice from;    /* the PEER of `get ... from PEER` or `rfcquery PEER`; empty: any peer */
    struct slice pattern; /* the PATTERN of `index`; empty: list everything */
    bool rfcs;            /* true for `wait rfcs`, false for `wait peers` */
    bool up;              /* true for `limit up`, false for `limit down` */
    uint64_t number;      /* the N of `wait`, or the bytes a second of `limit` (0 for off) */
    int64_t time_us;      /* the duration of `sleep`, or the timeout of `wait` (-1 for none) */
};

#define BATCH_WHY_SIZE 200
#define BATCH_HINT "p2pdi help batch" /* the default hint after a syntax error */

/*
 * Parses one command, without separators. DI_INVALID: why names the wrong word, and hint is the
 * word that was probably meant or BATCH_HINT. DI_NOMEM. Call batch_command_fini in any case.
 */
enum di_err batch_command_parse(struct slice text, struct batch_command *out,
                                char why[BATCH_WHY_SIZE], const char **hint) DI_MUST_CHECK;
void batch_command_fini(struct batch_command *c);
/* Removes the first word from the text, and returns the command that it names, or BATCH_VERBS if none. */
enum batch_verb batch_take_verb(struct slice *text);

#define BATCH_HELP_COLUMN 29 /* the column at which the explanations of the help start */
/* Writes a line of help for each command, or two where its arguments are long. */
void batch_format_help(struct buf *out);

/* Does the text have at least one command, and only commands that are valid in a script? */
bool batch_is_script(struct slice text);

/*
 * An iterator that splits a text into commands at newlines and ";", and drops comments. To begin, set
 * `rest` to the text and all other members to zero.
 */
struct batch_text {
    struct slice rest;
    struct slice line;
    unsigned number;    /* line number of the command that was returned last */
    struct slice doubt; /* that command's comment, if it looks like RFC numbers: "#8610 #8611" */
};
bool batch_text_next(struct batch_text *t, struct slice *command);

#endif
