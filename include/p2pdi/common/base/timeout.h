/*
 * How long to wait for other machines. That depends on what is at stake, and on the round trip,
 * which is the time that connecting took. Any thread.
 *
 * A machine counts as silent only after a retransmission. TCP repeats a lost packet after 200 ms
 * and a round trip, but the first one of a connection only after a second. So a second attempt to
 * connect begins after TIMEOUT_RETRY_US, and each wait that decides an answer outlasts one of these
 * repetitions.
 */
#ifndef P2PDI_BASE_TIMEOUT_H
#define P2PDI_BASE_TIMEOUT_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/thread.h"

#include <stdint.h>

#define TIMEOUT_RETRY_US INT64_C(200000)
#define TIMEOUT_TWO_TRIES_US (2 * TIMEOUT_RETRY_US) /* time for a near machine to accept */
/* How often a waiting thread recomputes its timeout, which may change. */
#define TIMEOUT_LOOK_US INT64_C(20000)

#define TIMEOUT_FACTOR_VARIABLE "P2PDI_TIMEOUT_FACTOR"
#define TIMEOUT_FACTOR_MAX 100

/*
 * The timeouts for answers, in milliseconds. P2PDI_TIMEOUT_FACTOR multiplies all of them, which
 * costs nothing while all machines answer. TTLs, pauses, head starts and the limits that protect a
 * server do not belong here.
 */
/* clang-format off */
#define WAIT_MAP(X) \
    /* Waits for a machine to accept a connection */ \
    X(CONNECT,             800) /* enough for a round trip of 600 ms */ \
    X(CONNECT_UNREACHED,  1800) /* to a peer that no server has reached */ \
    X(CONNECT_HOLDER,     5000) /* TCP tries again after one second and after three */ \
    /* Waits for any answer */ \
    X(GLANCE,              400) /* little depends on the answer */ \
    X(SILENCE,             500) /* the machine can answer without any work */ \
    X(WORK,                800) /* the machine has to look something up */ \
    X(PROMPT,             1000) /* most answers have begun by then */ \
    X(VERDICT,            4000) /* without the answer, a report of "all is well" could be wrong */ \
    X(CALL,              10000) /* a request and its answer, or the next bytes of a transfer */ \
    X(POLL_GRACE,         3000) /* added to a long poll, since servers check deadlines once a second */ \
    /* Waits for a registration server */ \
    X(OTHER_SERVERS,      1200) /* for further answers to REGISTER, once one server has answered */ \
    X(SERVER_ALONE,       1500) /* for the server alone, before remembered peers are asked, too */ \
    X(STOP,               1500) /* from a peer's cancel to its end, which includes LEAVE */ \
    X(JOIN,               2000) /* REGISTER: the server tries for a second to connect to the peer */ \
    X(SERVER_ADDRESS,     3000) /* for one of a server's several addresses */ \
    X(SERVER_FOR_GET,     4500) /* the list of peers, before a download starts */ \
    /* Waits for peers */ \
    X(ORIGINAL_TEXT,      2000) /* for a peer of the original program to begin sending a document */ \
    X(ROUND,              3000) /* one short question to several peers */ \
    X(PAGE_TEXT,          4000) /* for a text that a web page needs; after that the page reports it missing */ \
    X(LOOK_UP,            6000) /* a holder that reads its library answers 503 after five seconds */ \
    X(SIGNED_LIST,       15000) \
    X(DICTIONARY,        30000) /* for the download of a dictionary, which may hold up other downloads */ \
    X(FILE,              60000) /* a whole text or companion */ \
    /* Waits for a program or thread on this machine */ \
    X(DAEMON_HELLO,       2000) /* for a running peer or server to identify itself */ \
    X(DAEMON,             3000) /* for a running peer or server to answer a screen, which blocks meanwhile */ \
    X(PAGE,               3000) /* a web page for which no other peer is asked */ \
    /* Waits in an experiment */ \
    X(LAB_FAREWELL,       2000) /* for the guests to fetch the leader's last orders */ \
    X(LAB_REACH,          4000) /* for a peer of another computer to accept; allows TCP three tries */ \
    X(LAB_SILENCE,       15000) /* until leader or guest counts as lost; TCP can stretch a gap of 5 s to 11 s */ \
    X(LAB_RETRY,         30000) /* for a peer to get a document again after a failed download */ \
    X(LAB_STEP,          60000) /* for the peers to start, find each other or end */ \
    X(LAB_RUN,          600000) /* a whole run, besides what limited links need */ \
    /* Waits of the command `doctor` */ \
    X(DOCTOR_LISTS,       2000) /* for the peers to tell which signed lists they have */ \
    X(DOCTOR_SERVER,      5000) \
    /* Waits before the user is told what a command waits for */ \
    X(TELL_AWAITED,        500) /* a peer that has failed to answer */ \
    X(TELL_STEP,          1000) /* a step of a look-up */ \
    X(TELL_SILENT,        3000) /* a holder that sends nothing */
