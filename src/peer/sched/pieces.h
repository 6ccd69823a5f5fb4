/* Ranges of a large document from further holders (pieces.c). Pure. */
#ifndef P2PDI_SCHED_PIECES_H
#define P2PDI_SCHED_PIECES_H

#include "link.h"

/*
 * A holder to open a link to for a range; NULL: none now. *retry_us becomes the time at which there
 * may be one, if that is sooner.
 */
struct holder *help_holder(struct sched *s, int64_t now_us, int64_t *retry_us);
/* The range that the link brought is here, or will not come. Nothing happens if it brings none. */
void help_end(struct sched *s, struct link *l, bool came, int64_t now_us);
/* The request that brings the document from the front got bytes. */
void help_note_progress(struct request *r, int64_t now_us);
/* Does a helper bring a range, or will one ask for one in a moment? */
bool help_is_at_work(const struct edition *ed, int64_t now_us);
/* Is the range that the link brings here already, or unwanted? */
bool help_is_needless(const struct sched *s, const struct link *l);
/* What helpers brought or bring is useless: it is lost, or the bytes before it are. */
void help_forget(struct edition *ed);

#endif
