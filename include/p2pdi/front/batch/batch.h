/*
 * Parser for the batch language, which scripts use to drive a peer. `p2pdi get` and the dashboard's
 * prompt accept the same syntax. Any thread; no I/O.
 */
#ifndef P2PDI_BATCH_BATCH_H
#define P2PDI_BATCH_BATCH_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/rfc/cite/rfc_set.h"

#include <stddef.h>
#include <stdint.h>

/*
 * X(ID, word, arguments, help). The keywords, `help` and the manual are generated from this table;
 * `help` shows only the first sentence of the help text. A new command also needs a case in
 * batch_run.c.
 */
#define BATCH_MAP(X)                                                                               \
    X(REGISTER, "register", "", "register with the registration server")                           \
    X(LEAVE, "leave", "", "unregister from the registration server. `unregister` is an alias")     \
    X(KEEPALIVE, "keepalive", "", "renew the registration. `keep-alive` is an alias")              \
    X(PQUERY, "pquery", "", "fetch the list of active peers")                                      \
    X(RFCQUERY, "rfcquery", "[PEER | all]",                                                        \
      "ask peers which RFCs they have. Their answers are added to this peer's index. PEER is a "   \
      "peer ID or `HOST:PORT`. If PEER is omitted, all known peers are queried. `query` is an "    \
      "alias")                                                                                     \
    X(GET, "get", "N... | A-B | all | missing [from PEER] [serial]",                               \
      "download RFCs. The peer searches for holders of the RFCs, and repeats the search every "    \
      "second until the download finishes. With `serial`, it downloads one RFC at a time. The "    \
      "command finishes when all the RFCs have arrived, or when every holder has been tried "      \
      "without success and no new holders can be found. Ranges and the keywords `all` and "        \
      "`missing` cover the RFCs that peers offer, or those on the signed list. If some of these "  \
      "RFCs are still missing afterwards, or if a peer did not respond, the script continues but " \
      "eventually exits with status 1. `download` and `getrfc` are aliases")                       \
    X(CANCEL, "cancel", "[N... | A-B | all]",                                                      \
      "cancel running and queued downloads. If no numbers are given, all downloads are "           \
      "cancelled")                                                                                 \
    X(UNDO, "undo", "", "undo the last cancellation (dashboard only)")                             \
    X(PAUSE, "pause", "",                                                                          \
      "pause all downloads. Paused downloads keep their place in the queue and any data already "  \
      "received. While downloads are paused, a `get` in a script fails immediately")               \
    X(RESUME, "resume", "", "resume paused downloads")                                             \
    X(LIMIT, "limit", "(up | down) (RATE | off)",                                                  \
      "limit the upload or download rate. RATE uses the same syntax as `--up` and `--down`")       \
    X(SYNC, "sync", "[off]",                                                                       \
      "download all RFCs and keep fetching new ones. This runs in the "                            \
      "background while the script continues. `sync off` stops it, but downloads that are "        \
      "already running or queued "                                                                 \
      "are allowed to finish")                                                                     \
    X(TUNNEL, "tunnel", "[off]",                                                                   \
      "accept connections tunnelled through the server. This is equivalent to `--tunnel`. "        \
      "`tunnel off` disables tunnels and closes any that are open")                                \
    X(PEERS, "peers", "", "list the active peers")                                                 \
    X(INDEX, "index", "[PATTERN]",                                                                 \
      "list RFCs and the peers that have them. PATTERN can be a list of numbers and ranges, the "  \
      "keyword `missing`, or words to search for in titles. To search titles for a number, put "   \
      "the keyword `title` first, as in `index title 802`. `ls` is an alias")                      \
    X(TRANSFERS, "transfers", "", "list running and finished downloads")                           \
    X(STATUS, "status", "", "show this peer's status")                                             \
    X(WAIT, "wait", "(peers N | rfcs N) [timeout SECONDS]",                                        \
      "wait until there are N other peers or N local RFCs. `wait peers` finishes when this peer "  \
      "knows of N other peers, and `wait rfcs` finishes when the library contains N RFCs. "        \
      "Without `timeout`, the command waits indefinitely")                                         \
    X(SLEEP, "sleep", "SECONDS",                                                                   \
      "wait for the given number of seconds. The time may also have a unit, as in `500ms` or "     \
      "`2m`")                                                                                      \
    X(HOLD, "hold", "",                                                                            \
      "serve files until interrupted or until input ends. To keep serving until a signal is "      \
      "received, pass the commands with `-c` or in a file, and redirect standard input from "      \
      "`/dev/null`. The peer registers first, unless `--manual` is set or the script has run "     \
      "`leave`")                                                                                   \
    X(HELP, "help", "", "list these commands. `?` is an alias")                                    \
    X(QUIT, "quit", "",                                                                            \
      "unregister and exit. `exit` is an alias. If a script downloads RFCs and ends without "      \
      "`quit` or `leave`, the peer keeps serving for up to two minutes while other peers are "     \
      "still downloading from it")

