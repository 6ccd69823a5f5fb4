/*
 * `p2pdi ls` and `p2pdi peers`: questions to the server and to peers, without joining. Alone, `ls`
 * lists the library. Main thread; threads "ask N" ask many peers at once.
 */
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/active_peers.h"
#include "p2pdi/front/setup/inquiry.h"
#include "p2pdi/front/setup/nearby.h"
#include "p2pdi/front/setup/own_index.h"
#include "p2pdi/front/setup/setup.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/base/typed.h"
#include "p2pdi/common/client/ask.h"
#include "p2pdi/common/client/at_once.h"
#include "p2pdi/common/client/lookup.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/rfc/head.h"
#include "p2pdi/rfc/pattern.h"
#include "p2pdi/rfc/place.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#define ASK_US (10 * CLOCK_US_PER_S)

/* ---- peers ----------------------------------------------------------------------------------- */

static void cancel(void *arg)
{
    asker_cancel(arg);
}

/* What both commands work with. */
struct listing {
    struct asker *asker;
    struct nearby nearby;
    struct problem server; /* why it has told no peers */
    bool is_alone;
};

static enum cli_exit ask_peers(const struct options *o, struct events *e, struct listing *l,
                               struct peer_table *out)
{
    const enum peers_source source = active_peers(
        o, e, &(struct peers_question){.nearby = &l->nearby, .purpose = PEERS_FOR_LIST}, out,
        &l->server);

    signals_notify(cancel, l->asker);
    l->is_alone = source == PEERS_ALONE;
    if (source == PEERS_UNKNOWN && signals_exit_code() == 0)
        events_problem(e, &l->server);
    return source == PEERS_UNKNOWN ? signals_exit_or(CLI_EXIT_RS) : CLI_EXIT_OK;
}

static enum cli_exit list_peers(const struct options *o, struct events *e, struct listing *l)
{
    struct peer_table t = {0};
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    enum cli_exit code = ask_peers(o, e, l, &t);
    if (code == CLI_EXIT_OK) {
        if (e->json || t.count > 0)
            peer_table_format(&t, e, &out);
        else
            events_say(e, "no peer is active");
        code = events_table(e, &out, !t.failed);
    }
    peer_table_fini(&t);
    buf_fini(&out);
    return code;
}

/* ---- ls -------------------------------------------------------------------------------------- */

/* A few documents are asked for one by one: an index may take minutes on a slow line. */
#define FEW 32
/* Once they are found, the other answers get that long. */
#define OTHERS_US CLOCK_US_PER_S

struct survey {
    struct at_once asking;
    struct asker *asker;
    const struct peer_table *peers;
    struct events *events;
    uint32_t few[FEW];
    size_t few_count;   /* 0: they are too many, or no numbers */
    bool *has_answered; /* for each peer; set by the thread that asks it */
    struct slice pattern;
    struct briefs briefs;
    bool has_unchecked_title;
    const char *library; /* is listed, since there is no server; NULL: the peers are asked */
    size_t own_count;    /* of its documents, whatever the pattern */

    struct lock lock;        /* guards all below */
    struct index_table all;  /* answers; its pattern is constant */
    struct index_table held; /* answers for single documents */
    size_t found;            /* how many of the few */
    size_t looked;           /* peers that have told which of them they hold, or failed */
    size_t silent;           /* peers that did not answer */
};

static size_t list_few(struct slice pattern, uint32_t out[FEW])
{
    enum rfc_set_part part = RFC_SET_END;
    struct rfc_range range;
    struct slice word;
    size_t count = 0;
    while ((part = rfc_set_next(&pattern, WIRE_RFC_MAX, &range, &word)) == RFC_SET_RANGE) {
        if (range.last - range.first >= FEW - count)
            return 0;
        for (uint32_t n = range.first; n <= range.last; n++)
            out[count++] = n;
    }
    return part == RFC_SET_END ? count : 0;
}

static bool add_row(void *arg, const struct wire_index_row *row)
{
    struct survey *s = arg;
    lock_acquire(&s->lock);
    bool more = index_table_add_row(&s->all, row);
    lock_release(&s->lock);
    return more;
}

static bool has_row(const struct index_table *t, uint32_t rfc, const struct addr *holder)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->rows[i].entry.rfc == rfc &&
            (holder == NULL || addr_equal(&t->rows[i].entry.holder, holder)))
            return true;
    return false;
}

/* Gives the other peers a limit once the few documents are found. Some may be nowhere. */
static void check_found_locked(struct survey *s)
{
    if (s->found > 0 && (s->found == s->few_count || s->looked == s->peers->count))
        at_once_enough(&s->asking);
}

static void add_document(void *arg, struct wire_index_row *row, struct slice head)
{
    struct survey *s = arg;
    (void)title_from_head(head, row->title);
    lock_acquire(&s->lock);
    if (!has_row(&s->held, row->rfc, NULL))
        for (size_t i = 0; i < s->few_count; i++)
            s->found += s->few[i] == row->rfc;
    (void)index_table_add_row(&s->held, row);
    check_found_locked(s);
    lock_release(&s->lock);
}

