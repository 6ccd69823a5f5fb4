/*
 * Reads or downloads the texts of a document's editions into memory. Runs on the caller's
 * thread.
 */
#ifndef P2PDI_COPIES_EDITION_TEXTS_H
#define P2PDI_COPIES_EDITION_TEXTS_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/peer/copies/copies.h"
#include "p2pdi/rfc/metadata/verdict.h"

/* An edition's text, and the holder that it was downloaded from. */
struct fetched_text {
    bool has_arrived;
    struct buf body;
    struct addr from;
    int64_t date_s;
};

/* Reads our copy, the edition `c`. Returns DI_IN_USE if it has changed, or on a disk error. */
enum di_err texts_read_own(struct peer_env *env, uint32_t rfc, const struct edition_candidate *c,
                           struct buf *out);
/*
 * Tries the known holders of the edition `c` in turn, until one sends a text with the right
 * SHA-256. Skips holders that have left. If all fail, returns the last holder's error. Returns
 * DI_LIMIT if the text is larger than VERDICT_TEXT_MAX.
 */
enum di_err texts_fetch(struct peer_env *env, const struct copies_deps *parts, uint32_t rfc,
                        const struct edition_candidate *c, struct fetched_text *out);

#endif
