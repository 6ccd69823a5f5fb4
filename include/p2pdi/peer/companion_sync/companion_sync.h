/*
 * Brings the newest companions (companion/kind.h) and signed lists from other peers. Neighbours name their editions in
 * each answer with their index, so nobody has to ask for them. The thread "companions" downloads; any
 * thread may call.
 */
#ifndef P2PDI_COMPANION_SYNC_COMPANION_SYNC_H
#define P2PDI_COMPANION_SYNC_COMPANION_SYNC_H

#include "p2pdi/common/base/text.h"
#include "p2pdi/peer/env/env.h"

struct companion_sync;

/* DI_NOMEM. */
enum di_err companion_sync_new(struct peer_env *env, struct companion_sync **out) DI_MUST_CHECK;
/* Call it once a stop was requested, and before the library is closed. */
void companion_sync_stop(struct companion_sync *t);
void companion_sync_free(struct companion_sync *t);
/* Wakes all that wait, once a stop was requested. */
void companion_sync_wake(struct companion_sync *t);

/*
 * That neighbour has sent the field Companions. If it names a newer list of a trusted signer, the
 * caller's thread downloads that first, until the waker ends it. An error tells why the neighbour has
 * not delivered it.
 */
enum di_err companion_sync_on_heard(struct companion_sync *t, const struct addr *holder,
                                    struct slice value, struct net_waker *waker) DI_MUST_CHECK;
/* While this is on, every newer edition is downloaded as soon as it is heard of. */
void companion_sync_follow(struct companion_sync *t, bool on);
/*
 * Downloads the newer editions that were heard of, and waits for that. Returns a bit, 1 << c, for each
 * companion that is still lacking, and logs why. It is lacking if the signed list names another
 * edition, or if a newer one could not be fetched or stored. An offer that is flawed or dated in the
 * future counts only while no edition is here.
 */
unsigned companion_sync_get(struct companion_sync *t);
/* Returns those bits for the editions of a field Companions that are newer than all that can be had. */
unsigned companion_sync_unoffered(struct companion_sync *t, struct slice value);
/* Lets the next companion_sync_get ask the holders again that may only be restarting. Are there any? */
bool companion_sync_retry_lost(struct companion_sync *t);
/* Returns those bits without waiting or logging. *is_busy: a download is due or under way. */
unsigned companion_sync_lacking(struct companion_sync *t, bool *is_busy);

#endif