static void ask_peer(void *arg, size_t i)
{
    struct survey *s = arg;
    const struct addr *peer = &s->peers->rows[i].addr;
    const struct lookup lookup = {.rfcs = s->few,
                                  .count = s->few_count,
                                  .head_bytes = TITLE_HEAD_BYTES,
                                  .found = add_document,
                                  .arg = s};
    enum di_err err = DI_OK;
    if (signals_exit_code() != 0)
        return;
    if (s->few_count > 0)
        err = asker_look_up(s->asker, peer, &lookup, clock_mono_us() + ASK_US);
    lock_acquire(&s->lock);
    s->looked++;
    check_found_locked(s);
    lock_release(&s->lock);
    s->has_answered[i] = s->few_count > 0 && err == DI_OK;
    /* The index also tells of other formats. */
    if (err == DI_OK || err == DI_PROTOCOL || err == DI_CLOSED)
        err = asker_index(s->asker, peer, clock_mono_us() + ASK_US, add_row, s);
    s->has_answered[i] |= err == DI_OK;
    if (err == DI_OK || err == DI_CANCELLED)
        return;
    char name[ADDR_TEXT_SIZE], gap[CONSULT_SENTENCE_SIZE];
    addr_format(peer, name);
    (void)snprintf(gap, sizeof gap, "%s does not tell what it has: %s", name, di_err_text(err));
    events_gap(s->events, gap);
    lock_acquire(&s->lock);
    s->silent++;
    lock_release(&s->lock);
}

static void cancel_survey(void *arg)
{
    asker_cancel(((struct survey *)arg)->asker);
}

static void ask_all(struct survey *s)
{
    for (size_t i = 0; i < s->peers->count; i++)
        asker_note_peer(s->asker, &s->peers->rows[i]);
    s->asking = (struct at_once){.count = s->peers->count,
                                 .ask = ask_peer,
                                 .cancel = cancel_survey,
                                 .late_us = OTHERS_US,
                                 .arg = s};
    lock_init(&s->lock);
    at_once_run(&s->asking);
    lock_fini(&s->lock);
    for (size_t i = 0; i < s->held.count; i++) {
        const struct rfc_entry *e = &s->held.rows[i].entry;
        if (!has_row(&s->all, e->rfc, &e->holder))
            (void)index_table_add(&s->all, e);
    }
}

/* With --trust the titles here go before those of the peers, and the pattern has to fit these. */
static void prefer_own_titles(struct inquiry *in, struct survey *s)
{
    struct index_table fitting = {.pattern = s->pattern, .failed = s->all.failed};
    char title[RFC_TITLE_SIZE];
    for (size_t i = 0; i < s->all.count; i++) {
        struct rfc_entry e = s->all.rows[i].entry;
        const size_t before = fitting.count;
        const bool is_known = consult_title(in->consult, e.rfc, title);
        if (is_known)
            e.title = title;
        (void)index_table_add(&fitting, &e);
        s->has_unchecked_title |= fitting.count > before && !is_known &&
                                  !(e.own && trust_judge(e.rfc, NULL) == TRUST_RIGHT);
    }
    index_table_fini(&s->all);
    s->all = fitting;
}

/* Only the peers that have answered are asked for years and statuses. */
static enum di_err find_briefs(struct inquiry *in, void *arg)
{
    struct survey *s = arg;
    struct number_set rfcs = {0};
    in->has_looked = true;
    if (trust_is_on())
        prefer_own_titles(in, s);
    for (size_t i = 0; i < s->peers->count; i++)
        if (s->has_answered[i])
            (void)peer_table_add(&in->peers, &s->peers->rows[i]);
    for (size_t i = 0; i < s->all.count; i++)
        (void)number_set_add(&rfcs, s->all.rows[i].entry.rfc);
    /* The list is shown also without them. */
    if (rfcs.count > 0 &&
        consult_briefs(in->consult, &(struct briefs_question){.rfcs = &rfcs}, &s->briefs) == DI_OK)
        inquiry_tell_gaps(in);
    if (s->has_unchecked_title && !s->briefs.is_unchecked)
        events_gap(s->events, "titles are unchecked: the signed list does not vouch for them");
    s->briefs.is_unchecked |= s->has_unchecked_title;
    number_set_fini(&rfcs);
    return DI_OK;
}

static enum di_err survey_library(struct inquiry *in, void *arg)
{
    struct survey *s = arg;
    const enum di_err err = own_index_read(&in->options, in->events, &s->all, &s->own_count);
    return err == DI_OK ? find_briefs(in, s) : err;
}

static enum cli_exit fail_alone(struct events *e, const struct survey *s,
                                const struct problem *server)
{
    const struct slice pattern = s->pattern;
    char why[RFC_SET_WHY_SIZE];

    if (s->own_count == 0) {
        events_say(e, "p2pdi: %s has no RFCs; --share names another library", s->library);
        events_problem(e, server);
        return CLI_EXIT_RS;
    }
    if (!pattern_explain(pattern, why))
        snprintf(why, sizeof(why), "no number or title there fits");
    return events_fail(e, CLI_EXIT_NOBODY, "p2pdi search, which also looks into the texts", why,
                       "%.150s does not have %.*s", s->library, shown(pattern), pattern.p);
}

