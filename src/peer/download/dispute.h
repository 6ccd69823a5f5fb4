/* A document has come whose holders may differ. Runs on a session's thread. */
#ifndef P2PDI_DOWNLOAD_DISPUTE_H
#define P2PDI_DOWNLOAD_DISPUTE_H

#include "session.h"

/*
 * Is the edition that t has brought the one that is wanted (rfc/metadata/verdict.h)? If not, the scheduler
 * knows which one is. Holders that are being asked for the first time get a moment to answer.
 */
bool dispute_is_won(struct session *s, const struct transfer *t);

#endif
