/* `p2pdi search`: the best RFCs for some words, each with a section and a line. Main thread. */
#include "commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/inquiry.h"

#include <stdio.h>
#include <stdlib.h>

#define MARGIN "    "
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
        bool is_found = query_find(q, &text, &found) >= 0;
        buf_append(out, from, (size_t)((is_found ? found.p : end) - from));
        if (is_found)
            inquiry_bold(out, found);
    }
}

/* Breaks the line of context between words, so that it keeps its margin on a terminal. */
static void append_context(struct buf *out, const struct search_query *q, struct slice text)
{
    size_t columns = inquiry_columns();
    size_t room = columns < COLUMNS_MIN ? text.n : columns - sizeof MARGIN;
    while (text.n > 0) {
        const char *blank = text.n > room ? memrchr(text.p, ' ', room + 1) : NULL;
        size_t len = blank != NULL ? (size_t)(blank - text.p) : text.n;
        buf_append_str(out, MARGIN);
        append_marked(out, q, (struct slice){text.p, len});
        buf_append_char(out, '\n');
        text = slice_trim((struct slice){text.p + len, text.n - len});
    }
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
    if (hit->section[0] != '\0')
        buf_printf(out, "; %u#%s ", hit->rfc, hit->section); /* as `read` takes it */
    else if (hit->section_title[0] != '\0')
        buf_append_str(out, "; ");
    append_marked(out, q, slice_of(hit->section_title));
    if (hit->is_unchecked)
        buf_append_str(out, " (unchecked)");
    buf_append_char(out, '\n');
    append_context(out, q, slice_of(hit->text));
}

static enum cli_exit print_hits(struct events *e, const struct search_query *q,
                                const struct search_results *r)
{
    struct buf out;
    buf_init(&out, EVENTS_RESULT_MAX);
    for (size_t i = 0; i < r->count; i++) {
        if (e->json) {
            event_json_begin(&out, "hit", events_since_start_us(e));
            search_json_hit(&out, &r->hits[i]);
            event_json_end(&out);
        } else {
            buf_append_str(&out, i > 0 ? "\n" : "");
            append_hit(&out, q, &r->hits[i]);
        }
    }
    enum cli_exit code = events_table(e, &out, true);
    buf_fini(&out);
    if (!r->has_all_words && q->rfc == 0)
        events_say(e, "no RFC has exactly these words; these come closest");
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
        s->code = results.count > 0 ? print_hits(in->events, &s->request.query, &results)
                                    : inquiry_nobody(in, what);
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
    if (s.request.query.count == 0)
        return events_fail(e, CLI_EXIT_NOBODY, "", "only letters and digits are searched",
                           "nothing found");
    enum cli_exit code = inquiry_run(o, e, find, &s);
    return code != CLI_EXIT_OK ? code : s.code;
}
