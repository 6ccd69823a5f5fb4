/*
 * Opens documents, links, search hits and the help, and fetches missing RFCs. In the thread of
 * tui_run.
 */
#include "open.h"

#include "command.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/ui/reader/key_help.h"
#include "p2pdi/ui/widget/pager.h"
#include "p2pdi/ui/widget/terminal.h"
#include "view_keys.h"
#include "views.h"
#include "waiting.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The page about a download appears only after this time. Most documents have arrived by then. */
#define BRIEF_US (200 * CLOCK_US_PER_MS)

/* Reads an RFC with its notes. DI_NOT_FOUND: the library lacks it. Other errors: it is unreadable. */
static enum di_err read_document(struct app *a, uint32_t rfc, const struct reader_location *at,
                                 struct document **out)
{
    struct lookup_rfc doc = {.rfc = rfc};
    char *bytes = NULL;
    size_t len = 0;
    enum di_err err = a->cfg->open(a->cfg->ctx, rfc, &bytes, &len);

    if (err == DI_OK)
        err = document_new(rfc, bytes, len, out);
    free(bytes);
    if (err != DI_OK)
        return err;
    doc.shown = (*out)->text;
    if (a->cfg->look_up != NULL)
        a->cfg->look_up(a->cfg->library, LOOKUP_FINDINGS, &doc);
    /* The last sentence about gaps gives the date of an old index, which the reader shows anyway. */
    if (doc.gaps.count > (doc.gaps.old_index_date[0] != '\0' ? 1U : 0U))
        app_say(a, "%s", doc.gaps.sentences[0]);
    memcpy((*out)->stale_index_date, doc.gaps.old_index_date, RFC_INDEX_DATE_SIZE);
    (*out)->is_standing_unknown = doc.gaps.is_standing_unknown;
    (*out)->is_unchecked = doc.gaps.is_unchecked;
    err = document_annotate(*out, &doc.notes, at->all_errata);
    doc.notes = (struct rfc_notes){0}; /* the document has taken the notes */
    lookup_close(&doc);
    if (err != DI_OK) {
        document_free(*out);
        *out = NULL;
    }
    return err;
}

/* Takes the document, and shows it in place of the one that is open. */
static void show(struct app *a, struct document *d, const struct reader_location *at)
{
    const struct search_hit *hit = hits_chosen(&a->hits);

    if (!reader_replace(&a->reader, d, at) && !d->is_placeholder)
        app_say(a, "%s has no section %s", rfc_name(d->rfc).text, at->section);
    if (!at->is_hit || d->is_placeholder || hit == NULL || hit->rfc != d->rfc)
        return;
    reader_draw(&a->reader, terminal_begin()); /* drawing tells the reader its size */

    const struct hit_section *s = &hit->sections[a->hits.section];

    reader_show_hit(&a->reader, &a->hits.found.results.query, s->text + s->best.offset);
}

/* ---- a document that is not here ------------------------------------------------------------- */

static bool shows_download(const struct app *a)
{
    return a->reader.document != NULL && a->reader.document->is_placeholder;
}

bool open_is_waiting(const struct app *a)
{
    return shows_download(a) && !a->wanted.over;
}

/*
 * Looks for the title in the index, then in the references of the document that is open. Returns
 * whether another peer offers the document.
 */
static bool find_title_and_offer(struct app *a, uint32_t rfc)
{
    const struct snap_rfc *r = view_index_row(&a->moment, rfc);
    char *title = a->wanted.title;

    if (r != NULL)
        snprintf(title, RFC_TITLE_SIZE, "%s", shared_text_str(r->title));
    else if (a->reader.document != NULL && !shows_download(a) &&
             !rfc_text_reference_title(a->reader.document->text, rfc, title))
        title[0] = '\0';
    return r != NULL && r->holder_count > 0;
}

/* Is the RFC known to have no text at all? If so, shows the reason as a message. */
static bool tell_if_absent(struct app *a, uint32_t rfc)
{
    struct lookup_rfc doc = {.rfc = rfc};

    if (a->cfg->look_up != NULL && view_index_row(&a->moment, rfc) == NULL)
        a->cfg->look_up(a->cfg->library, LOOKUP_ABSENCE, &doc);

    const enum rfc_absence absence = doc.info.absence;

    if (absence != RFC_NOT_ABSENT)
        app_say(a, "RFC %u %s", rfc, rfc_absence_text(absence));
    lookup_close(&doc);
    return absence != RFC_NOT_ABSENT;
}

