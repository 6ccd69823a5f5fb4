/* Styles, truncates and wraps text for the terminal. Any thread. */
#include "p2pdi/front/console/output.h"

#include "p2pdi/ui/widget/cells.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINE_SIZE 2048
#define FREE_COLUMNS_MIN 10 /* with fewer free columns, text is not truncated or wrapped */
#define ELLIPSIS "..."

static struct winsize get_winsize(int fd)
{
    struct winsize size;

    return ioctl(fd, TIOCGWINSZ, &size) == 0 ? size : (struct winsize){0};
}

size_t output_columns(void)
{
    return get_winsize(STDOUT_FILENO).ws_col;
}

size_t output_rows(void)
{
    return get_winsize(STDOUT_FILENO).ws_row;
}

/*
 * An interactive shell may inherit JOURNAL_STREAM, so its value must match standard error: see
 * systemd.exec(5).
 */
bool output_is_journal(void)
{
    const char *journal = getenv("JOURNAL_STREAM");
    char stream[48];
    struct stat st;

    if (journal == NULL || fstat(STDERR_FILENO, &st) != 0)
        return false;
    snprintf(stream, sizeof(stream), "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
    return strcmp(journal, stream) == 0;
}

static bool supports_styles(void)
{
    const char *term = getenv("TERM"), *no_color = getenv("NO_COLOR");

    if (output_columns() == 0 || term == NULL || strcmp(term, "dumb") == 0)
        return false;
    return no_color == NULL || *no_color == '\0';
}

void output_styled(struct buf *out, enum output_style style, struct slice text)
{
    /* Red and magenta are legible on both light and dark backgrounds. */
    static const char *const codes[] = {
        [OUTPUT_BOLD] = "1", [OUTPUT_DIM] = "2", [OUTPUT_ERROR] = "31", [OUTPUT_MATCH] = "1;35"};

    if (style == OUTPUT_PLAIN || text.n == 0 || !supports_styles())
        buf_append(out, text.p, text.n);
    else
        buf_printf(out, "\033[%sm%.*s\033[m", codes[style], (int)text.n, text.p);
}

size_t output_fitting_len(struct slice text, size_t cells)
{
    char line[LINE_SIZE];

    snprintf(line, sizeof(line), "%.*s", (int)text.n, text.p);

    size_t n = text_fitting_len(line, (int)cells);

    while (n > 1 && line[n - 1] == ' ')
        n--;
    return n;
}

void output_truncate(struct buf *out, size_t used, struct slice text)
{
    const size_t columns = output_columns();

    if (columns < used + FREE_COLUMNS_MIN || output_fitting_len(text, columns - used) == text.n) {
        buf_append(out, text.p, text.n);
        return;
    }
    buf_append(out, text.p, output_fitting_len(text, columns - used - strlen(ELLIPSIS)));
    buf_append_str(out, ELLIPSIS);
}

void output_wrap(struct buf *out, size_t used, struct slice text)
{
    const size_t columns = output_columns();

    while (text.n > 0) {
        const size_t n =
            columns < used + FREE_COLUMNS_MIN ? text.n : output_fitting_len(text, columns - used);

        buf_append(out, text.p, n);
        text = slice_trim((struct slice){text.p + n, text.n - n});
        if (text.n > 0)
            buf_printf(out, "\n%*s", (int)used, "");
    }
}

/*
 * Returns the length in bytes of the first word, or 1 for a space. A string quoted by shell_word
 * counts as one word, even after "<" or "=". Stores the display width in *cells.
 */
static size_t measure_word(struct slice text, size_t *cells)
{
    bool is_style = false, is_quoted = false, has_quotes = false, is_escaped = false;
    size_t n = 0;

    *cells = 0;
    do {
        const bool may_open = n == 0 || text.p[n - 1] == '<' || text.p[n - 1] == '=';
        const char c = text.p[n++];

        if (c == '\'' && !has_quotes)
            has_quotes = is_quoted = may_open;
        else if (c == '\'' && (is_quoted || !is_escaped))
            is_quoted = !is_quoted;
        is_escaped = c == '\\' && !is_quoted && !is_escaped;
        if (is_style || c == '\033')
            is_style = c != 'm';
        else if ((c & 0xc0) != 0x80)
            ++*cells;
    } while (n < text.n && text.p[0] != ' ' && (is_quoted || text.p[n] != ' '));
    return n;
}

static void soft_wrap_line(struct buf *out, size_t columns, struct slice line)
{
    size_t used = 0;

    while (line.n > 0) {
        size_t cells = 0;
        const size_t n = measure_word(line, &cells);
        /* The space after the word must fit too, or the next row would begin with it. */
        const size_t needed = n < line.n ? cells + 1 : cells;
        const bool moves_to_next_row =
            *line.p != ' ' && used + needed > columns && needed <= columns;
        const size_t padding = moves_to_next_row ? columns - used : 0;

        buf_printf(out, "%*s%.*s", (int)padding, "", (int)n, line.p);
        used = (used + padding + cells) % columns;
        line = (struct slice){line.p + n, line.n - n};
    }
}

void output_soft_wrap(struct buf *out, int fd, struct slice text)
{
    const size_t columns = get_winsize(fd).ws_col;

    while (columns > 0 && text.n > 0) {
        soft_wrap_line(out, columns, slice_split(text, '\n', &text));
        if (text.p != NULL)
            buf_append_char(out, '\n');
    }
    buf_append(out, text.p, text.n);
}
