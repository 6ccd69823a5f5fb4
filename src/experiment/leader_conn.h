/*
 * A guest's three connections to the leader. The thread "orders" waits for orders on one. The
 * caller's thread sends requests and reports on the second. The third only stays open, so that the
 * leader notices when this program is killed.
 */
#ifndef P2PDI_EXPERIMENT_LEADER_CONN_H
#define P2PDI_EXPERIMENT_LEADER_CONN_H

#include "message.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/net/stream.h"

struct leader_conn {
    struct addr leader;
    struct net_waker *cancel;
    struct net_stream *polls, *requests, *stay;
    uint64_t token;
    struct thread thread;
    int pipe[2]; /* the thread "orders" writes orders to it, and closes it at its end */
    _Atomic(enum di_err) end; /* why the thread "orders" has ended; DI_OK while it runs */
    struct buf orders;        /* lines that were read from the pipe and are not handled yet */
};

/*
 * Joins the leader that the invitation names, and sets *welcome, but not its text. Waking cancel ends
 * all waits; leader_conn_close wakes it, too. Call leader_conn_close also after a failure. DI_ACCESS:
 * the leader refused.
 */
enum di_err leader_conn_open(struct leader_conn *t, const char *invitation,
                             struct net_waker *cancel, struct experiment_message *welcome,
                             char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/* Closes the connections. First tells the leader why this computer leaves, unless `why` is NULL. */
void leader_conn_close(struct leader_conn *t, const char *why);

/* Waits for orders, at most until until_us. Returns true if leader_conn_read_orders will not block. */
bool leader_conn_await_orders(struct leader_conn *t, int64_t until_us);
/*
 * Reads orders into t->orders. Call it when t->pipe[0] is readable. Fails when no more orders will
 * come.
 */
enum di_err leader_conn_read_orders(struct leader_conn *t) DI_MUST_CHECK;
/* Sends a message with this guest's token. */
enum di_err leader_conn_send(struct leader_conn *t, struct experiment_message m) DI_MUST_CHECK;
/* Sends that many zero bytes, with which the leader measures the link. */
enum di_err leader_conn_send_filler(struct leader_conn *t, uint64_t bytes) DI_MUST_CHECK;
/* Receives an answer of so many bytes, and appends it to out unless that is NULL. */
enum di_err leader_conn_receive(struct leader_conn *t, uint64_t bytes, struct buf *out)
    DI_MUST_CHECK;

#endif
