/*
 * Keeps threads from waiting for the heap of a background task. On a busy machine such a task may
 * lose the processor for seconds while it holds the lock of its heap.
 */
#ifndef P2PDI_BASE_HEAP_H
#define P2PDI_BASE_HEAP_H

/*
 * Gives each thread a heap of its own, where the system allows that, and starts the thread "trim".
 * A process that may run background tasks calls it once, after system_prepare and before any thread starts.
 */
void heap_split(void);
/*
 * Returns free memory to the system. That locks each heap in turn, so the thread "trim" does it if
 * that thread runs. Any thread.
 */
void heap_trim(void);

#endif
