/* Opens documents, links, search hits and the help, and fetches missing RFCs. UI thread only. */
#include "navigate.h"

#include "command.h"
#include "download_page.h"
#include "message_page.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/ui/reader/key_help.h"
#include "p2pdi/ui/widget/pager.h"
#include "p2pdi/ui/widget/terminal.h"
#include "view_keys.h"
#include "views.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The download page appears only after this delay. Most documents have arrived by then. */
#define DOWNLOAD_PAGE_DELAY_US (200 * CLOCK_US_PER_MS)

/*
 * Reads an RFC with its notes. Returns DI_NOT_FOUND if it is not in the library, or another error
 * if it is unreadable.
 */
static enum di_err read_document(struct app *a, uint32_t rfc, const struct reader_location *at,
                                 struct document **out)
{
    struct lookup_rfc doc = {.rfc = rfc};
    char *bytes = NULL;
    size_t len = 0;
    enum di_err err = a->cfg->read_document(a->cfg->ctx, rfc, &bytes, &len);

    if (err == DI_OK)
        err = document_new(rfc, bytes, len, out);
    free(bytes);
    if (err != DI_OK)
        return err;
    doc.shown_text = (*out)->text;
    if (a->cfg->look_up_notes != NULL)
        a->cfg->look_up_notes(a->cfg->lookup_ctx, LOOKUP_FINDINGS, &doc);
    /* Skip the stale-index warning, which is always last: the reader shows that date itself. */
    if (doc.gaps.warning_count > (doc.gaps.old_index_date[0] != '\0' ? 1U : 0U))
        app_show_message(a, "%s", doc.gaps.warnings[0]);
    memcpy((*out)->stale_index_date, doc.gaps.old_index_date, RFC_INDEX_DATE_SIZE);
    (*out)->is_obsolescence_unknown = doc.gaps.is_standing_unknown;
    (*out)->has_unverified_notes = doc.gaps.is_unchecked;
    err = document_annotate(*out, &doc.notes, at->shows_all_errata);
    doc.notes = (struct rfc_notes){0}; /* the document owns the notes */
    lookup_close(&doc);
    if (err != DI_OK) {
        document_free(*out);
        *out = NULL;
    }
    return err;
}

/* Replaces the open document with `d`, taking ownership. */
static void show_document(struct app *a, struct document *d, const struct reader_location *at)
{
    const struct search_hit *hit = hits_selected(&a->hits);

    if (!reader_replace_document(&a->reader, d, at) && !d->is_placeholder)
        app_show_message(a, "%s has no section %s", rfc_name(d->rfc).text, at->section);
    if (!at->should_open_at_hit || d->is_placeholder || hit == NULL || hit->rfc != d->rfc)
        return;
    reader_draw(&a->reader, terminal_begin_frame()); /* drawing sets the reader's size */

    const struct hit_section *s = &hit->sections[a->hits.selected_section];

    reader_show_hit(&a->reader, &a->hits.status.results.query,
                    s->snippet + s->best_sentence.offset);
}

/* ---- documents that are not in the library --------------------------------------------------- */

static bool is_download_page(const struct app *a)
{
    return a->reader.document != NULL && a->reader.document->is_placeholder;
}

bool navigate_is_awaiting_download(const struct app *a)
{
    return is_download_page(a) && !a->pending_document.has_failed;
}

/*
 * Sets the pending document's title from the index, or else from the open document's references.
 * Returns true if another peer offers the RFC.
 */
static bool find_title_and_offer(struct app *a, uint32_t rfc)
{
    const struct snap_rfc *r = view_find_index_row(&a->draw_ctx, rfc);
    char *title = a->pending_document.title;

    if (r != NULL)
        snprintf(title, RFC_TITLE_SIZE, "%s", shared_text_str(r->title));
    else if (a->reader.document != NULL && !is_download_page(a) &&
             !rfc_text_reference_title(a->reader.document->text, rfc, title))
        title[0] = '\0';
    return r != NULL && r->holder_count > 0;
}

