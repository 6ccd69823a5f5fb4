/*
 * Runs the endgame: idle connections fetch ranges of a large document from additional holders.
 * Pure.
 */
#ifndef P2PDI_SCHED_ENDGAME_H
#define P2PDI_SCHED_ENDGAME_H

#include "connection.h"

/*
 * Returns a holder to connect to for a range of a large document, or NULL if there is none at
 * present. Lowers *retry_us to the time at which there may be one.
 */
struct holder *endgame_choose_holder(struct sched *s, int64_t now_us, int64_t *retry_us);
/*
 * Ends the connection's range request, if any. `is_complete` means that the whole range has
 * arrived.
 */
void endgame_end_request(struct sched *s, struct sched_conn *l, bool is_complete, int64_t now_us);
/* Updates the recent rate of a request for a whole document, after bytes were stored. */
void endgame_record_progress(struct request *r, int64_t now_us);
/* Is a range of this edition in flight, or did one end recently enough to expect more? */
bool endgame_is_active(const struct edition *ed, int64_t now_us);
/* Is the connection's range no longer needed, because it has arrived or is unwanted? */
bool endgame_is_range_redundant(const struct sched *s, const struct sched_conn *l);
/*
 * Forgets the edition's stored and requested ranges. Call it when those ranges, or the bytes that
 * precede them, are lost.
 */
void endgame_forget_pieces(struct edition *ed);

#endif
