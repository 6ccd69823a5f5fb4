/*
 * Takes the picture in README.md: runs the real program on a pseudo-terminal, with the RFCs in $LIBRARY,
 * and writes the cells as SVG to standard output. One thread. Run by screenshot.sh, in whose terminal
 * description faint text is the alternative font: libvterm knows no faint.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "programs.h"

#define ROWS 30
#define COLS 80

#define CELL_W 8.4
#define CELL_H 17.0
#define MARGIN 12.0
#define BASELINE 12.8
#define FONT_SIZE 14

static const char background[] = "#16191f", foreground[] = "#d3d7de", faint[] = "#7d8590";
static const char *const palette[16] = {
    "#484f58", "#ff7b72", "#56d364", "#e3b341", "#79c0ff", "#d2a8ff", "#56d4dd", "#d3d7de",
    "#6e7681", "#ffa198", "#7ee787", "#f2cc60", "#a5d6ff", "#e2c5ff", "#76e3ea", "#ffffff",
};

struct look {
    const char *fg, *bg; /* bg NULL: the picture's */
    bool bold, underline;
};

static const char *colour(const VTermColor *c, const char *otherwise)
{
    bool plain = VTERM_COLOR_IS_DEFAULT_FG(c) || VTERM_COLOR_IS_DEFAULT_BG(c);

    return !plain && VTERM_COLOR_IS_INDEXED(c) && c->indexed.idx < 16 ? palette[c->indexed.idx]
                                                                      : otherwise;
}

static struct look look_of(const VTermScreenCell *cell)
{
    struct look l = {.fg = colour(&cell->fg, cell->attrs.font != 0 ? faint : foreground),
                     .bg = colour(&cell->bg, NULL),
                     .bold = cell->attrs.bold,
                     .underline = cell->attrs.underline != 0};

    if (cell->attrs.reverse)
        l = (struct look){.fg = l.bg != NULL ? l.bg : background, .bg = l.fg, .bold = l.bold};
    return l;
}

static bool same_look(const struct look *a, const struct look *b)
{
    return a->fg == b->fg && a->bg == b->bg && a->bold == b->bold && a->underline == b->underline;
}

static void put_rect(double x, double y, double w, double h, const char *fill)
{
    printf("<rect x=\"%.2f\" y=\"%.2f\" width=\"%.2f\" height=\"%.2f\" fill=\"%s\" "
           "shape-rendering=\"crispEdges\"/>\n",
           x, y, w, h, fill);
}

static void put_letter(uint32_t c)
{
    if (c < 0x80 && strchr("&<>\"", (int)c) == NULL)
        putchar((int)c);
    else
        printf("&#%u;", c);
}

/* Letters of one look, from col on: returns how many cells they take. */
static int put_letters(struct vt *v, int row, int col, const struct look *l)
{
    double y = MARGIN + row * CELL_H;
    int end = col, last = col;

    /* A blank between words belongs to them, two end them. */
    for (; end < COLS; end++) {
        VTermScreenCell cell = vt_cell(v, row, end);
        struct look other = look_of(&cell);
        uint32_t c = cell.chars[0];
        bool blank = c == 0 || c == ' ';

        if (!same_look(l, &other) || (blank && end - last > 1) || c == UINT32_MAX)
            break;
        if (!blank)
            last = end;
    }
    printf("<text x=\"%.2f\" y=\"%.2f\" textLength=\"%.2f\" fill=\"%s\"%s%s>",
           MARGIN + col * CELL_W, y + BASELINE, (last + 1 - col) * CELL_W, l->fg,
           l->bold ? " font-weight=\"bold\"" : "",
           l->underline ? " text-decoration=\"underline\"" : "");
    for (int i = col; i <= last; i++) {
        VTermScreenCell cell = vt_cell(v, row, i);

        put_letter(cell.chars[0] == 0 ? ' ' : cell.chars[0]);
    }
    printf("</text>\n");
    return last + 1 - col;
}

static void put_row(struct vt *v, int row)
{
    double y = MARGIN + row * CELL_H;

    for (int col = 0, run = 1; col < COLS; col += run, run = 1) {
        VTermScreenCell cell = vt_cell(v, row, col);
        const char *bg = look_of(&cell).bg;

        for (; bg != NULL && col + run < COLS; run++) {
            cell = vt_cell(v, row, col + run);
            if (look_of(&cell).bg != bg)
                break;
        }
        if (bg != NULL)
            put_rect(MARGIN + col * CELL_W, y, run * CELL_W, CELL_H, bg);
    }
    for (int col = 0, run = 1; col < COLS; col += run, run = 1) {
        VTermScreenCell cell = vt_cell(v, row, col);
        struct look l = look_of(&cell);

        if (cell.chars[0] == UINT32_MAX)
            continue; /* the right half of a wide one */
        if (cell.chars[0] != 0 && cell.chars[0] != ' ')
            run = put_letters(v, row, col, &l);
    }
}

static void put_picture(struct vt *v)
{
    double w = COLS * CELL_W + 2 * MARGIN, h = ROWS * CELL_H + 2 * MARGIN;

    printf("<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%.0f\" height=\"%.0f\" "
           "viewBox=\"0 0 %.0f %.0f\" font-family=\"'DejaVu Sans Mono','Liberation Mono',Menlo,"
           "Consolas,monospace\" font-size=\"%d\" xml:space=\"preserve\">\n"
           "<title>An RFC in p2pdi's reader</title>\n"
           "<rect width=\"100%%\" height=\"100%%\" rx=\"8\" fill=\"%s\" stroke=\"%s\"/>\n",
           w, h, w, h, FONT_SIZE, background, palette[0]);
    for (int row = 0; row < ROWS; row++)
        put_row(v, row);
    printf("</svg>\n");
}

int main(void)
{
    struct vt reader;

    assert_int_equal(programs_prepare(NULL), 0);
    program_run(&reader, ROWS, COLS, "read 7233#4.4 --share \"$LIBRARY\"");
    vt_wait(&reader, "!! In force");
    vt_wait(&reader, "rratum");
    vt_settle(&reader, 500);
    put_picture(&reader);
    program_quit(&reader);
    return 0;
}
