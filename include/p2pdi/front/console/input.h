/* Reads lines from standard input and waits for signals at the same time. Main thread. */
#ifndef P2PDI_CONSOLE_INPUT_H
#define P2PDI_CONSOLE_INPUT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text_file.h"

#include <stdbool.h>
#include <stdint.h>

#define INPUT_MAX ((size_t)16 << 20)

struct input {
    struct buf raw;  /* bytes as they came */
    struct buf held; /* text that is not used yet */
    struct text_decoder decoder;
    bool keep; /* the lines are commands; otherwise they are thrown away */
    bool ended;
};

enum input_event {
    INPUT_LINE,
    INPUT_END,
    INPUT_SIGNAL,
    INPUT_TIMEOUT,
    INPUT_TOO_LONG /* more than INPUT_MAX bytes have come and are not used */
};

void input_init(struct input *in, bool keep);
void input_fini(struct input *in);
/* Waits for the next line and returns it without its newline. It is valid until the next call. */
enum input_event input_line(struct input *in, struct slice *line);
/* The same, but at most so long. */
enum input_event input_line_within(struct input *in, int64_t us, struct slice *line);
/*
 * Waits for the end of the input, for /dev/null for ever. Keeps lines that come if in->keep. As long
 * as the process is in the background, its terminal counts as silent.
 */
enum input_event input_wait_end(struct input *in);
/* Waits for a signal, at most so long. */
enum input_event input_sleep(int64_t us);
/* Reads the answer to a question. An empty line or none means the default, and all but a yes means no. */
bool input_agrees(bool by_default);

#endif
