/* Reads standard input. Main thread. */
#include "p2pdi/front/console/input.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_BYTES ((size_t)64 << 10)
#define POLL_MAX_MS 3600000
#define BACKGROUND_POLL_MS 1000 /* how often to check for a return to the foreground */

void input_init(struct input *in, bool should_buffer)
{
    *in = (struct input){.should_buffer = should_buffer};
    buf_init(&in->raw, INPUT_MAX);
}

void input_fini(struct input *in)
{
    buf_fini(&in->raw);
    free(in->line);
}

/* Waits for a signal, the deadline or, if `wants_input` is set, readable input (INPUT_LINE). */
static enum input_event wait_readable(bool wants_input, int64_t deadline_us)
{
    for (;;) {
        struct pollfd fds[2] = {{.fd = signals_fd(), .events = POLLIN},
                                {.fd = STDIN_FILENO, .events = POLLIN}};
        int timeout_ms = -1;
        if (deadline_us != INT64_MAX) {
            int64_t left_us = deadline_us - clock_mono_us();
            if (left_us <= 0)
                return INPUT_TIMEOUT;
            int64_t left_ms = (left_us + CLOCK_US_PER_MS - 1) / CLOCK_US_PER_MS;
            timeout_ms = (int)DI_MIN(left_ms, POLL_MAX_MS);
        }
        /* In the background, reading from the terminal would stop the process. */
        const bool is_in_background = wants_input && signals_in_background(STDIN_FILENO);
        const bool polls_input = wants_input && !is_in_background;
        if (is_in_background && (timeout_ms < 0 || timeout_ms > BACKGROUND_POLL_MS))
            timeout_ms = BACKGROUND_POLL_MS;
        int n = system_poll(fds, polls_input ? 2 : 1, timeout_ms * CLOCK_US_PER_MS);
        /*
         * Do not treat a failed poll as the end of the input, or the batch command `hold` would
         * return immediately.
         */
        if (n < 0 && signals_exit_code() != 0)
            return INPUT_SIGNAL;
        if (n < 0 && errno != EINTR)
            clock_retry_sleep();
        if (n > 0 && fds[0].revents != 0)
            return INPUT_SIGNAL;
        if (n > 0 && polls_input && fds[1].revents != 0 && !signals_in_background(STDIN_FILENO))
            return INPUT_LINE;
    }
}

/* Waits for input and reads one chunk. Returns INPUT_LINE if more may follow. */
static enum input_event read_more(struct input *in, int64_t deadline_us)
{
    enum input_event ev = wait_readable(true, deadline_us);
    if (ev != INPUT_LINE)
        return ev;
    char *room = buf_reserve(&in->raw, READ_BYTES);
    if (room == NULL)
        return INPUT_TOO_LONG;
    ssize_t n = read(STDIN_FILENO, room, READ_BYTES);
    if (n < 0 && (errno == EINTR || errno == EAGAIN))
        return INPUT_LINE;
    in->is_eof = n <= 0;
    buf_commit(&in->raw, n > 0 ? (size_t)n : 0);
    if (!in->should_buffer)
        buf_clear(&in->raw);
    return in->is_eof ? INPUT_END : INPUT_LINE;
}

/* Has a whole line been read? If so, its length is in->scanned. */
static bool has_line(struct input *in)
{
    if (in->is_after_cr && in->raw.len > 0) {
        in->is_after_cr = false;
        if (*buf_bytes(&in->raw) == '\n')
            buf_consume(&in->raw, 1);
    }
    for (const char *raw = buf_bytes(&in->raw); in->scanned < in->raw.len; in->scanned++)
        if (raw[in->scanned] == '\n' || raw[in->scanned] == '\r')
            return true;
    return in->is_eof && in->raw.len > 0;
}

static enum input_event next_line(struct input *in, int64_t deadline_us, struct slice *line)
{
    while (!has_line(in)) {
        if (in->is_eof)
            return INPUT_END;
        enum input_event ev = read_more(in, deadline_us);
        if (ev != INPUT_LINE && ev != INPUT_END)
            return ev;
    }
    free(in->line);
    in->line = NULL;

    const struct slice raw = {buf_bytes(&in->raw), in->scanned};
    const enum di_err err = text_decode(raw, &in->line);

    in->is_after_cr = raw.n < in->raw.len && raw.p[raw.n] == '\r';
    in->scanned = 0;
    buf_consume(&in->raw, DI_MIN(raw.n + 1, in->raw.len));
    if (err != DI_OK)
        return err == DI_INVALID ? INPUT_NOT_UTF8 : INPUT_TOO_LONG;
    *line = slice_of(in->line);
    return INPUT_LINE;
}

enum input_event input_line(struct input *in, struct slice *line)
{
    return next_line(in, INT64_MAX, line);
}

enum input_event input_line_timeout(struct input *in, int64_t us, struct slice *line)
{
    return next_line(in, clock_add_us(clock_mono_us(), us), line);
}

static bool is_dev_null(void)
{
    struct stat st, null;
    return fstat(STDIN_FILENO, &st) == 0 && S_ISCHR(st.st_mode) && stat("/dev/null", &null) == 0 &&
           st.st_rdev == null.st_rdev;
}

enum input_event input_wait_end(struct input *in)
{
    if (is_dev_null())
        return wait_readable(false, INT64_MAX);
    while (!in->is_eof) {
        enum input_event ev = read_more(in, INT64_MAX);
        if (ev == INPUT_SIGNAL || ev == INPUT_TOO_LONG)
            return ev;
    }
    return INPUT_END;
}

enum input_event input_sleep(int64_t us)
{
    return wait_readable(false, clock_add_us(clock_mono_us(), us));
}

bool input_confirm(bool by_default)
{
    struct input in;
    struct slice line;
    bool agrees = by_default;

    input_init(&in, true);

    const enum input_event ev = input_line(&in, &line);

    if (ev == INPUT_NOT_UTF8) {
        agrees = false;
    } else if (ev == INPUT_LINE) {
        const struct slice word = user_text_next_word(&line);

        if (word.n > 0)
            agrees = user_text_equals(word, "y") || user_text_equals(word, "yes");
    }
    input_fini(&in);
    return agrees;
}
