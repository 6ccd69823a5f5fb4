/* Warns about documents that cannot be read from disk. Any thread. */
#ifndef P2PDI_BASE_UNREADABLE_H
#define P2PDI_BASE_UNREADABLE_H

#include <stdint.h>

/* Logs that the RFC's file cannot be read, and why, unless this process has done so before. */
void unreadable_warn_once(uint32_t rfc, const char *why);

#endif
