/* Expands series, collects references and finds successors for `get`. Main thread, and "successors". */
#include "p2pdi/front/setup/related.h"

#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/lookup_session.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/rfc/text/text.h"

#include <stdio.h>
#include <stdlib.h>

#define FEW 32      /* a get with more numbers or ranges looks up no successors */
#define ASKED_MAX 8 /* the most peers that are asked for successors */

/* ---- series ---------------------------------------------------------------------------------- */

/*
 * Finds the first series, such as "bcp 14", and moves *line past it. *before gets the text before
 * the series. Returns false if there is none.
 */
static bool take_series(struct slice *line, struct slice *before, struct briefs_question *q)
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
    return take_series(&line, &before, &(struct briefs_question){0});
}

struct series_expansion {
    struct slice line;
    struct buf *out;
    enum cli_exit code;
};

static enum di_err expand(struct lookup_session *in, void *arg)
{
    struct series_expansion *x = arg;
    struct briefs_question q = {0};
    struct slice rest = x->line, before;
    while (x->code == CLI_EXIT_OK && take_series(&rest, &before, &q)) {
        struct number_set parts = {0};
        enum di_err err = lookup_session_series(in, q.series, q.series_number, &parts, &x->code);
        if (err != DI_OK)
            return err;
        buf_printf(x->out, "%.*s ", (int)before.n, before.p);
        size_t start = x->out->len;
        for (size_t i = 0; i < parts.count; i++)
            buf_printf(x->out, "%u%s", parts.numbers[i], i + 1 < parts.count ? ", " : " ");
        if (x->out->len > start)
            events_info(in->events, "%s %u is RFC %.*s", rfc_series_text(q.series), q.series_number,
                        (int)(x->out->len - start - 1), buf_bytes(x->out) + start);
        number_set_fini(&parts);
    }
    buf_append(x->out, rest.p, rest.n);
    lookup_session_report_gaps(in);
    return DI_OK;
}

enum cli_exit related_expand_series(struct cmd_context *w, struct events *e, struct slice line,
                                    struct buf *out)
{
    struct series_expansion x = {line, out, CLI_EXIT_OK};
    enum cli_exit code = lookup_session_run(w, e, expand, &x);
    return code != CLI_EXIT_OK ? code : x.code;
}

/* ---- numbers without a text ------------------------------------------------------------------ */

struct absent_question {
    struct slice numbers;
    struct peer *peer;
};

static enum di_err tell_absent(struct lookup_session *in, void *arg)
{
    const struct absent_question *q = arg;
    in->has_looked = true;
    peer_walk_peers(q->peer, peer_table_add, &in->peers);
    (void)lookup_session_report_absent(in, q->numbers);
    return DI_OK;
}

void related_tell_absent(struct cmd_context *w, struct peer *peer, struct events *e,
                         struct slice numbers)
{
    (void)!lookup_session_run(w, e, tell_absent, &(struct absent_question){numbers, peer});
}

/* ---- references ------------------------------------------------------------------------------ */

struct citing_rfcs {
    const struct batch_command *asked;
    struct number_set rfcs; /* the requested RFCs that the library has */
};

static bool is_asked(const struct batch_command *c, uint32_t rfc)
{
    for (size_t i = 0; i < c->count; i++)
        if (rfc >= c->ranges[i].first && rfc <= c->ranges[i].last)
            return true;
    return false;
}

static bool see_entry(void *arg, const struct rfc_entry *e)
{
    struct citing_rfcs *citing = arg;
    if (e->own && !e->withdrawn && is_asked(citing->asked, e->rfc))
        (void)number_set_add(&citing->rfcs, e->rfc);
    return true;
}

/*
 * Adds the RFC's references to `cited`. Sets *is_undivided if it skips one that is marked neither
 * normative nor informative.
 */
static enum di_err add_cited(struct lookup *c, uint32_t rfc, enum references which,
                             struct number_set *cited, bool *is_undivided)
{
    struct lookup_rfc doc = {.rfc = rfc};
    enum di_err err = lookup_open(c, LOOKUP_TEXT, &doc);
    const struct rfc_text *t = doc.text;
    for (size_t i = 0; t != NULL && i < t->reference_count; i++) {
        const struct rfc_reference *r = &t->references[i];
        if (r->rfc != 0 && (which == REFERENCES_ALL || r->kind == RFC_NORMATIVE))
            (void)number_set_add(cited, r->rfc);
        else if (r->rfc != 0 && r->kind != RFC_INFORMATIVE)
            *is_undivided = true;
    }
    /* DI_NOT_FOUND is no error: the library has the RFC in another format than text. */
    if (err == DI_OK && doc.text_err != DI_NOT_FOUND)
        err = doc.text_err;
    lookup_close(&doc);
    return err;
}

static void tell_cited(struct events *e, size_t count, enum references which, bool is_undivided)
{
    const char *kind = which == REFERENCES_ALL ? "" : " as normative";
    const char *hint = "";

    if (is_undivided)
        hint = "; some references are not classified as normative or informative: use "
               "--with-references=all to include them";
    events_info(e, "%zu more %s cited%s%s", count, count == 1 ? "RFC is" : "RFCs are", kind, hint);
}

