/* See output.h. */
#include "p2pdi/front/console/output.h"

#include "p2pdi/front/widget/cells.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define LINE_SIZE 2048
#define ROOM_MIN 10 /* a text with less room is left to the terminal */
#define DOTS "..."

static struct winsize size_of_terminal(void)
{
    struct winsize size;

    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size : (struct winsize){0};
}

size_t output_columns(void)
{
    return size_of_terminal().ws_col;
}

size_t output_rows(void)
{
    return size_of_terminal().ws_row;
}

void output_styled(struct buf *out, enum output_style style, struct slice text)
{
    static const char *const codes[] = {
        [OUTPUT_BOLD] = "1", [OUTPUT_DIM] = "2", [OUTPUT_BAD] = "31", [OUTPUT_MATCH] = "1;33"};
    const char *term = getenv("TERM"), *no_color = getenv("NO_COLOR");

    if (style == OUTPUT_PLAIN || text.n == 0 || output_columns() == 0 || term == NULL ||
        strcmp(term, "dumb") == 0 || (no_color != NULL && *no_color != '\0'))
        buf_append(out, text.p, text.n);
    else
        buf_printf(out, "\033[%sm%.*s\033[m", codes[style], (int)text.n, text.p);
}

size_t output_fit(struct slice text, size_t cells)
{
    char line[LINE_SIZE];

    snprintf(line, sizeof(line), "%.*s", (int)text.n, text.p);

    size_t n = text_fit(line, (int)cells);

    while (n > 1 && line[n - 1] == ' ')
        n--;
    return n;
}

void output_cut(struct buf *out, size_t used, struct slice text)
{
    const size_t columns = output_columns();

    if (columns < used + ROOM_MIN || output_fit(text, columns - used) == text.n) {
        buf_append(out, text.p, text.n);
        return;
    }
    buf_append(out, text.p, output_fit(text, columns - used - strlen(DOTS)));
    buf_append_str(out, DOTS);
}

void output_wrap(struct buf *out, size_t used, struct slice text)
{
    const size_t columns = output_columns();

    while (text.n > 0) {
        const size_t n = columns < used + ROOM_MIN ? text.n : output_fit(text, columns - used);

        buf_append(out, text.p, n);
        text = slice_trim((struct slice){text.p + n, text.n - n});
        if (text.n > 0)
            buf_printf(out, "\n%*s", (int)used, "");
    }
}