static enum cli_exit print_survey(struct events *e, struct survey *s, const struct problem *server)
{
    const struct peer_table *peers = s->peers;
    struct slice pattern = s->pattern;
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    size_t documents = index_table_format(&s->all, peers, e, &out);
    enum cli_exit code = events_table(e, &out, !s->all.failed && !peers->failed);
    buf_fini(&out);
    int shown = pattern.n < 100 ? (int)pattern.n : 100;
    bool has_words = shown > 0 && isalpha((unsigned char)pattern.p[0]);
    if (code == CLI_EXIT_OK && documents > 0 && has_words && !e->json)
        events_say(e, "ls looks only at titles; `p2pdi search` also looks into the texts");
    if (code != CLI_EXIT_OK || documents > 0)
        return code;
    if (s->library != NULL)
        return fail_alone(e, s, server);
    char explained[RFC_SET_WHY_SIZE], hint[RFC_SET_WHY_SIZE] = "p2pdi peers";
    const char *why = pattern_explain(pattern, explained) ? explained
                      : peers->count == 0                 ? "no peer is active"
                      : s->silent == peers->count         ? "no peer told what it has"
                                                          : "the active peers were asked";
    if (shown > 0 && isdigit((unsigned char)pattern.p[0])) /* it was no word of a title */
        snprintf(hint, sizeof(hint), "p2pdi peers, or p2pdi ls title %.*s", shown, pattern.p);
    else if (has_words && peers->count > s->silent)
        snprintf(hint, sizeof(hint),
                 "p2pdi peers, or p2pdi search, which also looks into the texts");
    if (shown > 0)
        return events_fail(e, CLI_EXIT_NOBODY, hint, why, "nobody has %.*s", shown, pattern.p);
    events_say(e, "nothing to list: %s", why);
    return CLI_EXIT_OK;
}

static enum cli_exit list_documents(const struct options *o, struct events *e, struct listing *l)
{
    struct peer_table peers = {0};
    struct survey s = {.events = e, .asker = l->asker, .peers = &peers};
    struct buf text;

    /* All arguments are one pattern, so nobody has to quote several words. */
    buf_init(&text, EVENTS_RESULT_MAX);
    const uint32_t cited = rfc_place_in_list(options_words(o, &text));
    if (cited != 0) {
        buf_clear(&text);
        buf_append_u64(&text, cited);
    }
    s.pattern = pattern_of_command((struct slice){buf_bytes(&text), text.len});
    if (!trust_is_on()) /* else prefer_own_titles applies it */
        s.all.pattern = s.pattern;
    if (o->arg_count == 1 && s.pattern.n == 0 && typed_is(slice_of(o->args[0]), "all"))
        events_say(e, "this lists all RFCs; `p2pdi ls title all` looks for the word in titles");
    s.all.failed = buf_status(&text) != DI_OK;
    s.few_count = list_few(s.pattern, s.few);
    enum cli_exit code = ask_peers(o, e, l, &peers);
    s.has_answered = calloc(peers.count + 1, sizeof(bool));
    s.all.failed |= s.has_answered == NULL;
    if (code == CLI_EXIT_OK && !s.all.failed) {
        s.library = l->is_alone ? options_text(o, OPT_SHARE) : NULL;
        ask_all(&s);
        code = inquiry_run(o, e, l->is_alone ? survey_library : find_briefs, &s);
        s.all.briefs = e->json || s.briefs.count > 0 ? &s.briefs : NULL;
    }
    if (code == CLI_EXIT_OK)
        code = print_survey(e, &s, &l->server);
    free(s.has_answered);
    briefs_fini(&s.briefs);
    index_table_fini(&s.all);
    index_table_fini(&s.held);
    peer_table_fini(&peers);
    buf_fini(&text);
    return code;
}

/* ---- both ------------------------------------------------------------------------------------ */

static enum cli_exit with_asker(const struct options *o, struct events *e,
                                enum cli_exit (*list)(const struct options *o, struct events *e,
                                                      struct listing *l))
{
    struct listing l = {0};
    struct problem p;

    o = nearby_server(o, e, &l.nearby);
    enum di_err err = asker_new(options_flag(o, OPT_TRACE) ? events_trace : NULL, e, &l.asker);
    if (err != DI_OK) {
        enum cli_exit failed = setup_failed(o, err, "", &p);
        events_problem(e, &p);
        return failed;
    }
    signals_notify(cancel, l.asker);
    enum cli_exit code = list(o, e, &l);
    signals_notify(NULL, NULL);
    asker_free(l.asker);
    return code;
}

enum cli_exit cmd_peers(const struct options *o, struct events *e)
{
    return with_asker(o, e, list_peers);
}

enum cli_exit cmd_ls(const struct options *o, struct events *e)
{
    return with_asker(o, e, list_documents);
}
