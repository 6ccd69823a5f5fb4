/* Builds the reader's page for a pending or failed download. UI thread only. */
#include "download_page.h"

#include "p2pdi/ui/widget/cells.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/text.h"

#include <stdio.h>
#include <string.h>

#define MARGIN 3
#define BAR_CELLS 40

struct page_builder {
    struct buf text, styles; /* styles: one byte per line */
    int width_cells;
    const struct rows *peers;
};

/* Adds text, wrapping it as needed. Continuation lines get the same indentation. */
static void add_text(struct page_builder *p, enum style style, const char *text)
{
    int room = DI_MAX(p->width_cells - 2 * MARGIN, 10);
    int indent = 0;

    do {
        size_t n = text_fitting_len(text, room - indent);

        buf_printf(&p->text, "%*s%.*s\n", MARGIN + indent, "", (int)n, text);
        buf_append_char(&p->styles, (char)style);
        if (text[n] == '\n')
            indent = 0;
        else if (indent == 0)
            indent = (int)strspn(text, " ") % (room / 2);
        text += n;
        if (*text == '\n')
            text++;
    } while (*text != '\0');
}

/* Writes a peer's name and address: "thinkpad 192.168.1.47:40007". */
static void format_peer(const struct page_builder *p, const struct addr *a,
                        char out[SNAP_HOST_SIZE])
{
    const struct shared_text *name = NULL;

    for (size_t i = 0; i < p->peers->count && name == NULL; i++) {
        const struct snap_peer *row = rows_at(p->peers, i);

        if (addr_equal(&row->addr, a))
            name = row->name;
    }
    snap_format_host(name, a, out);
}

static void add_tried_peers(struct page_builder *p, const struct tui_fetch_status *f)
{
    char host[SNAP_HOST_SIZE], line[SNAP_HOST_SIZE + sizeof(f->tried_peers[0].why) + 8];

    if (f->tried_count > 0) {
        add_text(p, STYLE_TEXT, "");
        add_text(p, STYLE_TEXT, "Peers queried for this RFC:");
    }
    for (size_t i = 0; i < f->tried_count && i < TUI_TRIED_MAX; i++) {
        format_peer(p, &f->tried_peers[i].addr, host);
        snprintf(line, sizeof(line), "  %s: %.*s", host, (int)sizeof(f->tried_peers[i].why) - 1,
                 f->tried_peers[i].why);
        add_text(p, STYLE_TEXT, line);
    }
}

static void add_progress(struct page_builder *p, const struct tui_fetch_status *f)
{
    const struct glyphs *g = cells_glyphs();
    int cells = DI_MIN(p->width_cells - 2 * MARGIN - 6, BAR_CELLS);
    uint64_t size = f->size_bytes > 0 ? f->size_bytes : 1;
    uint64_t eighths = cells > 0 ? (uint64_t)cells * 8 * f->received_bytes / size : 0;
    char have[TEXT_HUMAN_SIZE], total[TEXT_HUMAN_SIZE], from[SNAP_HOST_SIZE], line[256];

    buf_printf(&p->text, "%*s", MARGIN, "");
    for (int i = 0; i < cells; i++) {
        const uint64_t level = DI_MIN(eighths, 8U);

        buf_append_str(&p->text, g->bar[level]);
        eighths -= level;
    }
    buf_printf(&p->text, " %3u%%\n", (unsigned)(100 * f->received_bytes / size));
    buf_append_char(&p->styles, STYLE_GOOD);
    text_format_bytes(f->received_bytes, have);
    text_format_bytes(f->size_bytes, total);
    format_peer(p, &f->from, from);
    snprintf(line, sizeof(line), "%s of %s from %s", have, total, from);
    add_text(p, STYLE_TEXT, line);
}

static void add_holder_search_status(struct page_builder *p, int64_t s)
{
    char line[80] = "Looking for a peer that has this RFC ...";

    if (s > 1)
        snprintf(line, sizeof(line), "Looking for a peer that has this RFC (%lld s) ...",
                 (long long)s);
    add_text(p, STYLE_TEXT, line);
}

enum di_err download_page_new(const struct tui_fetch_status *f, const char *title,
                              int64_t elapsed_us, const struct rows *peers, int w,
                              struct document **out)
{
    struct page_builder p = {.width_cells = w, .peers = peers};

    buf_init(&p.text, 1 << 16);
    buf_init(&p.styles, 1 << 12);
    add_text(&p, STYLE_TITLE, title[0] != '\0' ? title : "(title unknown)");
    add_text(&p, STYLE_TEXT, "");
    if (f->is_done) {
        add_text(&p, STYLE_TEXT, f->why);
        add_text(&p, STYLE_TEXT, "");
        /* Show the keys before the list of peers, which may be long. */
        add_text(&p, STYLE_DIM, "Press Enter to retry, or Esc to go back.");
        add_tried_peers(&p, f);
    } else if (f->why[0] != '\0') {
        add_text(&p, STYLE_TEXT, f->why);
    } else if (f->is_receiving) {
        add_progress(&p, f);
    } else {
        add_holder_search_status(&p, elapsed_us / CLOCK_US_PER_S);
    }
    if (!f->is_done) {
        add_text(&p, STYLE_TEXT, "");
        add_text(&p, STYLE_DIM,
                 "The RFC will open when it arrives. Press Esc to continue the download in the "
                 "background, or x to cancel it.");
    }

    enum di_err err = document_new_styled(f->rfc, &p.text, &p.styles, out);

    if (err == DI_OK)
        (*out)->is_placeholder = true;
    return err;
}
