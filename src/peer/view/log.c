/* Rewrites addresses in the dashboard's log as "peer N", as in the peer index. Dashboard thread. */
#include "view_impl.h"

#include "p2pdi/common/base/minmax.h"

#include <stdio.h>
#include <string.h>

/*
 * Strips trailing punctuation from *word, and returns the peer with that address. Returns NULL if
 * the word is not an address, or if the peer's id is unknown.
 */
static const struct holder_stats *find_peer(const struct peer_view *v, struct slice *word)
{
    struct holder_stats *h = NULL;
    struct addr a = {0};
    while (word->n > 0 && strchr(":,;)", word->p[word->n - 1]) != NULL)
        word->n--;
    if (word->n == 0 || memchr(word->p, ':', word->n) == NULL || !addr_parse(*word, &a))
        return NULL;
    HASH_FIND(hh, v->holders, &a, sizeof(a), h);
    return h != NULL && h->peer_id != 0 ? h : NULL;
}

/*
 * Writes "peer N" for the first known address in the log line. The address is removed only from
 * routine lines, because after a problem the peer may be gone from the peer index.
 */
static void label_peer_in_line_locked(struct peer_view *v, size_t line)
{
    struct rows *log = &v->board.content.log;
    const char *text = shared_text_str(((const struct snap_log_line *)rows_at(log, line))->text);
    struct slice rest = slice_of(text);
    while (rest.p != NULL) {
        char named[2048];
        struct slice word = slice_split(rest, ' ', &rest);
        const struct holder_stats *h = find_peer(v, &word);
        if (h == NULL)
            continue;
        struct snap_log_line *row = rows_edit(log, line);
        if (row == NULL)
            continue;
        const bool is_routine = row->level == SNAP_INFO || row->level == SNAP_MESSAGE;
        snprintf(named, sizeof(named), "%.*speer %u%s%s", (int)(word.p - text), text, h->peer_id,
                 is_routine ? "" : " at ", is_routine ? word.p + word.n : word.p);
        struct shared_text *old = row->text;
        row->text = shared_text_new(slice_of(named));
        shared_text_unref(old);
        return;
    }
}

void view_label_log_locked(struct peer_view *v)
{
    const struct rows *log = &v->board.content.log;
    uint64_t end = log->first_row_number + log->count;
    uint64_t from = DI_MAX(v->log_lines_labelled, log->first_row_number);
    lock_assert_held(&v->lock);
    for (; from < end; from++)
        label_peer_in_line_locked(v, (size_t)(from - log->first_row_number));
    v->log_lines_labelled = end;
}