/* If the RFC is known to have no text version, shows the reason and returns true. */
static bool report_if_no_text_exists(struct app *a, uint32_t rfc)
{
    struct lookup_rfc doc = {.rfc = rfc};

    if (a->cfg->look_up_notes != NULL && view_find_index_row(&a->draw_ctx, rfc) == NULL)
        a->cfg->look_up_notes(a->cfg->lookup_ctx, LOOKUP_ABSENCE, &doc);

    const enum rfc_absence absence = doc.info.absence;

    if (absence != RFC_NOT_ABSENT)
        app_show_message(a, "RFC %u %s", rfc, rfc_absence_text(absence));
    lookup_close(&doc);
    return absence != RFC_NOT_ABSENT;
}

static void report_not_found(struct app *a, uint32_t rfc)
{
    struct buf names;

    buf_init(&names, sizeof(a->message));
    if (a->cfg->name_silent_peers != NULL)
        a->cfg->name_silent_peers(a->cfg->lookup_ctx, &names);
    if (names.len > 0)
        app_show_message(a, "RFC %u is not in the library; no response from %.*s (try again)", rfc,
                         (int)names.len, buf_bytes(&names));
    else
        app_show_message(a, "RFC %u is not in the library", rfc);
    buf_fini(&names);
}

/*
 * Starts the download, and returns its progress page. On failure, shows a message and returns NULL.
 */
static struct document *fetch_document(struct app *a, uint32_t rfc,
                                       const struct reader_location *at)
{
    struct tui_fetch_status f = {.rfc = rfc};
    struct document *page = NULL;

    if (report_if_no_text_exists(a, rfc))
        return NULL;
    if (a->cfg->start_fetch == NULL) {
        report_not_found(a, rfc);
        return NULL;
    }
    a->pending_document.title[0] = '\0';
    a->pending_document.is_offered = find_title_and_offer(a, rfc);
    if (download_page_new(&f, a->pending_document.title, 0, &a->draw_ctx.content->peers,
                          terminal_width(), &page) != DI_OK) {
        app_show_message(a, "out of memory");
        return NULL;
    }
    a->pending_document.started_at_us = clock_mono_us();
    a->pending_document.location = *at;
    a->pending_document.has_failed = false;
    a->pending_document.background_rfc = 0;
    a->cfg->start_fetch(a->cfg->ctx, rfc);
    return page;
}

/* Returns the document, or its download page. On failure, shows a message and returns NULL. */
static struct document *get_document(struct app *a, uint32_t rfc, const struct reader_location *at)
{
    struct document *d = NULL;
    enum di_err err = read_document(a, rfc, at, &d);

    /* On DI_IN_USE, another process is writing the file, so wait for it like a download. */
    if (err == DI_NOT_FOUND || err == DI_IN_USE)
        return fetch_document(a, rfc, at);
    if (err != DI_OK)
        app_show_message(a, "cannot read RFC %u: %s", rfc, di_err_text(err));
    return d;
}

void navigate_to_rfc(struct app *a, uint32_t rfc, const char *section)
{
    /* An RFC that is opened from the search results opens at the selected hit. */
    struct reader_location at = {.should_open_at_hit = app_key_context(a) == KEY_IN_HITS};

    snprintf(at.section, sizeof(at.section), "%s", section);

    struct document *d = get_document(a, rfc, &at);

    if (d == NULL)
        return;
    reader_push_history(&a->reader);
    show_document(a, d, &at);
}

bool navigate_follow_link(struct app *a)
{
    const struct rfc_link *link = reader_selected_link(&a->reader);

    if (link != NULL && link->rfc != 0) {
        navigate_to_rfc(a, link->rfc, link->section);
    } else if (link != NULL) {
        reader_push_history(&a->reader);
        reader_jump_to_line(&a->reader, link->target_line);
    }
    return link != NULL;
}

void navigate_toggle_errata(struct app *a)
{
    const struct document *old = a->reader.document;
    const struct rfc_text *shown = a->reader.text;
    struct reader_location at = {.shows_all_errata = !a->reader.location.shows_all_errata};
    size_t count = rfc_notes_count_unverified(&old->notes);
    struct document *d = NULL;

    if (count == 0) {
        app_show_message(a, "this RFC has no known unverified errata");
    } else if (read_document(a, old->rfc, &at, &d) != DI_OK) {
        app_show_message(a, "cannot reload RFC %u", old->rfc);
    } else {
        while (at.top_line + 1 < d->text->count && shown->count > 0 &&
               d->text->lines[at.top_line].source_line <
                   shown->lines[a->reader.location.top_line].source_line)
            at.top_line++;
        show_document(a, d, &at);
        app_show_message(a, "unverified errata: %zu %s", count,
                         at.shows_all_errata ? "shown; press E to go to the next erratum"
                                             : "hidden");
    }
}

