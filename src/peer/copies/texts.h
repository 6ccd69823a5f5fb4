/* Gets the texts of a document's editions into memory. The caller's thread. */
#ifndef P2PDI_COPIES_TEXTS_H
#define P2PDI_COPIES_TEXTS_H

#include "p2pdi/peer/copies/copies.h"
#include "p2pdi/rfc/metadata/verdict.h"

/* A text that a holder has sent. */
struct fetched {
    char *bytes; /* for free(); NULL: it is not here */
    struct addr from;
    int64_t date_s;
};

/* Reads the own copy, which is candidate 0, as evidence. DI_IN_USE: it has changed since. */
enum di_err texts_read_own(struct peer_env *env, uint32_t rfc, struct candidate *all, size_t count)
    DI_MUST_CHECK;
/*
 * Asks the named holders of c one after another, until one sends a text with the right SHA-256.
 * Leaves out those that have left. Returns the error of the last one. DI_LIMIT: it is over VERDICT_TEXT_MAX.
 */
enum di_err texts_fetch(struct peer_env *env, const struct copies_parts *with, uint32_t rfc,
                        const struct candidate *c, struct fetched *out) DI_MUST_CHECK;

#endif
