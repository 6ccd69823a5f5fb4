/* Gathers briefs from other peers. Run by the caller's thread. */
#include "p2pdi/library/consult/briefs.h"

#include "others_impl.h"

static void append_path(struct buf *out, const struct briefs_question *q)
{
    const struct number_set *rfcs = q->rfcs;
    buf_append_str(out, "/cards.json?");
    if (q->series != RFC_SERIES_NONE) {
        buf_printf(out, "series=%s%u", rfc_series_text(q->series), q->series_number);
    } else if (rfcs != NULL && rfcs->count <= SEARCH_LIMIT_MAX) {
        buf_append_str(out, "rfcs=");
        number_set_format(rfcs, out);
    } else {
        buf_printf(out, "from=%u&to=%u", rfcs != NULL ? rfcs->at[0] : q->first,
                   rfcs != NULL ? rfcs->at[rfcs->count - 1] : q->last);
    }
}

void briefs_add_others(struct briefs *b, struct others *o, const struct briefs_question *q,
                       int64_t late_us)
{
    struct buf path;
    buf_init(&path, WIRE_HEAD_MAX);
    append_path(&path, q);
    others_ask_all(o, false, (struct slice){buf_bytes(&path), path.len}, late_us);
    buf_fini(&path);
    for (struct other *p = o->at; p < o->at + o->count; p++)
        if (p->state == OTHER_ANSWERED && !search_json_read_briefs(other_answer(p), b))
            p->state = OTHER_SILENT;
}
