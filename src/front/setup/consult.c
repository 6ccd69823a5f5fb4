/* Opens the library, its index and the way to other peers for a command. Main thread. */
#include "p2pdi/front/setup/consult.h"

#include "p2pdi/front/console/progress.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/active_peers.h"
#include "p2pdi/front/setup/setup.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/library/consult/others.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define REDRAW_US (100 * CLOCK_US_PER_MS)
#define MANY_TEXTS 300 /* indexing so many takes about a second */
/* For the list of peers, if this library can answer alone, and if it cannot. */
#define SERVER_BRIEF_US (800 * CLOCK_US_PER_MS)
#define SERVER_US (10 * CLOCK_US_PER_S)

static bool is_interrupted(void *arg)
{
    (void)arg;
    return signals_exit_code() != 0;
}

/* Only the command line and the environment go before the running peer's library. */
static void follow_running_peer(struct consult *c)
{
    struct setting *share = &c->options.set[OPT_SHARE], *rs = &c->options.set[OPT_RS];
    const char *state = options_text(&c->options, OPT_STATE);
    if (share->source == SOURCE_LINE || share->source == SOURCE_ENVIRONMENT || state == NULL ||
        !state_running_find(state, &c->running))
        return;
    *share = (struct setting){.value = c->running.library, .source = SOURCE_LINE};
    if (rs->source == SOURCE_DEFAULT && c->running.rs[0] != '\0')
        *rs = (struct setting){.value = c->running.rs, .source = SOURCE_LINE};
}

static enum di_err open_cards(struct consult *c, unsigned parts)
{
    const struct options *o = &c->options;
    const struct search_place place = {.state = options_text(o, OPT_STATE),
                                       .library = options_text(o, OPT_SHARE),
                                       .is_cancelled = is_interrupted};
    if (access(place.library, F_OK) != 0)
        return o->set[OPT_SHARE].source == SOURCE_LINE && o->command != COMMAND_GET
                   ? DI_NOT_FOUND
                   : DI_OK; /* get will make it */
    enum di_err err =
        place.state == NULL ? DI_INVALID : cards_open(&place, parts, &c->search.cards);
    if (err != DI_OK)
        return err;
    c->has_texts = cards_has_texts(c->search.cards);
    for (enum cards_part part = CARDS_INDEX; part <= CARDS_ERRATA; part++) {
        const char *trouble = (parts & part) ? cards_trouble(c->search.cards, part) : NULL;
        if (trouble != NULL)
            events_say(c->events, "p2pdi: %s", trouble);
    }
    return DI_OK;
}

static enum cli_exit report(const struct consult *c, enum di_err err)
{
    const struct options *o = &c->options;
    const char *library = options_text(o, OPT_SHARE), *state = options_text(o, OPT_STATE);
    struct problem p;
    struct stat st;
    if (stat(library, &st) != 0 || !S_ISDIR(st.st_mode) || access(library, R_OK | X_OK) != 0) {
        problem_set(&p, "", di_err_text(err), "cannot read library %.150s", library);
        setup_hint_directory(o, OPT_SHARE, err, library, &p);
    } else if (state == NULL) {
        problem_set(&p, "", "neither XDG_STATE_HOME nor HOME is set", "no place to keep the index");
        problem_hint(&p, "p2pdi %s --state DIR", command_info(o->command)->name);
    } else {
        problem_set(&p, "", di_err_text(err), "cannot keep the index in %.150s", state);
        setup_hint_directory(o, OPT_STATE, err, state, &p);
    }
    events_problem(c->events, &p);
    return CLI_EXIT_OPEN;
}

enum cli_exit consult_run(const struct options *o, struct events *e, unsigned parts,
                          enum di_err (*ask)(struct consult *c, void *arg), void *arg)
{
    struct consult c = {.options = *o, .events = e};
    enum di_err err = DI_CORRUPT;
    follow_running_peer(&c);
    for (int files = 2; files >= 0 && err == DI_CORRUPT; files--) { /* each may be damaged */
        err = open_cards(&c, parts);
        if (err == DI_OK)
            err = ask(&c, arg);
        fulltext_close(c.search.fulltext);
        cards_close(c.search.cards);
        c.search = (struct search){.others = c.search.others};
    }
    signals_notify(NULL, NULL);
    others_free(c.search.others);
    peer_table_fini(&c.peers);
    return signals_exit_or(err == DI_OK || is_interrupted(NULL) ? CLI_EXIT_OK : report(&c, err));
}

