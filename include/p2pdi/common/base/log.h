/* Human-readable logging, to standard error or to a sink. Control characters are removed. */
#ifndef P2PDI_BASE_LOG_H
#define P2PDI_BASE_LOG_H

#include "p2pdi/common/base/err.h"

enum log_level { LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG };

/* Lines above this level are dropped. The default is LOG_WARN. */
void log_set_level(enum log_level level);
/*
 * Sends lines to sink instead of standard error; NULL restores standard error. The sink is called
 * under the log's lock.
 */
void log_set_sink(void (*sink)(void *arg, enum log_level level, const char *line), void *arg);
/* Passes each line to the listener as well, under the log's lock. NULL removes the listener. */
void log_set_listener(void (*listener)(void *arg, enum log_level level, const char *line),
                      void *arg);
/*
 * Logs one line, without the newline, at most 1,000 bytes; control characters become spaces. Any
 * thread.
 */
void log_write(enum log_level level, const char *fmt, ...) DI_PRINTF(2, 3);
/* Logs that a problem is resolved, at warning level so that it appears wherever the problem did. */
void log_recovery(const char *fmt, ...) DI_PRINTF(1, 2);
/* For sinks and listeners: is the calling thread inside log_recovery? */
bool log_is_recovery(void);

#endif
