/*
 * Writes SVG elements in the reports' style. Lengths are integer tenths of a pixel, so that the
 * output does not depend on the locale.
 */
#ifndef P2PDI_REPORT_SVG_H
#define P2PDI_REPORT_SVG_H

#include "internal.h"

#define PX INT64_C(10)
#define EN_SPACE "\xe2\x80\x82"

/* Number of colour-blind-safe curve colours (Okabe and Ito). Additional curves are dashed. */
#define SVG_COLOURS 7

/* Scales `value` from the range 0..max (max > 0) to the range 0..full. */
static inline int64_t svg_scale(int64_t value, int64_t max, int64_t full)
{
    return (int64_t)((double)full * (double)value / (double)max);
}

enum svg_anchor { SVG_START, SVG_MIDDLE, SVG_END };

void svg_begin(struct buf *out, int64_t width, int64_t height, const char *title, const char *desc);
void svg_end(struct buf *out);
/* Formats tenths of a pixel as an attribute's value: "12.5". */
struct value_text svg_length(int64_t tenths);
void svg_text(struct buf *out, int64_t x, int64_t y, enum svg_anchor anchor, const char *css_class,
              const char *text);
void svg_line(struct buf *out, int64_t x1, int64_t y1, int64_t x2, int64_t y2,
              const char *css_class);
void svg_rect(struct buf *out, int64_t x, int64_t y, int64_t width, int64_t height,
              const char *css_class);

/* Draws the direction of the transfers in each of the four tasks (svg_arrangements.c). */
void svg_arrangements(struct buf *out, const struct experiment *e);

#endif
