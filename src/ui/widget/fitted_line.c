/* Draws a line of parts, dropping low-priority ones that do not fit. UI thread only. */
#include "p2pdi/ui/widget/fitted_line.h"

#include "p2pdi/common/base/minmax.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

void fitted_line_add(struct fitted_line *p, int priority, unsigned style, const char *fmt, ...)
{
    va_list ap;

    if (p->count == PARTS_MAX)
        return;

    struct line_part *part = &p->parts[p->count++];

    part->priority = priority;
    part->style = style;
    va_start(ap, fmt);
    vsnprintf(part->text, sizeof(part->text), fmt, ap);
    va_end(ap);
}

void fitted_line_highlight(struct fitted_line *p, struct highlight h)
{
    p->parts[p->count - 1].highlight = h;
}

/* Draws a part in at most `w` cells, and returns the number of cells used. */
static int draw_part(int y, int x, int w, const struct line_part *part)
{
    const struct highlight *h = &part->highlight;
    const int cells = draw_text(y, x, w, part->style, part->text);
    char text[sizeof(part->text)];

    if (h->len == 0 || cells < text_width_cells(part->text))
        return cells;
    snprintf(text, sizeof(text), "%.*s", (int)h->from, part->text);
    x += text_width_cells(text);
    snprintf(text, sizeof(text), "%.*s", (int)h->len, part->text + h->from);
    draw_text(y, x, w, h->style, text);
    return cells;
}

/* Returns the highest-priority part whose bit in `seen` is clear, or NULL if there is none. */
static struct line_part *next_part(struct fitted_line *p, uint32_t seen)
{
    struct line_part *best = NULL;

    for (size_t i = 0; i < p->count; i++)
        if ((seen >> i & 1) == 0 &&
            (best == NULL || p->parts[i].priority % PART_RIGHT > best->priority % PART_RIGHT))
            best = &p->parts[i];
    return best;
}

/* Empties the parts that do not fit into w cells. */
static void drop_overflowing_parts(struct fitted_line *p, int w, int gap)
{
    struct line_part *part;
    uint32_t seen = 0;
    int used = 0;

    while ((part = next_part(p, seen)) != NULL) {
        int cells = text_width_cells(part->text);

        seen |= UINT32_C(1) << (part - p->parts);
        if (cells == 0)
            continue;
        if (used == 0)
            used = cells;
        else if (used + gap + cells <= w)
            used += gap + cells;
        else
            part->text[0] = '\0';
    }
}

void fitted_line_draw(struct fitted_line *p, struct rect r, int gap)
{
    int x = r.x, end = r.x + r.w;

    drop_overflowing_parts(p, r.w, gap);
    for (size_t i = p->count; i-- > 0;) {
        const struct line_part *part = &p->parts[i];

        if (part->priority <= PART_RIGHT || part->text[0] == '\0')
            continue;
        end -= text_width_cells(part->text);
        draw_part(r.y, DI_MAX(end, r.x), r.w, part);
        end -= gap;
    }
    for (size_t i = 0; i < p->count; i++) {
        const struct line_part *part = &p->parts[i];

        if (part->priority <= PART_RIGHT && part->text[0] != '\0')
            x += draw_part(r.y, x, r.x + r.w - x, part) + gap;
    }
}

void fitted_line_draw_on_border(struct fitted_line *p, struct rect r)
{
    int cells = 0;

    drop_overflowing_parts(p, r.w, 1);
    for (size_t i = 0; i < p->count; i++)
        if (p->parts[i].text[0] != '\0')
            cells += text_width_cells(p->parts[i].text) + 1;
    if (cells > 0)
        draw_blank(r.y, r.x - 1, 1 + DI_MIN(cells, r.w + 1), STYLE_TEXT);
    fitted_line_draw(p, r, 1);
}