bool navigate_back(struct app *a)
{
    struct reader_location place;

    if (!reader_pop_history(&a->reader, &place))
        return false;
    if (!is_download_page(a) && place.rfc == a->reader.document->rfc &&
        place.shows_all_errata == a->reader.location.shows_all_errata) {
        reader_go_to_location(&a->reader, &place);
        return true;
    }

    struct document *d = get_document(a, place.rfc, &place);

    if (d != NULL)
        show_document(a, d, &place);
    return true;
}

/* Announces the arrival of an RFC whose download page the user has left. Failures are in the log. */
static void report_background_download(struct app *a)
{
    struct tui_fetch_status f;

    a->cfg->fetch_status(a->cfg->ctx, a->pending_document.background_rfc, &f);
    if (!f.is_done)
        return;
    if (f.why[0] == '\0')
        app_show_message(a, "RFC %u has been downloaded", a->pending_document.background_rfc);
    a->pending_document.background_rfc = 0;
}

/* Regenerates the download page. Restarts a failed download as soon as a holder appears. */
static enum di_err refresh_download_page(struct app *a, struct tui_fetch_status *f, enum di_err why,
                                         struct document **out)
{
    bool was_offered = a->pending_document.is_offered;

    a->pending_document.is_offered = find_title_and_offer(a, f->rfc);
    a->pending_document.has_failed = f->is_done;
    if (f->is_done && a->pending_document.is_offered && !was_offered)
        a->cfg->start_fetch(a->cfg->ctx, f->rfc);
    else if (f->is_done && f->why[0] == '\0')
        snprintf(f->why, sizeof(f->why), "Cannot read this RFC: %s.", di_err_text(why));
    return download_page_new(f, a->pending_document.title,
                             clock_mono_us() - a->pending_document.started_at_us,
                             &a->draw_ctx.content->peers, terminal_width(), out);
}

bool navigate_poll_download(struct app *a)
{
    struct tui_fetch_status f = {0};
    struct document *d = NULL;

    if (a->pending_document.background_rfc != 0)
        report_background_download(a);
    if (!is_download_page(a))
        return true;

    uint32_t rfc = a->reader.document->rfc;
    struct reader_location at = a->pending_document.location;

    /*
     * Get the status before reading. Otherwise a download that ends in between would look like a
     * failure.
     */
    a->cfg->fetch_status(a->cfg->ctx, rfc, &f);

    enum di_err err = read_document(a, rfc, &at, &d);

    if (err != DI_OK) {
        if (!f.is_done &&
            clock_mono_us() - a->pending_document.started_at_us < DOWNLOAD_PAGE_DELAY_US)
            return false;
        at = a->reader.location;
        err = refresh_download_page(a, &f, err, &d);
    }
    if (err == DI_OK)
        show_document(a, d, &at);
    return true;
}

/* Returns to the previous document if `back` is set and there is one, or else to the dashboard. */
static void leave_download_page(struct app *a, bool back)
{
    a->pending_document.background_rfc =
        a->pending_document.has_failed ? 0 : a->reader.document->rfc;
    if (!back || !navigate_back(a))
        reader_close(&a->reader);
}

bool navigate_handle_download_key(struct app *a, enum key_action action)
{
    if (a->help.document != NULL || !is_download_page(a))
        return false;

    uint32_t rfc = a->reader.document->rfc;

    switch (action) {
    case KEY_DO_FOLLOW:
        if (a->pending_document.has_failed) {
            a->pending_document.started_at_us = clock_mono_us();
            a->cfg->start_fetch(a->cfg->ctx, rfc);
        }
        a->pending_document.has_failed = false;
        return true;
    case KEY_DO_PAGER: /* nothing to page yet, so P pauses, as on the dashboard */
        return command_handle_key(a, KEY_DO_PAUSE);
    case KEY_DO_CANCEL:
        (void)a->cfg->cancel_downloads(a->cfg->ctx, &(struct rfc_range){rfc, rfc}, 1);
        leave_download_page(a, true);
        return true;
    case KEY_DO_BACK:
    case KEY_DO_RETURN:
    case KEY_DO_CLOSE:
        leave_download_page(a, action != KEY_DO_CLOSE);
        return true;
    default:
        return false;
    }
}