enum batch_verb {
#define X(ID, ...) BATCH_##ID,
    BATCH_MAP(X)
#undef X
        BATCH_VERBS
};

struct batch_verb_info {
    const char *word, *arguments, *help;
};
const struct batch_verb_info *batch_verb_info(enum batch_verb v);

/* A parsed command. Its slices point into the source text. */
struct batch_command {
    enum batch_verb verb;
    bool may_fail;            /* prefixed with "-": a failure does not stop the script */
    struct rfc_range *ranges; /* the RFCs of `get` or `cancel`; batch_command_fini frees them */
    size_t count, cap;
    bool is_all;    /* the command is `get all`, `get missing` or `cancel all` */
    bool is_serial; /* `get ... serial`: download one RFC at a time */
    bool is_off;    /* the command is `sync off` or `tunnel off` */
    /* If the program chose any RFCs of `get`: a command with only those that the user typed. */
    const struct batch_command *typed;
    struct slice
        peer_name;        /* the PEER of `get ... from PEER` or `rfcquery PEER`; empty: any peer */
    struct slice pattern; /* the PATTERN of `index`; empty: list everything */
    bool waits_for_rfcs;  /* true for `wait rfcs`, false for `wait peers` */
    bool is_upload;       /* true for `limit up`, false for `limit down` */
    uint64_t count_or_rate; /* the N of `wait`, or the `limit` in bytes per second (0 for off) */
    int64_t time_us;        /* the duration of `sleep`, or the timeout of `wait` (-1 for none) */
};

#define BATCH_WHY_SIZE 200

/*
 * Parses one command, without separators. On DI_INVALID, `why` names the offending word, and `hint`
 * is the word that was probably meant, or NULL. May also fail with DI_NOMEM. Always call
 * batch_command_fini afterwards.
 */
enum di_err batch_command_parse(struct slice text, struct batch_command *out,
                                char why[BATCH_WHY_SIZE], const char **hint);
void batch_command_fini(struct batch_command *c);
/* Removes the first word from the text, and returns the command that it names, or BATCH_VERBS if none. */
enum batch_verb batch_parse_verb(struct slice *text);

#define BATCH_HELP_COLUMN 29 /* the column at which descriptions start in the help */
/* Appends one line of help per command, or two lines if its argument list is long. */
void batch_format_help(struct buf *out);

/* Is `text` a non-empty sequence of commands that are all valid in a script? */
bool batch_is_script(struct slice text);

/*
 * An iterator that splits a text into commands at newlines and ";", and drops comments. To begin, set
 * `rest` to the text and all other members to zero.
 */
struct batch_iter {
    struct slice rest;
    struct slice line;
    unsigned line_number;         /* line number of the last command returned */
    struct slice suspect_comment; /* that command's comment, if it looks like RFC numbers */
};
bool batch_iter_next(struct batch_iter *t, struct slice *command);

#endif
