/* What is known about an RFC beside its text, for a reader. Run by the caller's thread. */
#ifndef P2PDI_CONSULT_NOTES_OF_H
#define P2PDI_CONSULT_NOTES_OF_H

#include "p2pdi/common/rfc/notes.h"
#include "p2pdi/library/cards/cards.h"

struct others;

/* Fills *out, which is all zero; the caller frees it. False: there is no errata.json, or no card. */
bool notes_of_cards(struct cards *cards, uint32_t rfc, struct rfc_notes *out);

/* A peer that has just started reads errata.json first. Worth it once the silent ones are known. */
#define NOTES_PATIENT_US INT64_C(3000000)

/* Adds what the notes lack. Asks all peers at once, and waits at most wait_us. */
void notes_of_others(struct others *others, uint32_t rfc, int64_t wait_us, struct rfc_notes *notes);

#endif
