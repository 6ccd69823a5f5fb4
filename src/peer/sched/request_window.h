/* Sizes the request window for a distant holder by the bandwidth-delay product. Pure. */
#ifndef P2PDI_SCHED_REQUEST_WINDOW_H
#define P2PDI_SCHED_REQUEST_WINDOW_H

#include "connection.h"

/*
 * May this peer open another connection to holder `h`? Returns `if_near`, the caller's default,
 * unless `h` is distant and already has a connection. Lowers *retry_us to the time at which the
 * result may change.
 */
bool request_window_wants_conn(const struct sched *s, const struct holder *h, bool if_near,
                               int64_t now_us, int64_t *retry_us);
/*
 * Chooses the next offer to request on a connection to a distant holder; *out is NULL if the
 * connection should wait. Returns false if the caller should choose by the rules for near holders
 * instead.
 */
bool request_window_choose_offer(const struct sched *s, const struct sched_conn *l, int64_t now_us,
                                 struct offer **out);
/*
 * Updates the rate of a distant holder after its meter has counted received bytes. Returns whether
 * the holder may get more connections.
 */
bool request_window_on_wire_bytes(const struct sched *s, struct holder *h, int64_t now_us);
/* Records that the holder has completed a document by sending `bytes` uncompressed bytes. */
void request_window_on_done(struct sched *s, struct holder *h, uint64_t bytes, int64_t now_us);

#endif