/* Starts the download, and returns the page about it. NULL: that is impossible; a message says why. */
static struct document *fetch_document(struct app *a, uint32_t rfc,
                                       const struct reader_location *at)
{
    struct tui_fetch f = {.rfc = rfc};
    struct document *page = NULL;

    if (tell_if_absent(a, rfc))
        return NULL;
    if (a->cfg->fetch == NULL) {
        app_say(a, "RFC %u is not in the library", rfc);
        return NULL;
    }
    a->wanted.title[0] = '\0';
    a->wanted.offered = find_title_and_offer(a, rfc);
    if (waiting_new(&f, a->wanted.title, 0, &a->moment.content->peers, terminal_width(), &page) !=
        DI_OK) {
        app_say(a, "out of memory");
        return NULL;
    }
    a->wanted.since_us = clock_mono_us();
    a->wanted.at = *at;
    a->wanted.over = false;
    a->wanted.left = 0;
    a->cfg->fetch(a->cfg->ctx, rfc);
    return page;
}

/* Returns the document, or a page about its download; NULL: the screen says what is wrong. */
static struct document *get_document(struct app *a, uint32_t rfc, const struct reader_location *at)
{
    struct document *d = NULL;
    enum di_err err = read_document(a, rfc, at, &d);

    /* DI_IN_USE: a process is writing the file, so the reader waits as for a download. */
    if (err == DI_NOT_FOUND || err == DI_IN_USE)
        return fetch_document(a, rfc, at);
    if (err != DI_OK)
        app_say(a, "cannot read RFC %u: %s", rfc, di_err_text(err));
    return d;
}

void open_rfc(struct app *a, uint32_t rfc, const char *section)
{
    /* An RFC that is opened from the search results opens at the chosen hit. */
    struct reader_location at = {.is_hit = app_context(a) == KEY_IN_HITS};

    snprintf(at.section, sizeof(at.section), "%s", section);

    struct document *d = get_document(a, rfc, &at);

    if (d == NULL)
        return;
    reader_push_history(&a->reader);
    show(a, d, &at);
}

bool open_link(struct app *a)
{
    const struct rfc_link *link = reader_link(&a->reader);

    if (link != NULL && link->rfc != 0) {
        open_rfc(a, link->rfc, link->section);
    } else if (link != NULL) {
        reader_push_history(&a->reader);
        reader_jump(&a->reader, link->target_line);
    }
    return link != NULL;
}

void open_errata(struct app *a)
{
    const struct document *old = a->reader.document;
    const struct rfc_text *shown = a->reader.text;
    struct reader_location at = {.all_errata = !a->reader.location.all_errata};
    size_t count = rfc_notes_count_unverified(&old->notes);
    struct document *d = NULL;

    if (count == 0) {
        app_say(a, "this RFC has no known unverified errata");
    } else if (read_document(a, old->rfc, &at, &d) != DI_OK) {
        app_say(a, "cannot reload RFC %u", old->rfc);
    } else {
        while (at.top + 1 < d->text->count && shown->count > 0 &&
               d->text->lines[at.top].source_line <
                   shown->lines[a->reader.location.top].source_line)
            at.top++;
        show(a, d, &at);
        app_say(a, "unverified errata: %zu %s", count,
                at.all_errata ? "shown; press E to go to the next erratum" : "hidden");
    }
}

bool open_last(struct app *a)
{
    struct reader_location place;

    if (!reader_back(&a->reader, &place))
        return false;
    if (!shows_download(a) && place.rfc == a->reader.document->rfc &&
        place.all_errata == a->reader.location.all_errata) {
        reader_go(&a->reader, &place);
        return true;
    }

    struct document *d = get_document(a, place.rfc, &place);

    if (d != NULL)
        show(a, d, &place);
    return true;
}

/* Announces the arrival of an RFC whose download page the user has left. Failures are in the log. */
static void tell_left(struct app *a)
{
    struct tui_fetch f;

    a->cfg->fetched(a->cfg->ctx, a->wanted.left, &f);
    if (!f.over)
        return;
    if (f.why[0] == '\0')
        app_say(a, "RFC %u has been downloaded", a->wanted.left);
    a->wanted.left = 0;
}

