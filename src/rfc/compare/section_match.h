/* Finds where the sections of an obsolete RFC went, by comparing their words. Pure. */
#ifndef P2PDI_COMPARE_SECTION_MATCH_H
#define P2PDI_COMPARE_SECTION_MATCH_H

#include "p2pdi/rfc/notes/annotations.h"

struct section_match;

/* Returns NULL if there is no memory. */
struct section_match *section_match_new(uint32_t old_rfc);
void section_match_free(struct section_match *m);
/* Adds the obsolete text first, then each text in force. DI_LIMIT: they are too large. */
enum di_err section_match_add(struct section_match *m, const struct rfc_text *t) DI_MUST_CHECK;
/* Adds the successors to the notes. is_whole: no text in force is missing. */
enum di_err section_match_find(struct section_match *m, bool is_whole, struct rfc_notes *notes)
    DI_MUST_CHECK;

#endif
