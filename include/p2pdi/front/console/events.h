/*
 * Everything the program prints: results on standard output, the rest on standard error. With
 * --json each event is a line on standard output. Any thread may call these functions. Lines come
 * out whole and in order. A thread writes them (event_writer.h).
 */
#ifndef P2PDI_CONSOLE_EVENTS_H
#define P2PDI_CONSOLE_EVENTS_H

#include "p2pdi/front/console/event_writer.h"
#include "p2pdi/front/console/problem.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/peer/peer.h"

#include <stdbool.h>
#include <stdint.h>

#define EVENTS_RESULT_MAX ((size_t)1 << 30)

/* Takes a line in place of the streams. Called while the lock of events is held. */
typedef void events_line_fn(void *arg, enum log_level level, struct slice line);

enum events_level { EVENTS_QUIET, EVENTS_NORMAL, EVENTS_VERBOSE };

/* A row of failed downloads: when a holder goes, everything it should have sent fails at once. */
struct event_failures {
    size_t printed;
    size_t only_counted;
    unsigned reasons; /* that were printed, a bit each */
    int64_t last_us;
};

struct events {
    struct event_writer writer;
    struct lock lock;     /* guards what follows */
    struct buf bar;       /* the last lines of the terminal; empty: none */
    size_t bar_rows;      /* of those, how many are on the terminal */
    events_line_fn *line; /* NULL: the streams */
    void *line_arg;
    size_t peers, rfcs; /* the numbers printed last; SIZE_MAX: none yet */
    struct event_failures failures;
    _Atomic(size_t) polls; /* that the trace has left out since its last message */
    bool json;             /* the rest is constant */
    enum events_level level;
    int64_t start_us;
    bool is_mirror; /* only -v prints a line for each document */
};

/* Prints text at first. Log lines go through it, too. */
void events_init(struct events *e, int64_t start_us);
/* Call it before other threads use e. */
void events_configure(struct events *e, bool json, enum events_level level);
/* false: standard output could not be written, although its reader has not gone away. */
bool events_fini(struct events *e) DI_MUST_CHECK;

/* Sends all lines to that function, for a dashboard. NULL: to the streams again. */
void events_redirect(struct events *e, events_line_fn *line, void *arg);

/* For struct peer_config; arg is the struct events. */
void events_peer(void *arg, const struct peer_event *ev);
void events_trace(void *arg, bool received, const struct addr *remote, const char *bytes,
                  size_t len);

void events_listening(struct events *e, const struct addr *addr);
void events_problem(struct events *e, const struct problem *p);
/* Reports a problem (see problem_set) and returns code. */
enum cli_exit events_fail(struct events *e, enum cli_exit code, const char *hint, const char *why,
                          const char *fmt, ...) DI_PRINTF(5, 6);
/* Prints a result on standard output: text, or lines made with event_json_begin. */
void events_result(struct events *e, const struct buf *text);
/* Prints a table, or reports that there was not enough memory for all of it. */
enum cli_exit events_table(struct events *e, const struct buf *text, bool complete) DI_MUST_CHECK;
/* Says on standard error what an answer lacks, also with -q. */
void events_gap(struct events *e, const char *sentence);
/* Prints a line for people on standard error, unless -q was given. */
void events_say(struct events *e, const char *fmt, ...) DI_PRINTF(2, 3);
/* Keeps these lines, without a last newline, below all others; n 0: takes them away. */
void events_bar(struct events *e, struct slice lines);
/* While it is on, the calling thread prints the numbers of peers and RFCs even if they have not changed. */
void events_repeat_numbers(bool on);
/* For the "t" of an event. */
int64_t events_since_start_us(const struct events *e);
/* Does a person sit at the terminal who sees a question, and can answer? */
bool events_can_ask(const struct events *e);

#endif
