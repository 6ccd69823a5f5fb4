/*
 * The leader's side of the other computers, its guests: lets them join, brings them orders and
 * documents, and collects their reports. The leader is computer 0. One thread at a time.
 */
#ifndef P2PDI_LAB_LEADER_SERVER_H
#define P2PDI_LAB_LEADER_SERVER_H

#include "documents.h"
#include "message.h"

#include "p2pdi/common/base/addr.h"

struct leader_server;

/* Listens for cfg->machines - 1 guests. cfg and docs must outlive it. */
enum di_err leader_server_open(const struct lab_config *cfg, const struct documents *docs,
                               struct leader_server **out, char why[DI_LONG_WHY_SIZE])
    DI_MUST_CHECK;
/* Dismisses all guests; trouble is "" if all went well. NULL is fine. */
void leader_server_close(struct leader_server *r, const char *trouble);
/* "192.0.2.7:40001/k7m2x9" */
const char *leader_server_invitation(const struct leader_server *r);

/* Copies the guests that are there, and returns how many they are. */
size_t leader_server_guests(struct leader_server *r, struct experiment_computer *out);
/*
 * The same, and these become the computers 1, 2 and so on. Guests that join later wait for the
 * next call. *own is set to the address by which guests reach the leader, if there are any.
 */
size_t leader_server_begin(struct leader_server *r, struct experiment_computer *out,
                           struct addr *own);
/* Has that guest sent LAB_REPEATS? Programs before 1.6.0 do not. */
bool leader_server_repeats(struct leader_server *r, size_t computer);
/*
 * Ends the runs. Tells the culprit why it has to go, unless culprit is 0. Until the next
 * leader_server_begin, the caller may make the documents smaller.
 */
void leader_server_end(struct leader_server *r, size_t culprit, const char *why);

/* Starts the RS of a run in this process, with its records in dir. It shares the leader's *port. */
enum di_err leader_server_start_rs(struct leader_server *r, const char *dir, uint16_t *port,
                                   char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/* NULL is fine, and so is a leader without an RS. */
void leader_server_stop_rs(struct leader_server *r);

/* Queues an order. After LAB_RESET, reports of the task before it are dropped. */
void leader_server_order(struct leader_server *r, size_t computer, const struct lab_message *order);
/* Queues an order for all guests; those that wait get no LAB_RESET. NULL is fine. */
void leader_server_order_all(struct leader_server *r, const struct lab_message *order);
/* Sends what is queued. */
void leader_server_flush(struct leader_server *r);

/* Is readable when leader_server_read has something. */
int leader_server_fd(const struct leader_server *r);
/*
 * Calls take for each report that has come, until it fails. A guest that is gone is reported in
 * each call, as LAB_LEAVE with a text that can follow its name.
 */
enum di_err leader_server_read(struct leader_server *r, lab_report_fn *take, void *arg)
    DI_MUST_CHECK;

#endif
