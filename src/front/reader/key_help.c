/* See key_help.h. */
#include "p2pdi/front/reader/key_help.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/version.h"
#include "p2pdi/front/widget/cells.h"

#include <stdio.h>
#include <string.h>

struct help_text {
    struct buf text, styles; /* styles: a byte for each line */
    enum key_context context;
};

static void add_title(struct help_text *h, const char *title)
{
    if (h->text.len > 0) {
        buf_append_char(&h->text, '\n');
        buf_append_char(&h->styles, STYLE_TEXT);
    }
    buf_printf(&h->text, "%s\n", title);
    buf_append_char(&h->styles, STYLE_TITLE);
}

static void add_line(struct help_text *h, unsigned contexts, const char *sign, struct slice what)
{
    buf_printf(&h->text, "  %s%*s %.*s\n", sign, 10 - text_cells(sign), "", (int)what.n, what.p);
    buf_append_char(&h->styles, (contexts & h->context) != 0 ? STYLE_TEXT : STYLE_DIM);
}

static void add_table(struct help_text *h, const char *pane, const struct table_type *t)
{
    char title[64];

    snprintf(title, sizeof(title), "What you see: %s", pane);
    add_title(h, title);
    for (const struct legend *l = t->legend; l != NULL && l->what != NULL; l++) {
        const char *sign = l->word;

        if (sign == NULL)
            memcpy(&sign, (const char *)cells_glyphs() + l->glyph, sizeof(sign));
        add_line(h, KEY_IN_ANY, sign, slice_of(l->what));
    }
    for (size_t c = 0; c < t->column_count; c++)
        if (t->columns[c].about != NULL)
            add_line(h, KEY_IN_ANY, t->columns[c].title, slice_of(t->columns[c].about));
}

enum di_err help_new(enum key_context context, const char *pane, const struct table_type *table,
                     struct document **out)
{
    struct help_text h = {.context = context};
    char version[8 + P2PDI_VERSION_SIZE];

    buf_init(&h.text, 1 << 16);
    buf_init(&h.styles, 1 << 12);
    if (table != NULL)
        add_table(&h, pane, table);
    for (size_t i = 0; i < keys_count; i++) {
        if (keys_starts_section(i))
            add_title(&h, keys[i].section);
        add_line(&h, keys[i].contexts, keys[i].shown,
                 (struct slice){keys[i].what, strcspn(keys[i].what, ".")});
    }
    snprintf(version, sizeof(version), "p2pdi %s", p2pdi_version());
    add_title(&h, version);

    return document_new_styled(0, &h.text, &h.styles, out);
}