/* clang-format on */

enum answer_wait {
#define X(NAME, ms) WAIT_##NAME,
    WAIT_MAP(X)
#undef X
};

/* Returns that timeout in microseconds, multiplied by the timeout factor. */
int64_t timeout_of(enum answer_wait wait);
/*
 * Returns that timeout without the timeout factor: a server's checks must end before its client
 * gives up.
 */
int64_t timeout_unscaled(enum answer_wait wait);
/* Sets the factor for the whole process: 1, the default, to TIMEOUT_FACTOR_MAX. */
void timeout_set_factor(unsigned factor);
/*
 * Reads the factor from the environment variable TIMEOUT_FACTOR_VARIABLE; 1 if that is unset.
 * false: the value is invalid.
 */
bool timeout_read_factor(void);

/* What is lost if a machine does not answer in time. A higher stake never has a shorter timeout. */
enum urgency {
    URGENCY_NOTHING, /* the result is complete already, or a late answer is still used */
    URGENCY_MORE,    /* others have answered the same question, but this machine may know more */
    URGENCY_HINT,    /* only a side remark would be missing from the result */
    URGENCY_ANSWER,  /* a part of the result would be missing, and the machine needs time for it */
    URGENCY_VERDICT  /* a report of "all is well" would be wrong, or a flawed copy would stay */
};

#define RTT_FAR_US INT64_C(10000) /* from this round trip on, saving round trips pays */

/* The round trip to one machine or several, as measured by connecting. All zero: unknown. */
struct rtt {
    _Atomic(int64_t) rtt_us;      /* the longest recent round trip */
    _Atomic(int64_t) measured_us; /* when rtt_us was measured */
    _Atomic(unsigned) connecting; /* attempts to connect that are under way */
    _Atomic(bool) has_accepted;   /* the last finished attempt to connect succeeded */
};

/* Notes a round trip that is known beforehand. */
void rtt_note(struct rtt *d, int64_t rtt_us);
/* Notes that an attempt to connect begins. */
void rtt_begin(struct rtt *d);
/*
 * Notes how an attempt to connect has ended. Returns the microseconds that a request on that
 * connection adds to its deadline.
 */
int64_t rtt_end(struct rtt *d, int64_t took_us, enum di_err outcome);

/* Returns the extra time that one request needs at the round trip in d. */
int64_t timeout_extra_us(const struct rtt *d);
/*
 * Returns the timeout in microseconds for a few requests to the machines that d describes. d NULL:
 * the machines are near.
 */
int64_t timeout_for(const struct rtt *d, enum urgency stake);
/* Waits for a signal, but at most TIMEOUT_LOOK_US. Returns false at once if until_us has passed. */
bool timeout_wait(struct cond *changed, struct lock *held, int64_t until_us);

#endif
