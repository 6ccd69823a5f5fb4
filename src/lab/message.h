/*
 * What the leader of an experiment and the other computers, its guests, say to each other
 * (PROTOCOL.md "An experiment on several computers"). A message is a line: a word, its numbers, and
 * for some a text. The leader gives its own peers the same orders. Pure.
 */
#ifndef P2PDI_LAB_MESSAGE_H
#define P2PDI_LAB_MESSAGE_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/text.h"

#define LAB_VERSION 1
#define LAB_LINE_MAX ((size_t)64 << 10)
#define LAB_NUMBER_MAX (UINT64_C(1) << 53)
#define LAB_PROBE_MAX ((uint64_t)64 << 20) /* bytes of one measurement */
/* Each side hears from the other this often. After WAIT_LAB_SILENCE it takes the other for gone. */
#define LAB_HEARTBEAT_US (3 * CLOCK_US_PER_S)
#define LAB_SAME_PORT "here" /* the RS shares the port on which the guest has joined */
/* Text of `next`: the guest takes an order again after a failure, and a new list of documents. */
#define LAB_REPEATS "repeats"

/* X(NAME, word, how many numbers) */
#define LAB_MESSAGE_MAP(X)                                                                         \
    /* Answers to join. */                                                                         \
    X(WELCOME, "welcome", 4) /* token, peers, files of each, bytes of all documents */             \
    X(WAIT, "wait", 0)                                                                             \
    X(REFUSED, "refused", 0) /* why */                                                             \
    /* Orders that a station obeys. */                                                             \
    X(TASK, "task", 4)         /* task, --up, run, runs */                                         \
    X(START, "start", 2)       /* peer, port of the RS; LAB_SAME_PORT */                           \
    X(REACH, "reach", 1)       /* peer of another computer; its address */                         \
    X(REGISTER, "register", 1) /* peer */                                                          \
    X(PQUERY, "pquery", 1)     /* peer */                                                          \
    X(RFCQUERY, "rfcquery", 1) /* peer */                                                          \
    X(GO, "go", 0)                                                                                 \
    X(GET, "get", 2)     /* peer, round; the holder's address if the task names one */             \
    X(CHECK, "check", 1) /* peer */                                                                \
    X(END, "end", 1)     /* peer */                                                                \
    X(RESET, "reset", 0)                                                                           \
    /* Other orders. */                                                                            \
    X(DOCUMENT, "document", 2) /* number, bytes; SHA-256 */                                        \
    X(PROBE, "probe", 2)       /* bytes to push, bytes to pull */                                  \
    X(RESULT, "result", 0)     /* a line for the user */                                           \
    X(BYE, "bye", 0)           /* what went wrong, if anything did */                              \
    X(OVER, "over", 0)                                                                             \
    /* Requests of a guest. The first number of all that follow join is its token. */              \
    X(JOIN, "join", 1) /* LAB_VERSION; code, name and machine between tabs */                      \
    X(STAY, "stay", 1)                                                                             \
    X(NEXT, "next", 1)   /* LAB_REPEATS */                                                         \
    X(FETCH, "fetch", 2) /* index of a document */                                                 \
    X(PUSH, "push", 2)   /* bytes that follow */                                                   \
    X(PULL, "pull", 2)   /* bytes to answer with */                                                \
    X(ALIVE, "alive", 1)                                                                           \
    X(CLEAN, "clean", 1)                                                                           \
    X(LEAVE, "leave", 1) /* why */                                                                 \
    /* Reports: token, peer, value. */                                                             \
    X(EVENT, "event", 3)         /* the computer's clock; a line of the peer */                    \
    X(STARTED, "started", 3)     /* the computer's clock */                                        \
    X(UNREACHED, "unreached", 3) /* why */                                                         \
    X(CHECKED, "checked", 3)                                                                       \
    X(ENDED, "ended", 3) /* status as of waitpid; its last words */                                \
    X(PROBED, "probed", 3)

enum lab_kind {
#define X(name, word, numbers) LAB_##name,
    LAB_MESSAGE_MAP(X)
#undef X
        LAB_KINDS
};

struct lab_message {
    enum lab_kind kind;
    uint64_t n[4];
    const char *text; /* without a newline; NULL is the same as "" */
};

/* The places of a report's numbers. */
enum { REPORT_TOKEN, REPORT_PEER, REPORT_VALUE };

/* Takes a report of that computer; 0 is the leader's. */
typedef enum di_err lab_report_fn(void *arg, size_t computer, const struct lab_message *report);

/* Appends the line with its newline. */
void lab_message_format(struct buf *out, const struct lab_message *m);
/* Reads a line without its newline. m->text points into it, and is not NULL. DI_PROTOCOL. */
enum di_err lab_message_parse(const char *line, struct lab_message *m) DI_MUST_CHECK;
/* Takes the next whole line from b. It ends with NUL, and is valid until b is written. NULL: none. */
char *lab_take_line(struct buf *b);

#endif