bool consult_own_briefs(const struct options *o, const struct briefs_question *q, struct briefs *to)
{
    struct consult c = {.options = *o};
    follow_running_peer(&c);
    const struct search_place place = {.state = options_text(&c.options, OPT_STATE),
                                       .library = options_text(&c.options, OPT_SHARE),
                                       .is_cancelled = is_interrupted};
    if (place.state != NULL && cards_open(&place, CARDS_INDEX, &c.search.cards) == DI_OK)
        briefs_add_cards(to, c.search.cards, q);
    cards_close(c.search.cards);
    return cards_have_index(place.library);
}

/* ---- the index ------------------------------------------------------------------------------- */

enum di_err consult_open_index(struct consult *c)
{
    if (!c->has_texts || !options_flag(&c->options, OPT_SEARCH))
        return DI_OK;
    return fulltext_open(c->search.cards, &c->search.fulltext);
}

static void draw(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct consult *c = arg;
    int64_t now_us = clock_mono_us();
    if (total >= MANY_TEXTS && !c->is_told)
        events_say(c->events, "indexing %zu texts of %s for this and all later searches", total,
                   options_text(&c->options, OPT_SHARE));
    c->is_told |= total >= MANY_TEXTS;
    if (now_us < c->draw_us || !c->is_told || c->events->level == EVENTS_QUIET ||
        !progress_is_wanted())
        return;
    const struct progress_state state = {.finished = done,
                                         .total = total,
                                         .here = {bytes, (double)done},
                                         .elapsed_us = now_us - c->start_us};
    char line[PROGRESS_LINE_SIZE];
    size_t columns = 0, rows = 0;
    progress_terminal_size(&columns, &rows);
    progress_format(line, columns, &state);
    events_bar(c->events, slice_of(line));
    c->draw_us = now_us + REDRAW_US;
}

enum di_err consult_update_index(struct consult *c)
{
    if (c->search.fulltext == NULL)
        return DI_OK;
    c->start_us = clock_mono_us();
    enum di_err err =
        fulltext_update(c->search.fulltext, &(struct fulltext_work){.progress = draw, .arg = c});
    events_bar(c->events, SLICE(""));
    return err;
}

/* ---- other peers ----------------------------------------------------------------------------- */

static void cancel_others(void *arg)
{
    others_cancel(arg);
}

void consult_find_peers(struct consult *c)
{
    const struct options *o = &c->options;
    struct peer_table *peers = &c->peers;
    bool answers_alone = c->has_answer || c->search.fulltext != NULL;
    if (c->has_looked || options_flag(o, OPT_CLASSIC))
        return;
    c->has_looked = true;
    /* Looking through the network would delay every answer of a library that is used alone. */
    if (!c->has_texts || options_flag(o, OPT_DISCOVER))
        o = nearby_server(o, c->events, &c->nearby);
    if (active_peers(o, c->events, answers_alone ? SERVER_BRIEF_US : SERVER_US, peers,
                     &c->server) == CLI_EXIT_OK) {
        c->server.what[0] = '\0';
        if (others_new(options_flag(o, OPT_TRACE) ? events_trace : NULL, c->events,
                       &c->search.others) == DI_OK)
            signals_notify(cancel_others, c->search.others);
    } else if (c->has_texts && o->set[OPT_RS].source != SOURCE_DEFAULT && !is_interrupted(NULL)) {
        events_say(c->events, "p2pdi: no peer is asked: %s: %s", c->server.what, c->server.why);
    }
    for (size_t i = 0; c->search.others != NULL && i < peers->count; i++)
        (void)others_add(c->search.others, &peers->rows[i]);
}

