/*
 * Takes the picture in README.md: runs six real peers on pseudo-terminals, with the RFCs in $TMPDIR,
 * and writes one screen as SVG to standard output. One thread. Run by screenshot.sh, in whose terminal
 * description faint text is the alternative font: libvterm knows no faint.
 */
#include "../support/test.h"

#include <stdio.h>
#include <string.h>

#include "programs.h"

#define ROWS 42
#define COLS 124

#define CELL_W 8.4
#define CELL_H 17.0
#define MARGIN 12.0
#define BASELINE 12.8
#define FONT_SIZE 14

#define METER 0x25a0
#define BRAILLE 0x2800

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

static void put_dots(uint32_t dots, double x, double y, const char *fill)
{
    static const uint8_t bits[4][2] = {{0x01, 0x08}, {0x02, 0x10}, {0x04, 0x20}, {0x40, 0x80}};

    for (int row = 0; row < 4; row++)
        for (int col = 0; col < 2; col++)
            if ((dots & bits[row][col]) != 0)
                printf("<circle cx=\"%.1f\" cy=\"%.1f\" r=\"1.3\" fill=\"%s\"/>\n",
                       x + (col + 0.5) * CELL_W / 2, y + (row + 0.5) * CELL_H / 4, fill);
}

/* Draws lines, blocks and dots as shapes, since fonts leave gaps between them. */
static void put_shape(uint32_t c, int row, int col, int run, const char *fill)
{
    static const struct {
        uint32_t c;
        double left, right, top, bottom; /* of its two strokes, in cells */
    } lines[] = {{0x2500, 0, 1, 0, 0},     {0x2502, 0, 0, 0, 1},     {0x250c, 0.5, 1, 0.5, 1},
                 {0x2510, 0, 0.5, 0.5, 1}, {0x2514, 0.5, 1, 0, 0.5}, {0x2518, 0, 0.5, 0, 0.5},
                 {0x251c, 0.5, 1, 0, 1},   {0x2524, 0, 0.5, 0, 1}};
    const double x = MARGIN + col * CELL_W, y = MARGIN + row * CELL_H;

    if (c > 0x2580 && c <= 0x2588)
        put_rect(x, y + CELL_H * (0x2588 - c) / 8, run * CELL_W, CELL_H * (c - 0x2580) / 8, fill);
    for (int i = 0; i < run && c == METER; i++)
        put_rect(x + i * CELL_W + 1, y + 3, CELL_W - 2, CELL_H - 6, fill);
    for (int i = 0; i < run && c >= BRAILLE; i++)
        put_dots(c - BRAILLE, x + i * CELL_W, y, fill);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        if (lines[i].c == c && lines[i].right > 0)
            put_rect(x + lines[i].left * CELL_W, y + CELL_H / 2,
                     run * (lines[i].right - lines[i].left) * CELL_W, 1, fill);
        if (lines[i].c == c && lines[i].bottom > 0)
            put_rect(x + CELL_W / 2, y + lines[i].top * CELL_H, 1,
                     (lines[i].bottom - lines[i].top) * CELL_H, fill);
    }
}

static bool is_shape(uint32_t c)
{
    return (c >= 0x2500 && c <= 0x258f) || c == METER || (c >= BRAILLE && c <= BRAILLE + 0xff);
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

        if (!same_look(l, &other) || (blank && end - last > 1) || c == UINT32_MAX || is_shape(c))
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
        while (is_shape(cell.chars[0]) && col + run < COLS &&
               vt_cell(v, row, col + run).chars[0] == cell.chars[0])
            run++;
        if (is_shape(cell.chars[0]))
            put_shape(cell.chars[0], row, col, run, l.fg);
        else if (cell.chars[0] != 0 && cell.chars[0] != ' ')
            run = put_letters(v, row, col, &l);
    }
}

static void put_picture(struct vt *v)
{
    double w = COLS * CELL_W + 2 * MARGIN, h = ROWS * CELL_H + 2 * MARGIN;

    printf("<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%.0f\" height=\"%.0f\" "
           "viewBox=\"0 0 %.0f %.0f\" font-family=\"'DejaVu Sans Mono','Liberation Mono',Menlo,"
           "Consolas,monospace\" font-size=\"%d\" xml:space=\"preserve\">\n"
           "<title>A peer's dashboard while it downloads from five others</title>\n"
           "<rect width=\"100%%\" height=\"100%%\" rx=\"8\" fill=\"%s\" stroke=\"%s\"/>\n",
           w, h, w, h, FONT_SIZE, background, palette[0]);
    for (int row = 0; row < ROWS; row++)
        put_row(v, row);
    printf("</svg>\n");
}

#define HOLDERS 5

static struct vt rs, peers[HOLDERS + 1];
/* The network namespaces that screenshot.sh has made for the peers. */
static const char *const hosts[HOLDERS + 1] = {"alder", "birch", "cedar",
                                               "hazel", "maple", "rowan"};

/* Runs p2pdi in the host's network namespace, and under its host name. */
static void run_on_host(struct vt *v, const char *host, const char *arguments)
{
    char command[400];

    snprintf(command, sizeof(command),
             "exec ip netns exec %s unshare --uts sh -c 'hostname $0 && exec \"$@\"' %s "
             "\"$P2PDI\" %s --state $TMPDIR/%s",
             host, host, arguments, host);
    program_shell(v, ROWS, COLS, command);
}

/*
 * Do all holders send, are most documents here, and is the upload exactly at its limit? Reads the
 * other screens, which would fill up.
 */
static bool is_midway(struct vt *v, void *arg)
{
    char line[VT_LINE];
    int bars = 0;

    (void)arg;
    vt_read(&rs, 0);
    for (int i = 0; i < HOLDERS; i++)
        vt_read(&peers[i], 0);
    while (vt_read(v, 20)) /* until the frame is whole */
        continue;
    for (int row = 0; row < ROWS; row++) {
        vt_row(v, row, line);
        if (strstr(line, "%  peer") != NULL && strstr(line, "▇") != NULL)
            bars++;
    }
    return bars == HOLDERS && vt_find(v, "known, 4") >= 0 && vt_find(v, "200 OK") >= 0 &&
           vt_find(v, "12/12 kB/s") >= 0;
}

int main(void)
{
    struct vt *shown = &peers[HOLDERS];

    run_on_host(&rs, "server", "rs");
    vt_wait(&rs, " active");
    for (int i = 0; i <= HOLDERS; i++) {
        char arguments[128];

        snprintf(arguments, sizeof(arguments),
                 "peer --rs 192.168.1.20 --share $TMPDIR/p%d --compress never --up %dk", i, 7 + i);
        run_on_host(&peers[i], hosts[i], arguments);
        vt_wait(&peers[i], "registered  TTL");
    }
    vt_wait(shown, "60 known");
    vt_wait(&peers[0], "60 known");
    vt_send(&peers[0], ":get missing from 6" ENTER);
    vt_send(shown, "D");
    vt_wait_for(shown, "downloads from all holders", is_midway, NULL);
    put_picture(shown);
    for (int i = 0; i <= HOLDERS; i++)
        program_quit(&peers[i]);
    program_quit(&rs);
    return 0;
}
