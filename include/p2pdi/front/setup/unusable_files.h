/* Explains why a non-empty directory has no usable RFCs. Any thread. */
#ifndef P2PDI_SETUP_UNUSABLE_FILES_H
#define P2PDI_SETUP_UNUSABLE_FILES_H

#include "p2pdi/front/console/events.h"

#define UNUSABLE_WHY_SIZE 200

/* If the directory has no RFC texts, reports what it contains instead and what to do about it. */
void unusable_files_report(struct events *e, const char *dir);
/* Does the library have an unusable file with this name? If so, `why` receives the reason. */
bool unusable_files_find(const char *library, const char *name, char why[UNUSABLE_WHY_SIZE]);

#endif
