/*
 * Timeouts for requests to other machines. They depend on the urgency of the request, and on the
 * round-trip time (RTT), which is measured while connecting. Any thread.
 *
 * A machine counts as silent only after a retransmission. TCP retransmits a lost packet after 200
 * ms plus one RTT, but the first packet of a connection only after a second. A second connection
 * attempt therefore starts after TIMEOUT_RETRY_US, and every timeout that decides a result allows
 * for one such retry.
 */
#ifndef P2PDI_BASE_TIMEOUT_H
#define P2PDI_BASE_TIMEOUT_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/thread.h"

#include <stdint.h>

#define TIMEOUT_RETRY_US INT64_C(200000)
#define TIMEOUT_TWO_TRIES_US (2 * TIMEOUT_RETRY_US) /* connect timeout for a nearby host */
/* How often a waiting thread recomputes its timeout, which may change. */
#define TIMEOUT_POLL_US INT64_C(20000)

#define TIMEOUT_FACTOR_VARIABLE "P2PDI_TIMEOUT_FACTOR"
#define TIMEOUT_FACTOR_MAX 100

/*
 * Response timeouts, in milliseconds. P2PDI_TIMEOUT_FACTOR multiplies all of them, which costs
 * nothing as long as all machines respond. TTLs, pauses, head starts and the limits that protect a
 * server do not belong here.
 */
/* clang-format off */
#define WAIT_MAP(X) \
    /* Connection timeouts */ \
    X(CONNECT,             800) /* enough for a round trip of 600 ms */ \
    X(CONNECT_UNREACHED,  1800) /* to a peer that no server has reached */ \
    X(CONNECT_HOLDER,     5000) /* TCP retries after one second and after three */ \
    /* General response timeouts */ \
    X(QUICK,               400) /* for a response of little importance */ \
    X(SILENCE,             500) /* for a request that the remote host can serve immediately */ \
    X(WORK,                800) /* for a request that needs a lookup on the remote host */ \
    X(PROMPT,             1000) /* time within which most responses begin */ \
    X(VERDICT,            4000) /* a missed response could cause a false report of success */ \
    X(CALL,              10000) /* a request and its response, or the next bytes of a transfer */ \
    X(POLL_GRACE,         3000) /* added to a long poll, since servers check deadlines once a second */ \
    /* Timeouts for registration servers */ \
    X(OTHER_SERVERS,      1200) /* for more REGISTER responses, once one server has responded */ \
    X(SERVER_ALONE,       1500) /* wait for the server alone, before also querying cached peers */ \
    X(STOP,               1500) /* from cancelling a peer until it stops, including LEAVE */ \
    X(JOIN,               2000) /* REGISTER: the server tries for a second to connect to the peer */ \
    X(SERVER_ADDRESS,     3000) /* per address, if a server has several */ \
    X(SERVER_FOR_GET,     4500) /* the list of peers, before a download starts */ \
    /* Timeouts for peers */ \
    X(ORIGINAL_TEXT,      2000) /* for a peer of the original program to begin sending a document */ \
    X(ROUND,              3000) /* one short query to several peers */ \
    X(PAGE_TEXT,          4000) /* for an RFC on a web page; then it is reported missing */ \
    X(LOOK_UP,            6000) /* a holder that is scanning its library responds 503 after 5 s */ \
    X(RESTART,           10000) /* for a lost holder to return */ \
    X(SIGNED_LIST,       15000) \
    X(DICTIONARY,        30000) /* for the download of a dictionary, which may hold up other downloads */ \
    X(FILE,              60000) /* to download a whole RFC or companion */ \
    /* Timeouts for local programs and threads */ \
    X(DAEMON_HELLO,       2000) /* for a running peer or server to identify itself */ \
    X(DAEMON,             3000) /* for a running peer or server; the dashboard blocks meanwhile */ \
    X(PAGE,               3000) /* for a web page that needs no request to another peer */ \
    /* Timeouts in an experiment */ \
    X(EXPERIMENT_FAREWELL, 2000) /* for the guests to fetch the leader's last orders */ \
    X(EXPERIMENT_REACH,   4000) /* for a remote peer to accept; allows TCP three tries */ \
    X(EXPERIMENT_SILENCE, 15000) /* until leader or guest counts as lost; TCP can stretch a gap of 5 s to 11 s */ \
    X(EXPERIMENT_RETRY,  30000) /* for a peer to retry a failed download */ \
    X(EXPERIMENT_STEP,   60000) /* for the peers to start, find each other or end */ \
    X(EXPERIMENT_RUN,   600000) /* a whole run, excluding the time that rate limits add */ \
    /* Timeouts of the `doctor` command */ \
    X(DOCTOR_LISTS,       2000) /* for the peers to report which signed lists they have */ \
    X(DOCTOR_SERVER,      5000) \
    /* Delays before a command shows what it is waiting for */ \
    X(REPORT_AWAITED,      500) /* waiting for a peer's response */ \
    X(REPORT_STEP,        1000) /* waiting for a step of a lookup */ \
    X(REPORT_SILENT,      3000) /* waiting for data from a holder */
