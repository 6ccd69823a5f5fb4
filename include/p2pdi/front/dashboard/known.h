/* Tells the reader what a library knows about an RFC. Main thread. */
#ifndef P2PDI_DASHBOARD_KNOWN_H
#define P2PDI_DASHBOARD_KNOWN_H

#include "p2pdi/common/rfc/notes.h"
#include "p2pdi/library/search/cards.h"

/* Fills *out, which is all zero, as far as anything is known. The caller frees it. */
void known_from_cards(struct cards *cards, uint32_t rfc, struct rfc_notes *out);
/* The same for tui_config. Opens the cards of a struct search_place for that moment. */
void known_notes(void *place, uint32_t rfc, struct rfc_notes *out);

#endif
