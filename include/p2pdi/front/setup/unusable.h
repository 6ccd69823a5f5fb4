/* Explains why a directory with files has no RFCs for a command. Any thread. */
#ifndef P2PDI_SETUP_UNUSABLE_H
#define P2PDI_SETUP_UNUSABLE_H

#include "p2pdi/front/console/events.h"

#define UNUSABLE_WHY_SIZE 200

/* If the directory has no text of an RFC, says what it has instead and what helps. */
void unusable_tell(struct events *e, const char *dir);
/* Does the library have an unusable file of that name? Then `why` gets the reason. */
bool unusable_find(const char *library, const char *name, char why[UNUSABLE_WHY_SIZE]);

#endif
