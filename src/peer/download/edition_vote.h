/*
 * Decides whether to keep a downloaded document whose holders offer differing editions. Runs on a
 * session's thread.
 */
#ifndef P2PDI_DOWNLOAD_EDITION_VOTE_H
#define P2PDI_DOWNLOAD_EDITION_VOTE_H

#include "session.h"

/*
 * Does the edition that `t` has fetched win against the other offered editions
 * (rfc/metadata/verdict.h)? If not, the scheduler is notified which edition to fetch. First waits
 * briefly for holders that are being queried for the first time.
 */
bool edition_vote_is_won(struct session *s, const struct transfer *t);

#endif
