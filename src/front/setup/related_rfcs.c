/*
 * Expands series, collects references and finds successors for `get`. Main and "successors"
 * threads.
 */
#include "p2pdi/front/setup/related_rfcs.h"

#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/lookup_session.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/rfc/text/text.h"

#include <stdio.h>
#include <stdlib.h>

#define SUCCESSOR_RANGES_MAX 32 /* requests with more ranges skip the successor lookup */
#define QUERIED_PEERS_MAX 8     /* maximum number of peers asked for successors */

/* ---- series ---------------------------------------------------------------------------------- */

/*
 * Finds the first series, such as "bcp 14", and advances *line past it. *before receives the text
 * that precedes it. Returns false if there is none.
 */
static bool next_series(struct slice *line, struct slice *before, struct briefs_query *q)
{
    *before = *line;
    for (struct slice rest = *line, word = user_text_next_word(&rest); word.n > 0;
         word = user_text_next_word(&rest)) {
        struct slice after = rest, next = user_text_next_word(&after);
        q->series = rfc_series_parse(word, &q->series_number);
        if (q->series == RFC_SERIES_NONE && next.n > 0) {
            const struct slice two_words = {word.p, (size_t)(next.p - word.p) + next.n};

            q->series = rfc_series_parse(two_words, &q->series_number);
            if (q->series != RFC_SERIES_NONE)
                rest = after;
        }
        if (q->series != RFC_SERIES_NONE) {
            before->n = (size_t)(word.p - line->p);
            *line = rest;
            return true;
        }
    }
    return false;
}

bool related_has_series(struct slice line)
{
    struct slice before;
    return next_series(&line, &before, &(struct briefs_query){0});
}

void related_parse_typed(struct slice line, struct batch_command *out)
{
    char why[BATCH_WHY_SIZE];
    const char *hint = NULL;
    struct slice before;
    struct buf text;
    buf_init(&text, 2 * line.n + 1);
    /* A range keeps the line valid wherever the series stood, and names no single RFC. */
    while (next_series(&line, &before, &(struct briefs_query){0}))
        buf_printf(&text, "%.*s 1-2 ", (int)before.n, before.p);
    buf_append(&text, line.p, line.n);
    if (batch_command_parse(buf_slice(&text), out, why, &hint) != DI_OK ||
        buf_status(&text) != DI_OK)
        out->count = 0;
    buf_fini(&text);
}

struct series_expansion {
    struct slice line;
    struct buf *out;
    enum cli_exit exit_code;
};

static enum di_err expand_series(struct lookup_session *session, void *arg)
{
    struct series_expansion *x = arg;
    struct briefs_query q = {0};
    struct slice rest = x->line, before;
    while (x->exit_code == CLI_EXIT_OK && next_series(&rest, &before, &q)) {
        struct number_set parts = {0};
        enum di_err err =
            lookup_session_expand_series(session, q.series, q.series_number, &parts, &x->exit_code);
        if (err != DI_OK)
            return err;
        buf_printf(x->out, "%.*s ", (int)before.n, before.p);
        size_t start = x->out->len;
        for (size_t i = 0; i < parts.count; i++)
            buf_printf(x->out, "%u%s", parts.numbers[i], i + 1 < parts.count ? ", " : " ");
        if (x->out->len > start)
            events_info(session->events, "%s %u is RFC %.*s", rfc_series_text(q.series),
                        q.series_number, (int)(x->out->len - start - 1), buf_bytes(x->out) + start);
        number_set_fini(&parts);
    }
    buf_append(x->out, rest.p, rest.n);
    lookup_session_report_gaps(session);
    return DI_OK;
}

enum cli_exit related_expand_series(struct cmd_context *w, struct events *e, struct slice line,
                                    struct buf *out)
{
    struct series_expansion x = {line, out, CLI_EXIT_OK};
    enum cli_exit code = lookup_session_run(w, e, expand_series, &x);
    return code != CLI_EXIT_OK ? code : x.exit_code;
}

/* ---- RFCs without a text --------------------------------------------------------------------- */

struct absent_rfcs_query {
    struct slice numbers;
    struct peer *peer;
};

static enum di_err report_absent(struct lookup_session *session, void *arg)
{
    const struct absent_rfcs_query *q = arg;
    session->has_fetched_peers = true;
    peer_walk_peers(q->peer, peer_table_add, &session->peers);
    (void)lookup_session_report_absent(session, q->numbers);
    return DI_OK;
}

