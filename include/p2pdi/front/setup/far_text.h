/* Reads RFCs that only other peers have, without joining and without storing them. Main thread. */
#ifndef P2PDI_SETUP_FAR_TEXT_H
#define P2PDI_SETUP_FAR_TEXT_H

#include "p2pdi/front/setup/consult.h"

#include "p2pdi/peer/download/borrow.h"

/*
 * Asks the peers who holds it, and gets its checked bytes. A peer that does not answer is not asked
 * again, nor for anything else. DI_NOT_FOUND: nobody who answers has it.
 */
enum di_err far_text(struct consult *c, uint32_t rfc, struct borrowed *out) DI_MUST_CHECK;

#endif
