/*
 * A service of one-line requests for tests of net, and a client that waits no longer than a test
 * may.
 *
 *   echo TEXT   TEXT                      hold        blocks the worker until line_service_resume()
 *   zeros N     N bytes from memory       park        parked; its token goes to the list
 *   file        what line_service_file    self        parked, and answered before serve() returns
 *               made                      local       the address that it came in on
 *   close TEXT  TEXT, then closes         last        as hold, then closes
 *   body N      "ok"; N bytes that        slow        "slow", after 10 ms of the worker's time
 *               follow are skipped        slows       how many of these there were
 *   name TEXT   TEXT before a refusal     stall       as hold, but while its end is looked for
 *   pause TEXT  needs no line end: TEXT, and "later" in a recv() of its own
 *   tie TEXT    TEXT, then keeps the connection as a tether
 *
 * A line that begins with '!' is bad. Refusals are "bad", "timeout", "busy" and "limit".
 */
#ifndef TESTS_LINE_SERVICE_H
#define TESTS_LINE_SERVICE_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/server/server.h"

#define LINE_MAX_BYTES 1000
#define TOKENS_MAX 4096

struct line_service {
    struct server *server;
    struct stats_counters stats;
    int file_fd;
    _Atomic(int) tether; /* of the last "tie" */
    uint64_t file_len;
    char *zeros;
    size_t zeros_len;

    struct lock lock;
    /* Below: under lock. */
    struct cond changed;
    struct server_token tokens[TOKENS_MAX];
    unsigned parked, dropped, ticks;
    unsigned holding;
    unsigned slow;     /* such answers made */
    unsigned released; /* pieces given back by the server */
    unsigned borrowed; /* pieces given to it */
    bool resumed;
};

/* Defaults: 127.0.0.1, any port, 2 workers, lines of LINE_MAX_BYTES. */
struct server_config line_config(void);
/* Fails the test if the server does not start. */
struct line_service *line_service_start(const struct server_config *cfg);
/* Stops, with a second of grace, and frees. */
void line_service_stop(struct line_service *ls);
/* Frees what was stopped; asserts that all connections are closed and borrowed pieces came back. */
void line_service_free(struct line_service *ls);
/* Makes a file of len zeros for "file". */
void line_service_file(struct line_service *ls, uint64_t len);

/* Waits until *count, one of those under the lock, is n; fails the test after ten seconds. */
void line_service_wait(struct line_service *ls, const unsigned *count, unsigned n);
/* Ends all "hold", "last" and "stall", also those that come later. */
void line_service_resume(struct line_service *ls);
/* Answers the n-th parked request. */
void line_service_answer(struct line_service *ls, unsigned n, const char *text);
/* The same with a text behind it that is borrowed, not copied. */
void line_service_answer_shared(struct line_service *ls, unsigned n, const char *head,
                                const char *shared);

void line_nap(void);

/* ---- client: a blocking socket; every wait ends after a minute and fails the test ---- */

int line_connect(const struct addr *to);
/* -1: nobody listens any more. */
int line_try_connect(const struct addr *to);
/* With a small receive buffer, so that little of a big answer goes out unread. */
int line_connect_narrow(const struct addr *to);
void line_send(int fd, const char *text);
void line_send_bytes(int fd, const void *bytes, size_t len);
/* Reads exactly what is expected. */
void line_expect(int fd, const char *text);
/* Reads n bytes that are zero. */
void line_expect_zeros(int fd, uint64_t n);
/*
 * On a new connection: sends a request and reads the answer; ends: after which the server closes.
 */
void line_talk(const struct addr *to, const char *request, const char *answer, bool ends);
/* The server closes without another byte; a reset counts if may_reset. */
void line_expect_end(int fd, bool may_reset);
/* Is a request on a new connection served? */
bool line_gets_an_answer(const struct addr *to);
/* Reads until the end; returns how many bytes came. */
uint64_t line_drain(int fd);
/* Open descriptors of this process. */
unsigned line_count_fds(void);

#endif
