/*
 * Prevents threads from blocking on the heap of a background task. On a busy machine, such a task
 * may be preempted for seconds while it holds its heap's lock.
 */
#ifndef P2PDI_BASE_HEAP_H
#define P2PDI_BASE_HEAP_H

/*
 * Gives each thread its own heap, if the system supports it, and starts the "trim" thread. A
 * process that may run background tasks must call this once, after system_prepare and before
 * starting any thread.
 */
void heap_enable_per_thread(void);
/*
 * Returns free memory to the system. This locks each heap in turn, so it is delegated to the "trim"
 * thread if there is one. Any thread.
 */
void heap_trim(void);

#endif