enum di_err related_references(const struct cmd_context *w, struct peer *peer, struct events *e,
                               enum references which, const struct batch_command *asked,
                               struct batch_command *out)
{
    struct citing_rfcs citing = {.asked = asked};
    struct number_set cited = {0};
    bool is_undivided = false;
    struct lookup *c = NULL;
    enum di_err err =
        lookup_new(&(struct lookup_config){.library = w->library,
                                           .state = options_text(w->options, OPT_STATE)},
                   &c);
    *out = (struct batch_command){
        .verb = BATCH_GET, .is_serial = asked->is_serial, .from = asked->from};
    peer_walk_index(peer, see_entry, &citing);
    for (size_t i = 0; i < citing.rfcs.count && err == DI_OK && signals_exit_code() == 0; i++)
        err = add_cited(c, citing.rfcs.numbers[i], which, &cited, &is_undivided);
    for (size_t i = 0; i < cited.count && err == DI_OK; i++) {
        if (!ARRAY_ROOM(out->ranges, out->count, out->cap))
            err = DI_NOMEM;
        else if (!is_asked(asked, cited.numbers[i]))
            out->ranges[out->count++] = (struct rfc_range){cited.numbers[i], cited.numbers[i]};
    }
    if (err == DI_OK && citing.rfcs.count > 0)
        tell_cited(e, out->count, which, is_undivided);
    if (cited.failed || citing.rfcs.failed)
        err = DI_NOMEM;
    lookup_free(c);
    number_set_fini(&cited);
    number_set_fini(&citing.rfcs);
    return err;
}

/* ---- successors ------------------------------------------------------------------------------ */

static bool is_stopped(void *arg)
{
    struct successors *s = arg;
    lock_acquire(&s->lock);
    bool stop = s->stop;
    lock_release(&s->lock);
    return stop;
}

void successors_init(struct successors *s, const struct cmd_context *w,
                     const struct batch_command *c)
{
    *s = (struct successors){.state = options_text(w->options, OPT_STATE), .library = w->library};
    lock_init(&s->lock);
    cond_init(&s->changed);
    for (size_t i = 0; i < c->count && c->count <= FEW; i++)
        if (c->ranges[i].first == c->ranges[i].last)
            (void)number_set_add(&s->rfcs, c->ranges[i].first);
    s->stop = s->rfcs.count == 0;
}

static bool walk_peers(void *arg, const struct lookup_walk *walk)
{
    const struct successors *s = arg;
    struct peer_table peers = {0};
    peer_walk_peers(s->peer, peer_table_add, &peers);
    for (size_t i = 0; i < peers.count && i < ASKED_MAX; i++)
        if (!walk->visit(walk->arg, &peers.rows[i]))
            break;
    peer_table_fini(&peers);
    return true;
}

static void find_successors(void *arg)
{
    struct successors *s = arg;
    const struct lookup_config cfg = {.library = s->library,
                                      .state = s->state,
                                      .arg = s,
                                      .skips_listing = true,
                                      .walk_peers = walk_peers,
                                      .stake = URGENCY_EXTRA_RESULTS,
                                      .is_cancelled = is_stopped};
    struct lookup *c = NULL;
    struct lookup_gaps gaps;
    if (lookup_new(&cfg, &c) == DI_OK) /* a partial result will do if the time runs out */
        (void)!lookup_briefs(c, &(struct briefs_question){.rfcs = &s->rfcs}, &s->briefs, &gaps);
    lookup_free(c);
    lock_acquire(&s->lock);
    s->is_over = true;
    cond_signal(&s->changed);
    lock_release(&s->lock);
}

void successors_start(struct successors *s, struct peer *peer)
{
    lock_acquire(&s->lock);
    if (!s->stop && !s->thread.started) {
        s->peer = peer;
        s->stop = thread_start(&s->thread, "successors", find_successors, s) != DI_OK;
    }
    lock_release(&s->lock);
}

static void tell_one(struct events *e, uint32_t rfc, const struct number_set *current,
                     bool is_unchecked)
{
    struct buf out;
    buf_init(&out, EVENTS_RESULT_MAX);
    if (e->json) {
        event_json_begin(&out, "obsolete", events_since_start_us(e));
        json_u64(&out, "rfc", rfc);
        json_numbers(&out, "current", current->numbers, current->count);
        if (is_unchecked)
            json_bool(&out, "unchecked", true);
        event_json_end(&out);
        (void)!events_table(e, &out, true); /* a lost hint does not fail the download */
    } else {
        for (size_t i = 0; i < current->count; i++)
            buf_printf(&out, " %u", current->numbers[i]);
        events_info(e, "RFC %u is obsolete%s; run `p2pdi get%.*s`%s to download its replacement",
                    rfc, is_unchecked ? " (unchecked)" : "", (int)out.len, buf_bytes(&out),
                    events_same_options(e, "p2pdi get").text);
    }
    buf_fini(&out);
}

void successors_tell(struct successors *s, struct peer *peer, struct events *e)
{
    int64_t until_us = clock_mono_us() + timeout_for(peer_modules(peer).rtt, URGENCY_HINT);
    if (signals_exit_code() == 0)
        successors_start(s, peer);
    lock_acquire(&s->lock);
    while (!s->stop && !s->is_over && signals_exit_code() == 0)
        s->stop = !cond_wait_until(&s->changed, &s->lock, until_us);
    s->stop = true;
    lock_release(&s->lock);
    thread_join(&s->thread);
    for (size_t i = 0; i < s->rfcs.count; i++) {
        struct number_set current = {0};
        lineage_current(&s->briefs.lineage, s->rfcs.numbers[i], &current);
        if (current.count > 0)
            tell_one(e, s->rfcs.numbers[i], &current, s->briefs.is_unchecked);
        number_set_fini(&current);
    }
}

void successors_fini(struct successors *s)
{
    briefs_fini(&s->briefs);
    number_set_fini(&s->rfcs);
    cond_fini(&s->changed);
    lock_fini(&s->lock);
}
