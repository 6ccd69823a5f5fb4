/* The C library's heaps, for base/heap.c. linux.c and posix.c both have this. */
#ifndef P2PDI_SYSTEM_HEAPS_H
#define P2PDI_SYSTEM_HEAPS_H

#include <stdbool.h>

/* Asks for a heap for each thread, before any thread starts. false: nothing has changed. */
bool system_split_heap(void);

#endif
