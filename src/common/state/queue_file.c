/* Reads and writes lists of RFCs that are still to be downloaded. Any thread, one at a time. */
#include "p2pdi/common/state/queue_file.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/state/state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define HEADER_PREFIX "p2pdi queue "
#define BYTES_MAX (1 << 22)

void queue_file_fini(struct queue_file *q)
{
    for (size_t i = 0; i < q->count; i++)
        number_set_fini(&q->lines[i].rfcs);
    number_set_fini(&q->rfcs_to_compare);
    free(q->lines);
    *q = (struct queue_file){0};
}

bool queue_file_has_final_steps(const struct queue_file *q)
{
    return q->wants_companions || q->should_compare_all || q->rfcs_to_compare.count > 0;
}

/* Finds or adds the holder's set of RFCs. Returns NULL if there is no room for another holder. */
static struct number_set *find_or_add_holder(struct queue_file *q, const struct addr *holder,
                                             uint32_t id)
{
    for (size_t i = 0; i < q->count; i++) {
        const size_t at = (q->last_added_line + i) % q->count;

        if (addr_equal(&q->lines[at].holder, holder) && q->lines[at].holder_id == id) {
            q->last_added_line = at;
            return &q->lines[at].rfcs;
        }
    }
    if (q->count == QUEUE_LINES_MAX || !ARRAY_ROOM(q->lines, q->count, q->cap))
        return NULL;
    q->lines[q->count] = (struct queue_line){.holder = *holder, .holder_id = id};
    return &q->lines[q->count++].rfcs;
}

void queue_file_add(struct queue_file *q, uint32_t rfc, const struct addr *holder,
                    uint32_t holder_id)
{
    struct number_set *rfcs = find_or_add_holder(q, holder, holder_id);

    if (rfcs != NULL && number_set_add(rfcs, rfc))
        q->is_changed = true;
}

void queue_file_remove(struct queue_file *q, uint32_t first, uint32_t last)
{
    for (size_t i = 0; i < q->count; i++) {
        struct number_set *s = &q->lines[i].rfcs;
        const size_t from = number_set_lower_bound(s, first);
        const size_t to = last < UINT32_MAX ? number_set_lower_bound(s, last + 1) : s->count;

        if (from >= to)
            continue;
        memmove(s->numbers + from, s->numbers + to, (s->count - to) * sizeof(*s->numbers));
        s->count -= to - from;
        q->is_changed = true;
    }
}

static bool parse_line(struct queue_file *q, struct slice line)
{
    const struct slice first = slice_split(line, ' ', &line);
    struct addr holder = {0};
    uint32_t id = 0;

    if (slice_equal(first, SLICE("companions"))) {
        q->wants_companions = true;
        return line.p == NULL;
    }
    if (slice_equal(first, SLICE("compare")) && line.p != NULL) {
        q->should_compare_all = slice_equal(line, SLICE("all"));
        return q->should_compare_all || number_set_parse(&q->rfcs_to_compare, line);
    }
    if (line.p != NULL) {
        const struct slice address = slice_split(line, ' ', &line);

        if (!addr_parse(address, &holder) || holder.port == 0 ||
            !text_parse_u32(line, UINT32_MAX, &id))
            return false;
    }

    struct number_set *rfcs = find_or_add_holder(q, &holder, id);

    return rfcs != NULL && number_set_parse(rfcs, first);
}

static bool parse_queue(struct queue_file *q, struct slice text)
{
    const struct slice head = slice_split(text, '\n', &text);

    q->is_version_2 = slice_equal(head, SLICE(HEADER_PREFIX "2"));
    bool is_valid = (q->is_version_2 || slice_equal(head, SLICE(HEADER_PREFIX "1"))) && text.n > 0;

    if (is_valid)
        (void)text_sanitise(q->key_name, sizeof(q->key_name), slice_split(text, '\n', &text));
    while (is_valid && text.n > 0)
        is_valid = parse_line(q, slice_split(text, '\n', &text));
    return is_valid;
}

enum di_err queue_file_load(const char *dir, const char *name, struct queue_file *out)
{
    char path[2 * STATE_PATH_SIZE];
    struct stat st;

    *out = (struct queue_file){0};
    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    if (stat(path, &st) != 0)
        return DI_OK;

    const size_t size = st.st_size < BYTES_MAX ? (size_t)st.st_size + 1 : BYTES_MAX;
    char *text = malloc(size);

    if (text == NULL)
        return DI_NOMEM;

    /* Reject a file with an early NUL, which may have truncated a number or an address. */
    const bool is_valid = state_file_load(dir, name, text, size) && strlen(text) + 2 == size &&
                          parse_queue(out, slice_of(text));

    free(text);
    if (is_valid)
        return DI_OK;
    queue_file_fini(out);
    out->is_changed = true;
    return DI_CORRUPT;
}

static void format_line(const struct queue_line *l, struct buf *out)
{
    char holder[ADDR_TEXT_SIZE];

    number_set_format(&l->rfcs, out);
    addr_format(&l->holder, holder);
    if (l->holder.port != 0)
        buf_printf(out, " %s %u", holder, l->holder_id);
    buf_append_char(out, '\n');
}

enum di_err queue_file_save(const char *dir, const char *name, struct queue_file *q)
{
    bool is_empty = !queue_file_has_final_steps(q);
    struct buf text;

    if (!q->is_changed)
        return DI_OK;
    buf_init(&text, BYTES_MAX - 1);
    buf_printf(&text, HEADER_PREFIX "%d\n%s\n", q->is_version_2 ? 2 : 1, q->key_name);
    if (q->wants_companions)
        buf_append_str(&text, "companions\n");
    if (q->should_compare_all) {
        buf_append_str(&text, "compare all\n");
    } else if (q->rfcs_to_compare.count > 0) {
        buf_append_str(&text, "compare ");
        number_set_format(&q->rfcs_to_compare, &text);
        buf_append_char(&text, '\n');
    }
    for (size_t i = 0; i < q->count; i++) {
        if (q->lines[i].rfcs.count > 0) {
            format_line(&q->lines[i], &text);
            is_empty = false;
        }
    }
    buf_append_char(&text, '\0');

    enum di_err err = buf_status(&text);

    if (is_empty)
        state_file_delete(dir, name);
    else if (err == DI_OK)
        err = state_file_save(dir, name, buf_bytes(&text));
    buf_fini(&text);
    q->is_changed = err != DI_OK;
    return err;
}
