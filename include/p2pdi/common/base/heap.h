/*
 * Prevents threads from blocking on the heap of a background task. On a busy machine, such a task
 * may be preempted for seconds while it holds its heap's lock.
 */
#ifndef P2PDI_BASE_HEAP_H
#define P2PDI_BASE_HEAP_H

/*
 * Gives each thread a heap of its own, where the system allows that, and starts the thread "trim".
 * A process that may run background tasks calls it once, after system_prepare and before any thread starts.
 */
void heap_enable_per_thread(void);
/*
 * Returns free memory to the system. That locks each heap in turn, so the thread "trim" does it if
 * that thread runs. Any thread.
 */
void heap_trim(void);

#endif