void related_report_absent(struct cmd_context *w, struct peer *peer, struct events *e,
                           struct slice numbers)
{
    (void)lookup_session_run(w, e, report_absent, &(struct absent_rfcs_query){numbers, peer});
}

/* ---- references ------------------------------------------------------------------------------ */

static const struct batch_command nothing; /* what the user typed of the references */

struct citing_rfcs {
    const struct batch_command *request;
    struct number_set rfcs; /* the requested RFCs that the library has */
};

static bool is_requested(const struct batch_command *c, uint32_t rfc)
{
    for (size_t i = 0; i < c->count; i++)
        if (rfc >= c->ranges[i].first && rfc <= c->ranges[i].last)
            return true;
    return false;
}

static bool collect_citing_rfc(void *arg, const struct rfc_entry *e)
{
    struct citing_rfcs *citing = arg;
    if (e->is_own && !e->is_withdrawn && is_requested(citing->request, e->rfc))
        (void)number_set_add(&citing->rfcs, e->rfc);
    return true;
}

/*
 * Adds the RFC's references to `cited`. Sets *has_unclassified if it skips one that is marked neither
 * normative nor informative.
 */
static enum di_err add_cited_rfcs(struct lookup *c, uint32_t rfc, enum reference_scope which,
                                  struct number_set *cited, bool *has_unclassified)
{
    struct lookup_rfc doc = {.rfc = rfc};
    enum di_err err = lookup_open(c, LOOKUP_TEXT, &doc);
    const struct rfc_text *t = doc.text;
    for (size_t i = 0; t != NULL && i < t->reference_count; i++) {
        const struct rfc_reference *r = &t->references[i];
        if (r->rfc != 0 && (which == REFERENCES_ALL || r->kind == RFC_NORMATIVE))
            (void)number_set_add(cited, r->rfc);
        else if (r->rfc != 0 && r->kind != RFC_INFORMATIVE)
            *has_unclassified = true;
    }
    /* DI_NOT_FOUND is not an error: the library has the RFC in a non-text format. */
    if (err == DI_OK && doc.text_err != DI_NOT_FOUND)
        err = doc.text_err;
    lookup_close(&doc);
    return err;
}

static void report_cited_count(struct events *e, size_t count, enum reference_scope which,
                               bool has_unclassified)
{
    const char *kind = which == REFERENCES_ALL ? "" : " as normative";
    const char *hint = "";

    if (has_unclassified)
        hint = "; some references are not classified as normative or informative: use "
               "--with-references=all to include them";
    events_info(e, "%zu more %s cited%s%s", count, count == 1 ? "RFC is" : "RFCs are", kind, hint);
}

enum di_err related_collect_references(const struct cmd_context *w, struct peer *peer,
                                       struct events *e, enum reference_scope which,
                                       const struct batch_command *requested,
                                       struct batch_command *out)
{
    struct citing_rfcs citing = {.request = requested};
    struct number_set cited = {0};
    bool has_unclassified = false;
    struct lookup *c = NULL;
    enum di_err err =
        lookup_new(&(struct lookup_config){.library = w->library,
                                           .state_dir = options_text(w->options, OPT_STATE)},
                   &c);
    *out = (struct batch_command){.verb = BATCH_GET,
                                  .typed = &nothing,
                                  .is_serial = requested->is_serial,
                                  .peer_name = requested->peer_name};
    peer_walk_index(peer, collect_citing_rfc, &citing);
    for (size_t i = 0; i < citing.rfcs.count && err == DI_OK && signals_exit_code() == 0; i++)
        err = add_cited_rfcs(c, citing.rfcs.numbers[i], which, &cited, &has_unclassified);
    for (size_t i = 0; i < cited.count && err == DI_OK; i++) {
        if (!ARRAY_ROOM(out->ranges, out->count, out->cap))
            err = DI_NOMEM;
        else if (!is_requested(requested, cited.numbers[i]))
            out->ranges[out->count++] = (struct rfc_range){cited.numbers[i], cited.numbers[i]};
    }
    if (err == DI_OK && citing.rfcs.count > 0)
        report_cited_count(e, out->count, which, has_unclassified);
    if (cited.has_failed || citing.rfcs.has_failed)
        err = DI_NOMEM;
    lookup_free(c);
    number_set_fini(&cited);
    number_set_fini(&citing.rfcs);
    return err;
}

/* ---- successors ------------------------------------------------------------------------------ */

static bool is_stopped(void *arg)
{
    struct successor_lookup *s = arg;
    lock_acquire(&s->lock);
    bool stop = s->should_stop;
    lock_release(&s->lock);
    return stop;
}