enum di_err consult_series(struct consult *c, enum rfc_series series, uint32_t number,
                           struct number_set *out, enum cli_exit *code)
{
    const struct briefs_question q = {.series = series, .series_number = number};
    struct briefs parts = {0};
    if (c->search.cards != NULL)
        briefs_add_cards(&parts, c->search.cards, &q);
    enum di_err err = search_status(&c->search);
    if (err == DI_OK && parts.count == 0)
        consult_find_peers(c);
    if (err == DI_OK && parts.count == 0 && c->search.others != NULL)
        briefs_add_others(&parts, c->search.others, &q, OTHERS_LATE_US);
    for (size_t i = 0; i < parts.count && i < RFC_RELATIVES_MAX; i++)
        (void)number_set_add(out, parts.at[i].rfc);
    if (is_interrupted(NULL)) {
        err = DI_CANCELLED;
    } else if (err == DI_OK && parts.count == 0 && c->server.what[0] != '\0') {
        events_say(c->events, "p2pdi: no rfc-index.txt here lists %s %u", rfc_series_text(series),
                   number);
        events_problem(c->events, &c->server);
        *code = c->has_texts ? CLI_EXIT_NOBODY : CLI_EXIT_RS;
    } else if (err == DI_OK && parts.count == 0) {
        *code = events_fail(c->events, CLI_EXIT_NOBODY, "p2pdi search, with the same name",
                            "no rfc-index.txt lists it, here or at an active peer",
                            "nothing is known about %s %u", rfc_series_text(series), number);
    }
    briefs_fini(&parts);
    return err;
}

static void tell_gap(struct consult *c, size_t peers, const char *one, const char *several)
{
    if (peers > 0)
        events_say(c->events, "p2pdi: something may be missing: %zu %s", peers,
                   peers == 1 ? one : several);
}

void consult_tell_gaps(struct consult *c)
{
    if (c->search.others == NULL || is_interrupted(NULL))
        return;
    struct others_report r = others_report(c->search.others);
    tell_gap(c, r.silent, "peer did not answer in time", "peers did not answer in time");
    tell_gap(c, r.busy, "peer has too many questions", "peers have too many questions");
    tell_gap(c, r.indexing, "peer is still indexing", "peers are still indexing");
}

enum cli_exit consult_nobody(struct consult *c, const char *what)
{
    const char *library = options_text(&c->options, OPT_SHARE);
    const struct others *others = c->search.others;
    char why[sizeof c->server.why];
    if (!c->has_texts && c->server.what[0] != '\0') {
        events_say(c->events, "p2pdi: %s has no RFCs; --share names another library", library);
        events_problem(c->events, &c->server);
        return CLI_EXIT_RS;
    }
    (void)snprintf(why, sizeof why, "the library %.200s %s%s", library,
                   !c->has_texts                          ? "has no RFCs"
                   : c->options.command != COMMAND_SEARCH ? "does not tell of it"
                   : c->search.fulltext == NULL           ? "is not indexed (--search=no)"
                                                          : "was searched",
                   others == NULL                      ? ""
                   : others_report(others).unable == 0 ? ", and the active peers were asked"
                                                       : ", and some active peers cannot search");
    const char *hint = c->has_texts ? "" : "p2pdi get all";
    if (others != NULL && others_report(others).indexing > 0)
        hint = "the same command in a moment";
    return events_fail(c->events, CLI_EXIT_NOBODY, hint, why, "%s", what);
}

/* ---- the terminal ---------------------------------------------------------------------------- */

size_t consult_columns(void)
{
    struct winsize size;
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

void consult_bold(struct buf *out, struct slice text)
{
    const char *term = getenv("TERM"), *no_color = getenv("NO_COLOR");
    bool is_bold = consult_columns() > 0 && term != NULL && strcmp(term, "dumb") != 0 &&
                   (no_color == NULL || *no_color == '\0');
    buf_printf(out, "%s%.*s%s", is_bold ? "\033[1m" : "", (int)text.n, text.p,
               is_bold ? "\033[m" : "");
}
