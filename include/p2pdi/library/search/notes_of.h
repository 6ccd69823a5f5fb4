/* What is known about an RFC beside its text, for a reader. Run by the caller's thread. */
#ifndef P2PDI_SEARCH_NOTES_OF_H
#define P2PDI_SEARCH_NOTES_OF_H

#include "p2pdi/common/rfc/notes.h"
#include "p2pdi/library/search/cards.h"

struct others;

/* Fills *out, which is all zero; the caller frees it. Returns whether there is an errata.json. */
bool notes_of_cards(struct cards *cards, uint32_t rfc, struct rfc_notes *out);
/* Adds what the notes lack. Asks all peers at once; after the first answer, the others have late_us. */
void notes_of_others(struct others *others, uint32_t rfc, int64_t late_us, struct rfc_notes *notes);

#endif
