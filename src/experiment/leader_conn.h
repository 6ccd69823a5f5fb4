/*
 * A guest's three connections to the leader. The leader-poll thread waits for orders on the first.
 * The caller's thread sends requests and reports on the second. The third merely stays open, so
 * that the leader notices when this process is killed.
 */
#ifndef P2PDI_EXPERIMENT_LEADER_CONN_H
#define P2PDI_EXPERIMENT_LEADER_CONN_H

#include "message.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/net/stream.h"

struct leader_conn {
    struct addr leader_addr;
    struct net_waker *cancel;
    struct net_stream *poll_stream, *request_stream, *presence_stream;
    uint64_t token;
    struct thread poll_thread;
    int order_pipe[2]; /* the leader-poll thread writes orders to it, and closes it on exit */
    _Atomic(enum di_err) poll_error; /* why the leader-poll thread exited; DI_OK while it runs */
    struct buf orders;               /* unprocessed lines read from the pipe */
};

/*
 * Joins the leader named in the invitation, and sets *welcome, except for its text. Waking `cancel`
 * aborts all waits; leader_conn_close also wakes it. Call leader_conn_close even after a failure.
 * Returns DI_ACCESS if the leader refused.
 */
enum di_err leader_conn_open(struct leader_conn *t, const char *invitation,
                             struct net_waker *cancel, struct experiment_message *welcome,
                             char why[DI_LONG_WHY_SIZE]);
/*
 * Closes the connections. First sends `why` to the leader as the reason for leaving, unless it is
 * NULL.
 */
void leader_conn_close(struct leader_conn *t, const char *why);

/*
 * Waits for orders, with deadline until_us. Returns true if leader_conn_read_orders will not block.
 */
bool leader_conn_await_orders(struct leader_conn *t, int64_t until_us);
/*
 * Reads orders into t->orders. Call it when t->order_pipe[0] is readable. Fails at the end of the
 * order stream.
 */
enum di_err leader_conn_read_orders(struct leader_conn *t);
/* Sends a message with this guest's token. */
enum di_err leader_conn_send(struct leader_conn *t, struct experiment_message m);
/* Sends `bytes` zero bytes, so that the leader can measure the link rate. */
enum di_err leader_conn_send_filler(struct leader_conn *t, uint64_t bytes);
/* Receives a response of `bytes` bytes, and appends it to `out` unless that is NULL. */
enum di_err leader_conn_receive(struct leader_conn *t, uint64_t bytes, struct buf *out);

#endif
