/* Asks many peers at the same time. */
#ifndef P2PDI_CLIENT_AT_ONCE_H
#define P2PDI_CLIENT_AT_ONCE_H

#include "p2pdi/common/base/addr.h"

#include <stddef.h>

/*
 * Calls ask for each peer, from several threads, this one among them. Returns when all calls have.
 * After a stop was requested, ask has to return at once.
 */
void ask_at_once(const struct addr *peers, size_t count,
                 void (*ask)(void *arg, const struct addr *peer), void *arg);

#endif
