/* Copies a dashboard's log to a file. The caller must serialise all calls with a lock. */
#ifndef P2PDI_CONSOLE_LOG_FILE_H
#define P2PDI_CONSOLE_LOG_FILE_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/text.h"

#include <stddef.h>

#define LOG_FILE_MAX ((size_t)1 << 20) /* at this size, the log is rotated to PATH.1 */

struct log_file {
    int fd; /* -1: no file is open */
    size_t bytes;
    char path[4096];
};

/* Opens DIR/log for appending. After an error log_file_write does nothing. */
enum di_err log_file_open(struct log_file *f, const char *dir);
void log_file_close(struct log_file *f);
/* Writes one line with time and level, without control characters. Errors are ignored. */
void log_file_write(struct log_file *f, enum log_level level, struct slice line);

#endif
