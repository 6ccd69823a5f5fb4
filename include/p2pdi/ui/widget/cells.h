/*
 * Draws text and frames into the terminal's cells. A string takes exactly the cells that text_width_cells
 * counts. Anything off screen is clipped. UI thread only.
 */
#ifndef P2PDI_WIDGET_CELLS_H
#define P2PDI_WIDGET_CELLS_H

#include <stddef.h>
#include <stdint.h>

struct rect {
    int y, x, h, w;
};

/* Semantic text styles. The actual colour and weight depend on the terminal. */
enum style {
    STYLE_TEXT,
    STYLE_DIM,
    STYLE_HEAD,  /* header and footer */
    STYLE_TITLE, /* the title of a pane */
    STYLE_FRAME,
    STYLE_GOOD,
    STYLE_BUSY,
    STYLE_BAD,
    STYLE_LINK,
    STYLE_MATCH,
    STYLE_CURVE_1,
    STYLE_CURVE_2,
    STYLE_CURVE_3,
    STYLE_CURVE_4,
    STYLE_CURVE_5,
    STYLE_CURVE_6,
    STYLE_COUNT,
    /* Flags that can be combined with one of the styles above. */
    STYLE_REVERSE = 0x100,
    STYLE_BOLD = 0x200,
    STYLE_UNDERLINE = 0x400
};
#define STYLE_CURVES 6

/* Colours for a dark background, for a light one, or none. */
enum theme { THEME_DARK, THEME_LIGHT, THEME_PLAIN, THEME_COUNT };

/* Lines, bars and marks: UTF-8 strings of one cell each. */
struct glyphs {
    /* Can the terminal show UTF-8 letters, lines and arrows? */
    bool has_utf8;
    const char *horizontal, *vertical, *top_left, *top_right, *bottom_left, *bottom_right;
    const char *tee_left, *tee_right;
    const char *up, *down;
    /* Does the terminal's font also have blocks, braille, circles and combining accents? */
    bool has_rich_glyphs;
    const char *ellipsis, *held, *wanted, *known, *mark;
    const char *busy, *idle;  /* the cells of a meter */
    const char *bar[9];       /* eighths, empty to full; a gap separates adjacent rows */
    const char *sparkline[8]; /* the bars of a sparkline, from low to high */
};

/* Sets up styles and glyphs. The caller has started curses. */
void cells_start(bool colours, bool utf8, bool has_rich_glyphs);
const struct glyphs *cells_glyphs(void);
/* Returns false if the terminal has no colours, or the user has disabled them (NO_COLOR). */
bool cells_set_theme(enum theme t);
enum theme cells_theme(void);
const char *cells_theme_name(enum theme t);

/* Returns the display width of a string, in cells. */
int text_width_cells(const char *utf8);
/*
 * Draws the string, skipping its first `skip` cells, in at most w cells. A longer one is truncated
 * with an ellipsis; the rest of the w cells is left unchanged. Highlights each occurrence of
 * `needle` (may be NULL), ignoring ASCII case. Returns the number of cells drawn.
 */
int draw_scrolled_text(int y, int x, int w, unsigned style, const char *utf8, int skip,
                       const char *needle);
int draw_text(int y, int x, int w, unsigned style, const char *utf8);
/* Like draw_text, but pads the field to w cells with spaces. */
void draw_field(int y, int x, int w, unsigned style, const char *utf8, bool is_right_aligned,
                const char *needle);
/*
 * Returns how many bytes fit into `w` cells, breaking at a newline or after the last space that
 * fits.
 */
size_t text_fitting_len(const char *utf8, int w);
/*
 * Wraps the text, and draws the lines from `skip` on that fit into `r`. Returns the total number of
 * lines.
 */
int draw_wrapped(struct rect r, unsigned style, const char *utf8, int skip);
/* Draws wrapped text at the bottom of a screen `rows` high, using at most half of the rows. */
void draw_at_bottom(int rows, int w, unsigned style, const char *utf8);
/* Returns the number of lines that the text needs when wrapped to `w` cells. */
int text_wrapped_line_count(const char *utf8, int w);
void draw_blank(int y, int x, int w, unsigned style);
/* Draws a frame with a title in its top border. */
void draw_frame(struct rect r, const char *title, bool focused);

#endif
