/* Writes the items of a diff as lines of text, and as JSON. Pure. */
#include "p2pdi/rfc/compare/diff.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/cite/draft.h"

#include <string.h>

#define LABEL_COLUMNS 9 /* fits the longest label, "reworded", and a space */

struct line_writer {
    struct buf *out;
    rfc_diff_put_fn *put;
    size_t columns;
    enum rfc_diff_mark mark;
};

/*
 * Returns the printed width of a word. A change mark, printed as "[-" or the like, takes two
 * columns.
 */
static size_t word_width(const char *word, size_t n)
{
    size_t count = 0;

    for (size_t i = 0; i < n; i++)
        if (((uint8_t)word[i] & 0xC0) != 0x80)
            count += (uint8_t)word[i] <= RFC_DIFF_END ? 2 : 1;
    return count;
}

static void put_piece(const struct line_writer *l, struct slice piece)
{
    if (l->put != NULL)
        l->put(l->out, l->mark, piece);
    else
        buf_append(l->out, piece.p, piece.n);
}

static void put_word(struct line_writer *l, const char *word, const char *end)
{
    while (word < end) {
        size_t n = 0;

        while (word + n < end && (uint8_t)word[n] > RFC_DIFF_END)
            n++;
        if (n > 0) {
            put_piece(l, (struct slice){word, n});
        } else if (*word == RFC_DIFF_END) {
            put_piece(l, l->mark == RFC_DIFF_REMOVED ? SLICE("-]") : SLICE("+}"));
            l->mark = RFC_DIFF_PLAIN;
        } else {
            l->mark = (enum rfc_diff_mark) * word;
            put_piece(l, l->mark == RFC_DIFF_REMOVED ? SLICE("[-") : SLICE("{+"));
        }
        word += n > 0 ? n : 1;
    }
}

/* Wraps and appends the first line of s, starting at column `used`. Returns the next line of s. */
static const char *put_wrapped_line(struct line_writer *l, const char *s, size_t used,
                                    size_t hanging)
{
    for (bool is_first = true; *s != '\0' && *s != '\n'; is_first = false) {
        size_t spaces = strspn(s, " ");
        const char *word = s + spaces;
        const size_t n = strcspn(word, " \n"), columns = word_width(word, n);

        if (!is_first && used + spaces + columns > l->columns) {
            buf_append_char(l->out, '\n');
            used = 0;
            spaces = hanging;
        }
        buf_printf(l->out, "%*s", (int)spaces, "");
        put_word(l, word, word + n);
        used += spaces + columns;
        s = word + n;
    }
    buf_append_char(l->out, '\n');
    return *s == '\n' ? s + 1 : s;
}

static void put_text(struct line_writer *l, const char *s, size_t margin)
{
    while (*s != '\0') {
        const size_t indent = strspn(s, " "), marker = strcspn(s + indent, " \n");
        const size_t gap = strspn(s + indent + marker, " ");
        const size_t hanging = margin + indent + (marker <= 3 && gap > 1 ? marker + gap : 0);

        buf_printf(l->out, "%*s", (int)margin, "");
        s = put_wrapped_line(l, s, margin, DI_MIN(hanging, l->columns / 2));
    }
}

static void append_location(struct buf *out, const char *before, const struct rfc_finding *location,
                            bool has_title)
{
    buf_printf(out, "%s%s#%s", before, rfc_short_name(location->rfc).text, location->section);
    if (location->title[0] != '\0' && (has_title || location->section[0] == '\0'))
        buf_printf(out, "%s%s", location->section[0] != '\0' ? " " : "", location->title);
}

static void append_item_locations(struct buf *out, const struct rfc_diff_item *item)
{
    if (item->old_location.rfc != 0)
        append_location(out, "", &item->old_location, true);
    for (size_t i = 0; i < item->later_count; i++) {
        const char *before = item->old_location.rfc != 0 ? " -> " : "";

        append_location(out, i > 0 ? ", " : before, &item->later_locations[i],
                        strcmp(item->later_locations[i].title, item->old_location.title) != 0);
    }
}

/* Returns the indentation for the continuation lines of an item's heading. */
static size_t hanging_indent(enum rfc_diff_kind kind)
{
    if (kind == RFC_DIFF_ROW || kind == RFC_DIFF_REQUIREMENT)
        return LABEL_COLUMNS;
    return kind == RFC_DIFF_NOTE ? 0 : strlen("== ");
}

void rfc_diff_write(struct buf *out, const struct rfc_diff *d, size_t item, size_t columns,
                    rfc_diff_put_fn *put)
{
    const struct rfc_diff_item *it = &d->items[item];
    const bool is_listed = it->kind == RFC_DIFF_ROW || it->kind == RFC_DIFF_REQUIREMENT;
    struct line_writer l = {out, put, columns, RFC_DIFF_PLAIN};
    struct buf head;

    if (item > 0 && (it->kind != RFC_DIFF_ROW || it[-1].kind != RFC_DIFF_ROW))
        buf_append_char(out, '\n');
    buf_init(&head, SIZE_MAX / 2);
    if (is_listed)
        buf_printf(&head, "%-*s", LABEL_COLUMNS, it->change_type);
    else if (it->kind != RFC_DIFF_NOTE)
        buf_append_str(&head, it->kind == RFC_DIFF_TEXT ? "-- " : "== ");
    append_item_locations(&head, it);
    if (it->kind == RFC_DIFF_SECTION)
        buf_printf(&head, "\n   %s%s", it->change_type, it->summary[0] != '\0' ? ": " : "");
    else if (it->kind != RFC_DIFF_NOTE && it->summary[0] != '\0')
        buf_printf(&head, "\n%*s", (int)hanging_indent(it->kind), "");
    buf_printf(&head, "%s%c", it->summary, '\0');
    if (buf_status(&head) == DI_OK)
        for (const char *s = buf_bytes(&head); *s != '\0';)
            s = put_wrapped_line(&l, s, 0, hanging_indent(it->kind));
    buf_fini(&head);
    if (it->text == NULL)
        return;
    buf_append_str(out, is_listed ? "" : "\n");
    put_text(&l, it->text, is_listed ? LABEL_COLUMNS : 0);
}

/* ---- JSON ------------------------------------------------------------------------------------ */

void rfc_diff_json(struct buf *out, const struct rfc_diff_item *item)
{
#define X(name, key) key,
    static const char *const kinds[] = {RFC_DIFF_KIND_MAP(X)};
#undef X
    static const char *const marks[] = {"text", "went", "came", "text"};

    json_write_text(out, "kind", kinds[item->kind]);
    if (item->change_type[0] != '\0')
        json_write_text(out, "change", item->change_type);
    if (item->old_location.rfc != 0)
        rfc_finding_json(out, "old", &item->old_location);
    json_write_array_begin(out, "later");
    for (size_t i = 0; i < item->later_count; i++)
        rfc_finding_json(out, NULL, &item->later_locations[i]);
    json_write_array_end(out);
    json_write_text(out, "summary", item->summary);
    json_write_array_begin(out, "pieces");
    for (const char *s = item->text; s != NULL && *s != '\0';) {
        const size_t mark = (uint8_t)*s <= RFC_DIFF_END ? (size_t)*s++ : 0;
        const size_t n = strcspn(s, RFC_DIFF_MARKS);

        if (n > 0) {
            json_write_object_begin(out, NULL);
            json_write_slice(out, marks[mark], (struct slice){s, n});
            json_write_object_end(out);
        }
        s += n;
    }
    json_write_array_end(out);
}
