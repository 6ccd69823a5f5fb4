/* Runs the endgame: idle links fetch ranges of a large document from further holders. Pure. */
#ifndef P2PDI_SCHED_ENDGAME_H
#define P2PDI_SCHED_ENDGAME_H

#include "link.h"

/*
 * Returns a holder to connect to for a range of a large document, or NULL if there is none at
 * present. Lowers *retry_us to the time at which there may be one.
 */
struct holder *endgame_holder(struct sched *s, int64_t now_us, int64_t *retry_us);
/* Ends the link's range request, if it has one. `came` says that the whole range has arrived. */
void endgame_end(struct sched *s, struct sched_link *l, bool came, int64_t now_us);
/* Updates the recent rate of a request for a whole document, after bytes were stored. */
void endgame_note_progress(struct request *r, int64_t now_us);
/* Is a range of this edition in flight, or did one arrive so recently that more will follow? */
bool endgame_is_at_work(const struct edition *ed, int64_t now_us);
/* Has the range that the link fetches arrived from another holder, or become unwanted? */
bool endgame_is_needless(const struct sched *s, const struct sched_link *l);
/* Forgets the edition's stored and requested ranges, after they or the bytes before them were lost. */
void endgame_forget(struct edition *ed);

#endif