void successor_lookup_init(struct successor_lookup *s, const struct cmd_context *w,
                           const struct batch_command *c)
{
    *s = (struct successor_lookup){.state_dir = options_text(w->options, OPT_STATE),
                                   .library = w->library};
    lock_init(&s->lock);
    cond_init(&s->changed);
    for (size_t i = 0; i < c->count && c->count <= SUCCESSOR_RANGES_MAX; i++)
        if (c->ranges[i].first == c->ranges[i].last)
            (void)number_set_add(&s->rfcs, c->ranges[i].first);
    s->should_stop = s->rfcs.count == 0;
}

static bool walk_peers(void *arg, const struct lookup_peer_walk *walk)
{
    const struct successor_lookup *s = arg;
    struct peer_table peers = {0};
    peer_walk_peers(s->peer, peer_table_add, &peers);
    for (size_t i = 0; i < peers.count && i < QUERIED_PEERS_MAX; i++)
        if (!walk->visit(walk->arg, &peers.rows[i]))
            break;
    peer_table_fini(&peers);
    return true;
}

static void find_successors(void *arg)
{
    struct successor_lookup *s = arg;
    const struct lookup_config cfg = {.library = s->library,
                                      .state_dir = s->state_dir,
                                      .arg = s,
                                      .skips_library_scan = true,
                                      .walk_peers = walk_peers,
                                      .urgency = URGENCY_EXTRA_RESULTS,
                                      .is_cancelled = is_stopped};
    struct lookup *c = NULL;
    struct lookup_gaps gaps;
    if (lookup_new(&cfg, &c) == DI_OK) /* on timeout, a partial result is acceptable */
        (void)lookup_briefs(c, &(struct briefs_query){.rfcs = &s->rfcs}, &s->briefs, &gaps);
    lookup_free(c);
    lock_acquire(&s->lock);
    s->is_done = true;
    cond_signal(&s->changed);
    lock_release(&s->lock);
}

void successor_lookup_start(struct successor_lookup *s, struct peer *peer)
{
    lock_acquire(&s->lock);
    if (!s->should_stop && !s->thread.is_started) {
        s->peer = peer;
        s->should_stop = thread_start(&s->thread, "successors", find_successors, s) != DI_OK;
    }
    lock_release(&s->lock);
}

static void print_successors(struct events *e, uint32_t rfc, const struct number_set *current,
                             bool is_unchecked)
{
    struct buf out;
    buf_init(&out, EVENTS_RESULT_MAX);
    if (e->json) {
        event_json_begin(&out, "obsolete", events_since_start_us(e));
        json_write_u64(&out, "rfc", rfc);
        json_write_numbers(&out, "current", current->numbers, current->count);
        if (is_unchecked)
            json_write_bool(&out, "unchecked", true);
        event_json_end(&out);
        /* Ignore output errors: this is only a hint, and must not fail the download. */
        (void)events_print_table(e, &out, true);
    } else {
        for (size_t i = 0; i < current->count; i++)
            buf_printf(&out, " %u", current->numbers[i]);
        events_info(e, "RFC %u is obsolete%s; run `p2pdi get%.*s`%s to download its replacement",
                    rfc, is_unchecked ? " (unchecked)" : "", (int)out.len, buf_bytes(&out),
                    events_options_reminder(e, "p2pdi get").text);
    }
    buf_fini(&out);
}

void successor_lookup_report(struct successor_lookup *s, struct peer *peer, struct events *e)
{
    int64_t until_us = clock_mono_us() + timeout_for_urgency(peer_modules(peer).rtt, URGENCY_HINT);
    if (signals_exit_code() == 0)
        successor_lookup_start(s, peer);
    lock_acquire(&s->lock);
    while (!s->should_stop && !s->is_done && signals_exit_code() == 0)
        s->should_stop = !cond_wait_until(&s->changed, &s->lock, until_us);
    s->should_stop = true;
    lock_release(&s->lock);
    thread_join(&s->thread);
    for (size_t i = 0; i < s->rfcs.count; i++) {
        struct number_set current = {0};
        lineage_find_current(&s->briefs.lineage, s->rfcs.numbers[i], &current);
        if (current.count > 0)
            print_successors(e, s->rfcs.numbers[i], &current, s->briefs.is_unchecked);
        number_set_fini(&current);
    }
}

void successor_lookup_fini(struct successor_lookup *s)
{
    briefs_fini(&s->briefs);
    number_set_fini(&s->rfcs);
    cond_fini(&s->changed);
    lock_fini(&s->lock);
}
