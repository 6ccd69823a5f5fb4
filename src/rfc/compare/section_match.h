/* Finds the successors of an obsolete RFC's sections by comparing their words. Pure. */
#ifndef P2PDI_COMPARE_SECTION_MATCH_H
#define P2PDI_COMPARE_SECTION_MATCH_H

#include "p2pdi/rfc/notes/annotations.h"

struct section_match;

/* Returns NULL if out of memory. */
struct section_match *section_match_new(uint32_t old_rfc);
void section_match_free(struct section_match *m);
/*
 * Adds an RFC's text. Add the obsolete RFC first, then each current one. Returns DI_LIMIT if their
 * total size is too large.
 */
enum di_err section_match_add(struct section_match *m, const struct rfc_text *t);
/* Adds the successors to the notes. `has_all_texts` is false if a current RFC is missing. */
enum di_err section_match_find(struct section_match *m, bool has_all_texts,
                               struct rfc_notes *notes);

#endif