/* ---- help, pager and server view ------------------------------------------------------------- */

/*
 * Returns the table that the help describes, or NULL while a document or search results are open.
 */
static const struct table_type *table_for_help(struct app *a)
{
    const struct grid *t = dash_focused_table(&a->dash);

    if (app_top_reader(a) != NULL || a->hits.is_open)
        return NULL;
    return t != NULL ? t->type : &view_rates;
}

void navigate_to_help(struct app *a)
{
    const struct help_request request = {.context = app_key_context(a),
                                         .describe_key = view_keys_describe,
                                         .arg = a,
                                         .pane_name = dash_pane_name(&a->dash, a->dash.focus),
                                         .table = table_for_help(a),
                                         .has_load_line = (app_key_context(a) & KEY_IN_DASH) != 0 &&
                                                          a->dash.layout.load_line.h > 0,
                                         .width_cells = terminal_width()};
    struct document *d;

    a->is_help_for_keys = true;
    if (help_new(&request, &d) == DI_OK)
        reader_show(&a->help, d);
    else
        app_show_message(a, "out of memory");
}

void navigate_rewrap_help(struct app *a)
{
    const size_t top_line = a->help.location.top_line;
    char search_text[PROMPT_PATTERN_SIZE];

    if (a->help.document == NULL || !a->is_help_for_keys || a->prompt.kind != PROMPT_CLOSED)
        return;
    memcpy(search_text, a->help.search_text, sizeof(search_text));
    reader_close(&a->help);
    navigate_to_help(a);
    if (a->help.document == NULL)
        return;
    memcpy(a->help.search_text, search_text, sizeof(search_text));
    a->help.location.top_line = DI_MIN(top_line, a->help.text->count - 1);
}

void navigate_to_pager(struct app *a)
{
    terminal_release();

    enum di_err err =
        pager_run(a->reader.text, a->reader.location.top_line, a->cfg->should_stop, a->cfg->ctx);

    terminal_reacquire();
    if (err != DI_OK)
        app_show_message(a, "cannot run $PAGER");
}

void navigate_to_server_dashboard(struct app *a)
{
    char why[DI_WHY_SIZE] = "this view is not connected to it; run p2pdi top HOST:PORT";
    bool was_shown = false;

    if (a->cfg->show_server != NULL) {
        terminal_release();
        was_shown = a->cfg->show_server(a->cfg->ctx, why);
        terminal_reacquire();
    }
    if (!was_shown)
        app_show_message(a, "cannot open the server's dashboard: %s", why);
}

/* ---- full-text search ------------------------------------------------------------------------ */

static const struct search_page empty_search_page = {
    .is_open = true, .is_typing = true, .status.is_done = true};

void navigate_to_text_search(struct app *a)
{
    a->previous_hits = a->hits;
    a->hits = empty_search_page;
    prompt_open(&a->prompt, PROMPT_FIND, "full-text search: ");
}

void navigate_update_search(struct app *a, enum prompt_outcome outcome)
{
    struct search_page *h = &a->hits;
    struct search_query q;
    const bool fits = query_parse(slice_of(a->prompt.text), &q) == DI_OK;
    const bool has_words = outcome != PROMPT_CANCELLED && fits && !query_is_empty(&q);

    if (outcome == PROMPT_DONE && !fits)
        app_show_message(a, "the query is longer than %d bytes", QUERY_BYTES_MAX);
    else if (outcome == PROMPT_DONE && !has_words && a->prompt.text[0] != '\0')
        app_show_message(a, "the query must contain letters or digits");
    /*
     * Keep the previous query's hits visible during typing, but clear them before one can be
     * selected.
     */
    if (!has_words || (outcome == PROMPT_DONE && !h->status.is_done)) {
        hits_close(h);
        *h = empty_search_page;
        h->status.is_done = !has_words;
    }
    if (has_words) {
        h->query = q;
        if (outcome == PROMPT_CHANGED || a->cfg->kind == TUI_PEER)
            h->status.is_done = false;
        h->is_typing = outcome == PROMPT_CHANGED;
    } else if (outcome != PROMPT_CHANGED) {
        *h = a->previous_hits;
        a->previous_hits.status.results.hits = NULL;
    }
    if (!h->is_typing)
        hits_close(&a->previous_hits);
    if (h->is_open && !h->status.is_done)
        a->cfg->start_search(a->cfg->lookup_ctx, &h->query, !h->is_typing);
}

