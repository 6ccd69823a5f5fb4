/*
 * Decides whether to keep a downloaded document whose holders offer differing editions. Runs on a
 * session's thread.
 */
#ifndef P2PDI_DOWNLOAD_EDITION_VOTE_H
#define P2PDI_DOWNLOAD_EDITION_VOTE_H

#include "session.h"

/*
 * Does the edition downloaded by `t` win against the other offered editions
 * (rfc/metadata/verdict.h)? If not, notifies the scheduler which edition to fetch instead. First
 * waits briefly for holders that are being queried for the first time.
 */
bool edition_vote_is_won(struct session *s, const struct transfer *t);

#endif
