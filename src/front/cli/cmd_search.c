/* `p2pdi search`: the best RFCs for some words, each with its best sections. Main thread. */
#include "commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/inquiry.h"

#include <stdio.h>
#include <stdlib.h>

#define MARGIN "    "
#define FURTHER "  - " /* before the second and third section */
#define COLUMNS_MIN 40

struct searched {
    struct search_request request;
    enum cli_exit code;
};

/* Appends the text, with the words of the query in bold type. */
static void append_marked(struct buf *out, const struct search_query *q, struct slice text)
{
    struct slice found;
    for (const char *from = text.p, *end = text.p + text.n; from < end; from = text.p) {
        bool is_found = query_find(q, &text, &found) != 0;
        buf_append(out, from, (size_t)((is_found ? found.p : end) - from));
        if (is_found)
            inquiry_bold(out, found);
    }
}

/*
 * Breaks a context between words, so that it keeps its margin on a terminal. is_brief: a terminal
 * gets only its first line.
 */
static void append_context(struct buf *out, const struct search_query *q, struct slice text,
                           bool is_brief)
{
    const size_t columns = inquiry_columns();
    const size_t room = columns < COLUMNS_MIN ? text.n : columns - sizeof MARGIN;
    while (text.n > 0) {
        const bool is_cut = is_brief && text.n > room;
        const char *blank =
            text.n > room ? memrchr(text.p, ' ', is_cut ? room - 2 : room + 1) : NULL;
        const size_t len = blank != NULL ? (size_t)(blank - text.p) : text.n;
        buf_append_str(out, MARGIN);
        append_marked(out, q, (struct slice){text.p, len});
        buf_append_str(out, is_cut && blank != NULL ? "...\n" : "\n");
        text = is_cut ? SLICE("") : slice_trim((struct slice){text.p + len, text.n - len});
    }
}

/* Names the section as `read` takes it. */
static void append_place(struct buf *out, const struct search_query *q, uint32_t rfc,
                         const struct hit_section *s)
{
    if (s->number[0] != '\0')
        buf_printf(out, "%u#%s ", rfc, s->number);
    append_marked(out, q, slice_of(s->title));
}

static void append_hit(struct buf *out, const struct search_query *q, const struct search_hit *hit)
{
    char name[RFC_TITLE_SIZE + 32];
    (void)snprintf(name, sizeof name, "RFC %u  %s", hit->rfc, hit->title);
    inquiry_bold(out, slice_trim(slice_of(name)));
    buf_append_str(out, "\n" MARGIN);
    if (hit->is_obsolete) {
        inquiry_bold(out, SLICE("OBSOLETE"));
        for (size_t i = 0; i < hit->current_count; i++)
            buf_printf(out, "%s%u", i == 0 ? ", see RFC " : ", ", hit->current[i]);
        buf_append_str(out, "; ");
    }
    buf_append_str(out,
                   hit->status == RFC_STATUS_UNKNOWN ? "No status" : rfc_status_text(hit->status));
    if (hit->year != 0)
        buf_printf(out, ", %u", hit->year);
    if (hit->sections[0].number[0] != '\0' || hit->sections[0].title[0] != '\0')
        buf_append_str(out, "; ");
    append_place(out, q, hit->rfc, &hit->sections[0]);
    if (hit->is_unchecked)
        buf_append_str(out, " (unchecked)");
    buf_append_char(out, '\n');
    append_context(out, q, slice_of(hit->sections[0].text), false);
    for (size_t i = 1; i < hit->section_count; i++) {
        buf_append_str(out, FURTHER);
        append_place(out, q, hit->rfc, &hit->sections[i]);
        buf_append_char(out, '\n');
        append_context(out, q, slice_of(hit->sections[i].text), true);
    }
}

static enum cli_exit print_hits(struct events *e, const struct search_results *r)
{
    struct buf out;
    buf_init(&out, EVENTS_RESULT_MAX);
    for (size_t i = 0; i < r->count; i++) {
        if (e->json) {
            event_json_begin(&out, "hit", events_since_start_us(e));
            search_json_hit(&out, &r->hits[i]);
            search_json_correction(&out, r);
            event_json_end(&out);
        } else {
            buf_append_str(&out, i > 0 ? "\n" : "");
            append_hit(&out, &r->query, &r->hits[i]);
        }
    }
    enum cli_exit code = events_table(e, &out, true);
    buf_fini(&out);
    return code;
}

static enum di_err find(struct inquiry *in, void *arg)
{
    struct searched *s = arg;
    struct search_results results = {0};
    char what[QUERY_BYTES_MAX + 32];
    enum di_err err = consult_search(in->consult, &s->request, &results);
    if (err == DI_OK && signals_exit_code() == 0) {
        (void)snprintf(what, sizeof what, "nothing found for %s", s->request.query.typed);
        s->code = results.count > 0 ? print_hits(in->events, &results) : inquiry_nobody(in, what);
        if (results.remark[0] != '\0')
            events_gap(in->events, results.remark);
        inquiry_tell_gaps(in);
    }
    free(results.hits);
    return err;
}

enum cli_exit cmd_search(const struct options *o, struct events *e)
{
    struct searched s = {.request = {.only_current = options_flag(o, OPT_CURRENT),
                                     .limit = options_number(o, OPT_LIMIT)}};
    struct buf typed;
    buf_init(&typed, QUERY_BYTES_MAX);
    /* The shell has taken the quotes off a phrase that stands among other words. */
    for (int i = 0; i < o->arg_count; i++) {
        const char *word = o->args[i];
        bool is_phrase = o->arg_count > 1 && strchr(word, ' ') != NULL && strchr(word, '"') == NULL;
        buf_append_str(&typed, i > 0 ? " " : "");
        buf_append_str(&typed, is_phrase ? "\"" : "");
        buf_append_str(&typed, word);
        buf_append_str(&typed, is_phrase ? "\"" : "");
    }
    enum di_err err = buf_status(&typed);
    if (err == DI_OK)
        err = query_parse((struct slice){buf_bytes(&typed), typed.len}, &s.request.query);
    buf_fini(&typed);
    if (err != DI_OK)
        return events_fail(e, CLI_EXIT_USAGE, "leave out some words", "",
                           "the words have more than %d bytes", QUERY_BYTES_MAX);
    if (query_is_empty(&s.request.query))
        return events_fail(e, CLI_EXIT_NOBODY, "", "only letters and digits are searched",
                           "nothing found");
    enum cli_exit code = inquiry_run(o, e, find, &s);
    return code != CLI_EXIT_OK ? code : s.code;
}