void navigate_to_selected_hit(struct app *a)
{
    const struct search_hit *hit = hits_selected(&a->hits);

    if (hit == NULL)
        return;

    const struct hit_section *s = &hit->sections[a->hits.selected_section];

    navigate_to_rfc(a, hit->rfc, s->number[0] != '\0' ? s->number : s->title);
}

/* ---- rows ------------------------------------------------------------------------------------ */

/* Filters the index to this peer's known documents, and asks the peer for the rest. */
static void open_peer_index(struct app *a, uint32_t peer)
{
    char line[48];

    snprintf(line, sizeof(line), "rfcquery %u", peer);
    if (!a->draw_ctx.content->peer.is_remote_view)
        command_send(a, line, "requesting the peer's index");
    a->cfg->select_peer(a->cfg->ctx, peer);
    a->dash.focus = PANE_INDEX;
    grid_set_filter(dash_focused_table(&a->dash), "");
    grid_set_peer_filter(dash_focused_table(&a->dash), peer);
}

static void open_messages(struct app *a, const char *summary, const struct snap_heads *heads)
{
    struct document *d = NULL;

    a->is_help_for_keys = false;
    if (message_page_new(summary, heads, terminal_width(), &d) == DI_OK)
        reader_show(&a->help, d);
    else
        app_show_message(a, "out of memory");
}

static void open_request(struct app *a, const struct snap_request *r)
{
    char when[FORMAT_SIZE], from[ADDR_TEXT_SIZE], peer[FORMAT_SIZE] = "", text[ROW_TEXT_SIZE];

    format_clock(when, r->time_s, true);
    addr_format(&r->addr, from);
    if (r->peer_id != 0)
        snprintf(peer, sizeof(peer), "peer %u at ", r->peer_id);
    snprintf(text, sizeof(text), "%s <- %s%s", when, peer, from);
    open_messages(a, text, &r->heads);
}

static void open_log_line(struct app *a, const struct snap_log_line *line)
{
    char when[FORMAT_SIZE], text[sizeof(a->message)];

    format_clock(when, line->time_s, true);
    snprintf(text, sizeof(text), "%s %s", when, shared_text_str(line->text));
    if (view_has_messages(line))
        open_messages(a, text, &line->heads);
    else
        app_show_sticky_message(a, line->level, text);
}

void navigate_to_selected_row(struct app *a)
{
    struct grid *t = dash_focused_table(&a->dash);
    const void *row = t == NULL ? NULL : grid_selected_row(t);

    if (row == NULL) {
        app_show_message(a, "nothing to open: this pane has no rows");
    } else if (a->dash.focus == PANE_LOG) {
        open_log_line(a, row);
    } else if (a->cfg->kind == TUI_RS && a->dash.focus == PANE_PEERS) {
        /* Show that peer's recent requests. */
        grid_set_peer_filter(&a->dash.table[PANE_REQUESTS],
                             ((const struct snap_record *)row)->peer_id);
        a->dash.focus = PANE_REQUESTS;
    } else if (a->cfg->kind == TUI_RS) {
        open_request(a, row);
    } else if (a->dash.focus == PANE_PEERS) {
        open_peer_index(a, ((const struct snap_peer *)row)->peer_id);
    } else if (a->dash.focus == PANE_INDEX) {
        navigate_to_rfc(a, ((const struct snap_rfc *)row)->rfc, "");
    } else {
        navigate_to_rfc(a, ((const struct snap_transfer *)row)->rfc, "");
    }
}