/* Makes the page about the download anew. Restarts a failed download as soon as a holder appears. */
static enum di_err renew_page(struct app *a, struct tui_fetch *f, enum di_err why,
                              struct document **out)
{
    bool was_offered = a->wanted.offered;

    a->wanted.offered = find_title_and_offer(a, f->rfc);
    a->wanted.over = f->over;
    if (f->over && a->wanted.offered && !was_offered)
        a->cfg->fetch(a->cfg->ctx, f->rfc);
    else if (f->over && f->why[0] == '\0')
        snprintf(f->why, sizeof(f->why), "Cannot read this RFC: %s.", di_err_text(why));
    return waiting_new(f, a->wanted.title, clock_mono_us() - a->wanted.since_us,
                       &a->moment.content->peers, terminal_width(), out);
}

bool open_update(struct app *a)
{
    struct tui_fetch f = {0};
    struct document *d = NULL;

    if (a->wanted.left != 0)
        tell_left(a);
    if (!shows_download(a))
        return true;

    uint32_t rfc = a->reader.document->rfc;
    struct reader_location at = a->wanted.at;

    /* Asks before reading. Otherwise a download that ends in between would look like a failure. */
    a->cfg->fetched(a->cfg->ctx, rfc, &f);

    enum di_err err = read_document(a, rfc, &at, &d);

    if (err != DI_OK) {
        if (!f.over && clock_mono_us() - a->wanted.since_us < BRIEF_US)
            return false;
        at = a->reader.location;
        err = renew_page(a, &f, err, &d);
    }
    if (err == DI_OK)
        show(a, d, &at);
    return true;
}

/* Goes back to the document before if that is wanted and there is one, else to the dashboard. */
static void leave_page(struct app *a, bool back)
{
    a->wanted.left = a->wanted.over ? 0 : a->reader.document->rfc;
    if (!back || !open_last(a))
        reader_close(&a->reader);
}

bool open_key(struct app *a, enum key_action action)
{
    if (a->help.document != NULL || !shows_download(a))
        return false;

    uint32_t rfc = a->reader.document->rfc;

    switch (action) {
    case KEY_DO_FOLLOW:
        if (a->wanted.over) {
            a->wanted.since_us = clock_mono_us();
            a->cfg->fetch(a->cfg->ctx, rfc);
        }
        a->wanted.over = false;
        return true;
    case KEY_DO_PAGER: /* there is no text yet, so P means what it does on the dashboard */
        return command_key(a, KEY_DO_PAUSE);
    case KEY_DO_CANCEL:
        (void)a->cfg->cancel(a->cfg->ctx, &(struct rfc_range){rfc, rfc}, 1);
        leave_page(a, true);
        return true;
    case KEY_DO_BACK:
    case KEY_DO_RETURN:
    case KEY_DO_CLOSE:
        leave_page(a, action != KEY_DO_CLOSE);
        return true;
    default:
        return false;
    }
}

/* ---- other texts ----------------------------------------------------------------------------- */

/* Returns the table that the help explains; NULL while a document or the hits cover the panes. */
static const struct table_type *table_for_help(struct app *a)
{
    const struct grid *t = dash_table(&a->dash);

    if (app_document(a) != NULL || a->hits.is_open)
        return NULL;
    return t != NULL ? t->type : &view_rates;
}

void open_help(struct app *a)
{
    const struct help_request request = {.context = app_context(a),
                                         .describe = view_keys_describe,
                                         .arg = a,
                                         .pane = dash_pane_name(&a->dash, a->dash.focus),
                                         .table = table_for_help(a),
                                         .cells = terminal_width()};
    struct document *d;

    if (help_new(&request, &d) == DI_OK)
        reader_show(&a->help, d);
    else
        app_say(a, "out of memory");
}

void open_pager(struct app *a)
{
    terminal_leave();

    enum di_err err =
        pager_run(a->reader.text, a->reader.location.top, a->cfg->stopping, a->cfg->ctx);

    terminal_return();
    if (err != DI_OK)
        app_say(a, "cannot run $PAGER");
}

void open_server(struct app *a)
{
    char why[DI_WHY_SIZE] = "this view is not connected to it; run p2pdi top HOST:PORT";
    bool was_shown = false;

    if (a->cfg->show_server != NULL) {
        terminal_leave();
        was_shown = a->cfg->show_server(a->cfg->ctx, why);
        terminal_return();
    }
    if (!was_shown)
        app_say(a, "cannot open the server's dashboard: %s", why);
}

