/* Fills the line to a holder that is far away. Pure. */
#ifndef P2PDI_SCHED_FAR_H
#define P2PDI_SCHED_FAR_H

#include "link.h"

/* May h get another link? if_near: the answer for a near holder. Lowers *retry_us to when that may change. */
bool far_wants_link(const struct sched *s, const struct holder *h, bool if_near, int64_t now_us,
                    int64_t *retry_us);
/* Sets what to ask for next; NULL: nothing yet. false: the rules for near holders decide. */
bool far_choose(const struct sched *s, const struct link *l, int64_t now_us, struct offer **out);
/* The holder's meter has counted bytes. Returns whether the holder may get further links. */
bool far_on_wire(const struct sched *s, struct holder *h, int64_t now_us);
void far_on_done(struct sched *s, struct holder *h, uint64_t bytes, int64_t now_us);

#endif