/* clang-format on */

enum timeout_kind {
#define X(NAME, ms) WAIT_##NAME,
    WAIT_MAP(X)
#undef X
};

/* Returns the given timeout in microseconds, multiplied by the timeout factor. */
int64_t timeout_scaled(enum timeout_kind wait);
/*
 * Returns the given timeout without the timeout factor, for a server's checks, which must finish
 * before its client times out.
 */
int64_t timeout_unscaled(enum timeout_kind wait);
/* Sets the factor for the whole process: 1, the default, to TIMEOUT_FACTOR_MAX. */
void timeout_set_factor(unsigned factor);
/*
 * Reads the factor from the environment variable TIMEOUT_FACTOR_VARIABLE; the default is 1. Returns
 * false if the value is invalid.
 */
bool timeout_read_factor(void);

/* The cost of missing a late response. A higher urgency never has a shorter timeout. */
enum urgency {
    URGENCY_NONE,          /* the result is already complete, or a late response is still used */
    URGENCY_EXTRA_RESULTS, /* others have responded, but this host may have more results */
    URGENCY_HINT,          /* only a hint would be missing from the result */
    URGENCY_RESULT, /* part of the result would be missing, and takes the host time to produce */
    URGENCY_CORRECTNESS /* a problem could go unreported, or a bad copy would remain */
};

#define RTT_FAR_US INT64_C(10000) /* RTT at which saving round trips pays off */

/* The RTT to one or more machines, measured while connecting. All zero if unknown. */
struct rtt {
    _Atomic(int64_t) rtt_us;            /* the longest recent round trip */
    _Atomic(int64_t) measured_at_us;    /* when rtt_us was measured */
    _Atomic(unsigned) connecting_count; /* connection attempts in progress */
    _Atomic(bool) is_last_connect_ok;   /* the last completed connection attempt succeeded */
};

/* Records an RTT that is already known. */
void rtt_record(struct rtt *d, int64_t rtt_us);
/* Records the start of a connection attempt. */
void rtt_begin_connect(struct rtt *d);
/*
 * Records the outcome of a connection attempt. Returns the extra time, in microseconds, to allow
 * for a request on that connection.
 */
int64_t rtt_end_connect(struct rtt *d, int64_t elapsed_us, enum di_err outcome);

/* Returns the extra time that one request needs, given the RTT in d. */
int64_t timeout_extra_us(const struct rtt *d);
/*
 * Returns the timeout in microseconds for a few requests to the machines that d describes. If d is
 * NULL, the machines are assumed to be nearby.
 */
int64_t timeout_for_urgency(const struct rtt *d, enum urgency urgency);
/* Waits for a signal, but at most TIMEOUT_POLL_US. Returns false at once if until_us has passed. */
bool timeout_cond_wait(struct cond *changed, struct lock *held, int64_t until_us);

#endif
