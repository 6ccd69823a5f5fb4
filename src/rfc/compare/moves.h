/* Finds where the sections of an obsolete RFC went, by comparing their words. Pure. */
#ifndef P2PDI_RFC_MOVES_H
#define P2PDI_RFC_MOVES_H

#include "p2pdi/rfc/notes/annotations.h"

struct moves;

/* Returns NULL if there is no memory. */
struct moves *moves_new(uint32_t old_rfc);
void moves_free(struct moves *m);
/* Adds the obsolete text first, then each text in force. DI_LIMIT: they are too large. */
enum di_err moves_add(struct moves *m, const struct rfc_text *t) DI_MUST_CHECK;
/* Adds the successors to the notes. is_whole: no text in force is missing. */
enum di_err moves_find(struct moves *m, bool is_whole, struct rfc_notes *notes) DI_MUST_CHECK;

#endif
