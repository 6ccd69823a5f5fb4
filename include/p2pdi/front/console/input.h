/* Reads lines from standard input and waits for signals at the same time. Main thread. */
#ifndef P2PDI_CONSOLE_INPUT_H
#define P2PDI_CONSOLE_INPUT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text_file.h"

#include <stdint.h>

#define INPUT_MAX ((size_t)16 << 20)

struct input {
    struct buf raw;     /* bytes that the caller has not read yet */
    size_t scanned;     /* this many of them are known to contain no line ending */
    char *line;         /* the last line that was returned */
    bool is_after_cr;   /* that line ended with a CR, which an LF may follow */
    bool should_buffer; /* buffer lines for the caller instead of discarding them */
    bool is_eof;
};

enum input_event {
    INPUT_LINE,
    INPUT_END,
    INPUT_SIGNAL,
    INPUT_TIMEOUT,
    INPUT_NOT_UTF8, /* the line is not UTF-8, and has been skipped */
    INPUT_TOO_LONG  /* more than INPUT_MAX bytes are buffered */
};

void input_init(struct input *in, bool should_buffer);
void input_fini(struct input *in);
/* Waits for the next line and returns it without its newline. It is valid until the next call. */
enum input_event input_line(struct input *in, struct slice *line);
/* Works like input_line, but waits at most `us` microseconds. */
enum input_event input_line_timeout(struct input *in, int64_t us, struct slice *line);
/*
 * Waits for the end of the input or a signal; /dev/null never ends. Buffers the lines if
 * in->should_buffer is set. The terminal is not read while the process is in the background.
 */
enum input_event input_wait_end(struct input *in);
/* Waits for a terminating signal, at most `us` microseconds. */
enum input_event input_sleep(int64_t us);
/*
 * Reads the answer to a yes/no prompt. An empty line or the end of input selects the default.
 * Anything other than "y" or "yes" means no.
 */
bool input_confirm(bool by_default);

#endif
