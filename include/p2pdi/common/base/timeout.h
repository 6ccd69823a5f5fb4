/*
 * How long to wait for other machines. That depends on what is at stake, and on the round trip, which
 * is the time that connecting took. Any thread.
 *
 * Silence counts only after a second chance. TCP repeats a lost packet after 200 ms and a round trip,
 * but the first one of a connection only after a second. So a second attempt to connect begins after
 * TIMEOUT_RETRY_US, and each wait that decides an answer outlasts one of these repetitions.
 */
#ifndef P2PDI_BASE_TIMEOUT_H
#define P2PDI_BASE_TIMEOUT_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/thread.h"

#include <stdint.h>

#define TIMEOUT_RETRY_US INT64_C(200000)
#define TIMEOUT_TWO_TRIES_US (2 * TIMEOUT_RETRY_US) /* a near machine has accepted by then */
#define TIMEOUT_LOOK_US INT64_C(20000) /* a timeout changes while one waits: ask again so often */

#define TIMEOUT_FACTOR_VARIABLE "P2PDI_TIMEOUT_FACTOR"
#define TIMEOUT_FACTOR_MAX 100

/*
 * The waits that an answer ends, in milliseconds. The factor lengthens all of them, which costs nothing
 * while everybody answers. TTLs, pauses, head starts and the limits that protect a server do not belong here.
 */
/* clang-format off */
#define WAIT_MAP(X) \
    /* for a machine to accept a connection */ \
    X(CONNECT,             800) /* enough for a round trip of 600 ms */ \
    X(CONNECT_UNREACHED,  1800) /* no server has reached that peer */ \
    X(CONNECT_HOLDER,     5000) /* TCP tries again after one second and after three */ \
    /* for any answer */ \
    X(GLANCE,              400) /* little depends on the answer */ \
    X(SILENCE,             500) /* the machine has nothing to work out */ \
    X(WORK,                800) /* the machine has to look something up */ \
    X(PROMPT,             1000) /* most answers have begun by then */ \
    X(VERDICT,            4000) /* without the answer, an all-clear could be wrong */ \
    X(CALL,              10000) /* a request and its answer, or the next bytes of a transfer */ \
    X(POLL_GRACE,         3000) /* after a long poll's time: servers look at deadlines once a second */ \
    /* for a registration server */ \
    X(OTHER_SERVERS,      1200) /* their answers to REGISTER, once one server has answered */ \
    X(SERVER_ALONE,       1500) /* then the remembered peers are asked, too */ \
    X(STOP,               1500) /* from a peer's cancel to its end, which includes LEAVE */ \
    X(JOIN,               2000) /* REGISTER: the server tries for a second to connect to the peer */ \
    X(SERVER_ADDRESS,     3000) /* at one of several addresses */ \
    X(SERVER_FOR_GET,     4500) /* the list of peers, before a download starts */ \
    /* for peers */ \
    X(ORIGINAL_TEXT,      2000) /* a peer of the original begins to send a document */ \
    X(ROUND,              3000) /* one short question to several peers */ \
    X(PAGE_TEXT,          4000) /* a text for a web page, which must still say what it lacks */ \
    X(LOOK_UP,            6000) /* a holder that reads its library answers 503 after five seconds */ \
    X(SIGNED_LIST,       15000) \
    X(DICTIONARY,        30000) /* other holders may wait for that downloader meanwhile */ \
    X(FILE,              60000) /* a whole text or companion */ \
    /* for a program or thread on this machine */ \
    X(DAEMON_HELLO,       2000) /* a running peer or server says what it is */ \
    X(DAEMON,             3000) /* a running peer or server answers a screen, which stands still meanwhile */ \
    X(PAGE,               3000) /* a web page for which no other peer is asked */ \
    /* in an experiment */ \
    X(LAB_FAREWELL,       2000) /* the guests fetch the leader's last orders */ \
    X(LAB_REACH,          4000) /* a peer of another computer accepts, at TCP's third try */ \
    X(LAB_SILENCE,       15000) /* leader and guest give each other up; TCP can make a gap of 5 s last 11 s */ \
    X(LAB_RETRY,         30000) /* a peer whose download has failed gets a document again */ \
    X(LAB_STEP,          60000) /* the peers start, meet or end */ \
    X(LAB_RUN,          600000) /* a whole run, besides what limited links need */ \
    /* by `doctor` */ \
    X(DOCTOR_LISTS,       2000) /* which signed lists the peers have */ \
    X(DOCTOR_SERVER,      5000) \
    /* before the user is told what a command waits for */ \
    X(TELL_AWAITED,        500) /* a peer that has failed to answer */ \
    X(TELL_STEP,          1000) /* a step of a look-up */ \
    X(TELL_SILENT,        3000) /* a holder that sends nothing */
/* clang-format on */

enum answer_wait {
#define X(NAME, ms) WAIT_##NAME,
    WAIT_MAP(X)
#undef X
};

/* Returns the microseconds of that wait, times the factor. */
int64_t timeout_of(enum answer_wait wait);
/* Returns that wait without the factor: a server's checks must end before its client gives up. */
int64_t timeout_unscaled(enum answer_wait wait);
/* Sets the factor for the whole process: 1, the default, to TIMEOUT_FACTOR_MAX. */
void timeout_set_factor(unsigned factor);
/* Sets the factor to TIMEOUT_FACTOR_VARIABLE, or to 1 without it. false: its value is no factor. */
bool timeout_read_factor(void);

/* What is lost if a machine is not heard. A later one never waits shorter. */
enum stake {
    STAKE_NOTHING, /* the answer is whole, or the machine is heard later */
    STAKE_MORE,    /* others have answered the same question; it may know more */
    STAKE_HINT,    /* a remark beside the answer */
    STAKE_ANSWER,  /* a part of the answer, for which it has to work */
    STAKE_VERDICT  /* an all-clear would be wrong, or a flawed copy would stay */
};

#define RTT_FAR_US INT64_C(10000) /* from this round trip on, saving round trips pays */

/* What connecting has shown about one machine, or about several. Zeroed: nothing. */
struct rtt {
    _Atomic(int64_t) rtt_us;      /* the longest round trip of late, */
    _Atomic(int64_t) measured_us; /* and when that was */
    _Atomic(unsigned) connecting; /* attempts that are under way */
    _Atomic(bool) has_accepted;   /* the last one that ended */
};

/* Notes a round trip that is known beforehand. */
void rtt_note(struct rtt *d, int64_t rtt_us);
/* Notes that an attempt to connect begins. */
void rtt_begin(struct rtt *d);
/* Notes how it has ended. Returns what a request on that connection adds to its deadline. */
int64_t rtt_end(struct rtt *d, int64_t took_us, enum di_err outcome);

/* Returns what one request to the farthest of these machines adds to its deadline. */
int64_t timeout_extra_us(const struct rtt *d);
/* Returns the microseconds that they get for a question of a few requests. NULL: they are near. */
int64_t timeout_for(const struct rtt *d, enum stake stake);
/* Waits for a signal, but at most TIMEOUT_LOOK_US. Returns false at once if until_us has passed. */
bool timeout_wait(struct cond *changed, struct lock *held, int64_t until_us);

#endif