/* ---- a search of the texts ------------------------------------------------------------------- */

static const struct hits no_hits = {.is_open = true, .is_typed = true, .found.is_over = true};

void open_find(struct app *a)
{
    a->hits_before = a->hits;
    a->hits = no_hits;
    prompt_open(&a->prompt, PROMPT_FIND, "full-text search: ");
}

void open_hits(struct app *a, enum prompt_outcome outcome)
{
    struct hits *h = &a->hits;
    struct search_query q;
    const bool fits = query_parse(slice_of(a->prompt.text), &q) == DI_OK;
    const bool has_words = outcome != PROMPT_DROPPED && fits && !query_is_empty(&q);

    if (outcome == PROMPT_DONE && !fits)
        app_say(a, "the query is longer than %d bytes", QUERY_BYTES_MAX);
    else if (outcome == PROMPT_DONE && !has_words && a->prompt.text[0] != '\0')
        app_say(a, "the query must contain letters or digits");
    /* Hits of the shorter query stay visible during typing, but go before the user can choose one. */
    if (!has_words || (outcome == PROMPT_DONE && !h->found.is_over)) {
        hits_close(h);
        *h = no_hits;
        h->found.is_over = !has_words;
    }
    if (has_words) {
        h->query = q;
        if (outcome == PROMPT_CHANGED || a->cfg->kind == TUI_PEER)
            h->found.is_over = false;
        h->is_typed = outcome == PROMPT_CHANGED;
    } else if (outcome != PROMPT_CHANGED) {
        *h = a->hits_before;
        a->hits_before.found.results.hits = NULL;
    }
    if (!h->is_typed)
        hits_close(&a->hits_before);
    if (h->is_open && !h->found.is_over)
        a->cfg->find(a->cfg->library, &h->query, !h->is_typed);
}

void open_hit(struct app *a)
{
    const struct search_hit *hit = hits_chosen(&a->hits);

    if (hit == NULL)
        return;

    const struct hit_section *s = &hit->sections[a->hits.section];

    open_rfc(a, hit->rfc, s->number[0] != '\0' ? s->number : s->title);
}

/* ---- rows ------------------------------------------------------------------------------------ */

/* Shows in the index what is known of that peer's documents, and asks it for the rest. */
static void open_peer(struct app *a, uint32_t peer)
{
    char line[48];

    snprintf(line, sizeof(line), "rfcquery %u", peer);
    if (!a->moment.content->peer.is_remote_view)
        command_send(a, line, "requesting the peer's index");
    a->cfg->choose(a->cfg->ctx, peer);
    a->dash.focus = PANE_INDEX;
    grid_set_filter(dash_table(&a->dash), "");
    grid_set_argument(dash_table(&a->dash), peer);
}

static void open_log_line(struct app *a, const struct snap_line *line)
{
    char when[FORMAT_SIZE], whole[sizeof(a->message)];

    format_clock(when, line->at_s, true);
    snprintf(whole, sizeof(whole), "%s %s", when, shared_text_str(line->text));
    app_show_line(a, line->level, whole);
}

void open_row(struct app *a)
{
    struct grid *t = dash_table(&a->dash);
    const void *row = t == NULL ? NULL : grid_selected(t);

    if (row == NULL) {
        app_say(a, "nothing to open: this pane has no rows");
    } else if (a->dash.focus == PANE_LOG) {
        open_log_line(a, row);
    } else if (a->cfg->kind == TUI_RS && a->dash.focus == PANE_PEERS) {
        /* Shows the last requests of that peer. */
        grid_set_argument(&a->dash.table[PANE_REQUESTS], ((const struct snap_record *)row)->peer);
        a->dash.focus = PANE_REQUESTS;
    } else if (a->cfg->kind == TUI_RS) {
        return;
    } else if (a->dash.focus == PANE_PEERS) {
        open_peer(a, ((const struct snap_peer *)row)->peer);
    } else if (a->dash.focus == PANE_INDEX) {
        open_rfc(a, ((const struct snap_rfc *)row)->rfc, "");
    } else {
        open_rfc(a, ((const struct snap_transfer *)row)->rfc, "");
    }
}
