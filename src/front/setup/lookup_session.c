/* Runs a command's lookups, and explains missing or incomplete results. Main thread. */
#include "p2pdi/front/setup/lookup_session.h"

#include "p2pdi/front/console/no_response.h"
#include "p2pdi/front/console/output.h"
#include "p2pdi/front/console/progress.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/setup.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/state/host_slots.h"
#include "p2pdi/front/setup/unusable_files.h"
#include "p2pdi/front/setup/update_hint.h"
#include "p2pdi/rfc/cite/rfc_set.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define REDRAW_INTERVAL_US (100 * CLOCK_US_PER_MS)
#define PROGRESS_MIN_TEXTS 300 /* indexing fewer RFCs takes less than about a second */
#define ABSENT_CHECKS_MAX 8    /* RFC numbers checked by lookup_session_report_absent */

static bool is_interrupted(void)
{
    return signals_exit_code() != 0;
}

static void on_waiting(void *arg, const char *sentence)
{
    struct lookup_session *q = arg;
    q->is_waiting = q->view != NULL;
    if (q->view != NULL)
        q->view->announce_wait(sentence);
    else if (q->is_cancelled == NULL)
        events_info(q->events, "%s; press Ctrl-C to stop", sentence);
}

static bool is_cancelled(void *arg)
{
    struct lookup_session *q = arg;
    if (!q->is_wait_cancelled && q->is_waiting)
        q->is_wait_cancelled = q->view->should_cancel_wait();
    return q->is_wait_cancelled || is_interrupted() ||
           (q->is_cancelled != NULL && q->is_cancelled(q->callback_arg));
}

static void on_progress(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct lookup_session *q = arg;
    const int64_t now_us = clock_mono_us();
    if (q->on_index_progress != NULL)
        q->on_index_progress(q->callback_arg, done, total);
    if (total < PROGRESS_MIN_TEXTS || q->is_cancelled != NULL)
        return;
    if (q->index_start_us == 0) {
        q->index_start_us = now_us;
        events_info(q->events, "indexing %zu RFCs in %s; later searches will reuse the index",
                    total,
                    q->context->second_library != NULL ? "your libraries" : q->context->library);
    }
    if (done == total)
        events_set_bar(q->events, SLICE(""));
    if (done == total || now_us < q->next_draw_us || q->events->level == EVENTS_QUIET ||
        !progress_is_supported())
        return;
    const struct progress_state state = {.finished_count = done,
                                         .total_count = total,
                                         .received = {bytes, (double)done},
                                         .elapsed_us = now_us - q->index_start_us};
    char line[PROGRESS_LINE_SIZE];
    size_t columns = 0, rows = 0;
    progress_terminal_size(&columns, &rows);
    progress_format(line, columns, &state);
    events_set_bar(q->events, slice_of(line));
    q->next_draw_us = now_us + REDRAW_INTERVAL_US;
}

/* ---- other peers ----------------------------------------------------------------------------- */

void lookup_session_find_peers(struct lookup_session *q, enum lookup_need need)
{
    const struct cmd_context *w = q->context;
    const struct options *o = w->options;
    if (q->has_fetched_peers || options_flag(o, OPT_CLASSIC))
        return;
    q->has_fetched_peers = true;
    /*
     * Skip server discovery if the library has RFCs, unless --discover is given: it would delay
     * every lookup on a standalone machine.
     */
    if (!q->has_local_texts || options_flag(o, OPT_DISCOVER))
        nearby_server_discover(q->context, q->events);
    const struct peers_request question = {
        .purpose = need == LOOKUP_PEERS_REQUIRED ? PEERS_FOR_LOOKUP : PEERS_FOR_EXTRAS,
        .is_cancelled = q->is_cancelled,
        .cancelled_arg = q->callback_arg,
        .lookup = q->lookup,
        .resolved_servers = &q->resolved_servers,
    };
    const enum peers_source source =
        active_peers_fetch(w, q->events, &question, &q->peers, &q->server_problem);
    q->has_server_peer_list = source == PEERS_FROM_SERVER || source == PEERS_REMEMBERED;
    q->has_failed_server = source == PEERS_UNKNOWN;
    q->is_standalone = source == PEERS_STANDALONE && w->servers_source != SERVERS_NONE;
    if (q->has_server_peer_list)
        q->server_problem.what[0] = '\0';
    else if (q->has_local_texts && w->servers_source >= SERVERS_CONFIGURED && !is_interrupted())
        events_info(q->events, "p2pdi: not querying peers: %s: %s", q->server_problem.what,
                    q->server_problem.why);
}

static bool walk_peers(void *arg, const struct lookup_peer_walk *walk)
{
    struct lookup_session *q = arg;
    q->has_local_texts |= walk->has_texts;
    lookup_session_find_peers(q, q->context->needs->needs_complete_data && !q->has_local_texts
                                     ? LOOKUP_PEERS_REQUIRED
                                     : walk->need);
    for (size_t i = 0; i < q->peers.count; i++)
        if (!walk->visit(walk->arg, &q->peers.rows[i]))
            break;
    return true;
}

/* ---- the session ----------------------------------------------------------------------------- */

static enum di_err create_lookup(struct lookup_session *q)
{
    const struct cmd_context *w = q->context;
    const struct options *o = w->options;
    const struct lookup_config cfg = {
        .library = w->library,
        .second_library = w->second_library,
        .state_dir = options_text(o, OPT_STATE),
        .arg = q,
        .may_index = options_flag(o, OPT_SEARCH),
        .skips_library_scan = w->needs->needs_only_rfc_index,
        .walk_peers = walk_peers,
        .walk_search_peers = w->may_send_search_terms ? walk_peers : NULL,
        .urgency = w->needs->needs_complete_data ? URGENCY_CORRECTNESS : URGENCY_RESULT,
        .trace = options_flag(o, OPT_TRACE) ? events_trace : NULL,
        .trace_arg = q->events,
        .may_fetch_text = true,
        .may_cache_signed_metadata = true,
        .is_cancelled = is_cancelled,
        .on_waiting = on_waiting,
        .progress = on_progress};
    if (!w->needs->needs_only_rfc_index && w->library_must_exist && access(cfg.library, F_OK) != 0)
        return di_err_from_errno(errno);
    return lookup_new(&cfg, &q->lookup);
}

void lookup_session_reset(struct lookup_session *q)
{
    struct lookup *old = q->lookup;
    if (create_lookup(q) == DI_OK) {
        lookup_free(old);
        peer_table_fini(&q->silent_peers);
    }
}

void lookup_session_end_wait(struct lookup_session *q)
{
    if (q->is_wait_cancelled)
        lookup_session_reset(q);
    q->is_waiting = q->is_wait_cancelled = false;
}

static const struct wire_peer_row *find_row(const struct peer_table *t, const struct addr *addr)
{
    for (size_t i = t->count; i > 0; i--) /* the last row of an address is the newest */
        if (addr_equal(&t->rows[i - 1].addr, addr))
            return &t->rows[i - 1];
    return NULL;
}

void lookup_session_name_silent_peers(const struct lookup_session *q, struct buf *names)
{
    char name[ADDR_TEXT_SIZE];
    for (size_t i = 0; lookup_next_unresponsive(q->lookup, &i, name); i++)
        if (find_row(&q->listed_peers, &q->peers.rows[i].addr) != NULL)
            buf_printf(names, "%s%s", names->len > 0 ? ", " : "", name);
    for (size_t i = 0; i < q->silent_peers.count; i++) {
        addr_format(&q->silent_peers.rows[i].addr, name);
        if (find_row(&q->listed_peers, &q->silent_peers.rows[i].addr) != NULL)
            buf_printf(names, "%s%s", names->len > 0 ? ", " : "", name);
    }
}

static bool has_registration(const struct peer_table *t, const struct wire_peer_row *row)
{
    const struct wire_peer_row *known = find_row(t, &row->addr);
    return known != NULL && known->cookie_tag == row->cookie_tag &&
           known->tunnel.tag == row->tunnel.tag &&
           known->registration_count == row->registration_count;
}

/*
 * Adds the session's other peers to `fresh`, since their server may merely be down. Sets those
 * aside that have not responded, or the next lookup would wait for them again.
 */
static void keep_other_peers(struct lookup_session *q, const struct lookup *old,
                             struct peer_table *fresh)
{
    char name[ADDR_TEXT_SIZE];
    for (size_t i = 0; i < q->peers.count; i++) {
        const struct wire_peer_row *row = &q->peers.rows[i];
        size_t next_silent = i;
        if (find_row(fresh, &row->addr) != NULL)
            continue;
        const bool is_silent =
            lookup_next_unresponsive(old, &next_silent, name) && next_silent == i;
        (void)peer_table_add(is_silent ? &q->silent_peers : fresh, row);
    }
}

bool lookup_session_renew_peers(struct lookup_session *q)
{
    const struct peers_request request = {.purpose = PEERS_FOR_RENEWAL,
                                          .is_cancelled = is_cancelled,
                                          .cancelled_arg = q,
                                          .resolved_servers = &q->resolved_servers};
    struct peer_table *listed = &q->listed_peers, fresh = {0};
    struct lookup *old = q->lookup;
    if (is_cancelled(q) || options_flag(q->context->options, OPT_CLASSIC))
        return false;
    peer_table_fini(listed);
    (void)active_peers_fetch(q->context, q->events, &request, listed, &(struct problem){0});
    for (size_t i = 0; i < listed->count; i++)
        if (!has_registration(&q->peers, &listed->rows[i]) &&
            !has_registration(&q->silent_peers, &listed->rows[i]))
            (void)peer_table_add(&fresh, &listed->rows[i]);
    if (fresh.count == 0 || create_lookup(q) != DI_OK) {
        peer_table_fini(&fresh);
        return false;
    }
    keep_other_peers(q, old, &fresh);
    lookup_free(old);
    peer_table_fini(&q->peers);
    q->peers = fresh;
    return true;
}

static enum cli_exit report_lookup_error(const struct lookup_session *q, enum di_err err)
{
    const struct cmd_context *w = q->context;
    const struct options *o = w->options;
    const char *library = w->library, *state = options_text(o, OPT_STATE);
    struct problem p;
    struct stat st;
    if (stat(library, &st) != 0 || !S_ISDIR(st.st_mode) || access(library, R_OK | X_OK) != 0) {
        setup_describe_library_error(w, "read", err, &p);
    } else if (state == NULL) {
        problem_set(&p, "", "neither XDG_STATE_HOME nor HOME is set",
                    "no directory is available for the search index");
        problem_set_hint(&p, "p2pdi %s --state DIR", command_info(o->command)->name);
    } else {
        problem_set(&p, "", state_db_error_text(err), "cannot store the search index in %.150s",
                    state);
        setup_hint_directory(o, OPT_STATE, err, state, &p);
    }
    events_report_problem(q->events, &p);
    return CLI_EXIT_OPEN;
}

enum cli_exit lookup_session_run(struct cmd_context *w, struct events *e,
                                 enum di_err (*run)(struct lookup_session *q, void *arg), void *arg)
{
    struct lookup_session q = {.context = w, .events = e};
    buf_init(&q.pending_warnings, EVENTS_RESULT_MAX);
    enum di_err err = create_lookup(&q);
    if (err == DI_OK)
        err = run(&q, arg);
    if (q.index_start_us != 0)
        events_set_bar(e, SLICE(""));
    char name[ADDR_TEXT_SIZE];
    for (size_t i = 0; err == DI_OK && lookup_next_unresponsive(q.lookup, &i, name); i++)
        no_response_print_event(e, "peer", name);
    lookup_free(q.lookup);
    peer_table_fini(&q.peers);
    peer_table_fini(&q.silent_peers);
    peer_table_fini(&q.listed_peers);
    buf_fini(&q.pending_warnings);
    if (err != DI_OK && !is_interrupted())
        return signals_exit_or(report_lookup_error(&q, err));
    return signals_exit_or(CLI_EXIT_OK);
}

/* ---- reporting missing results --------------------------------------------------------------- */

enum di_err lookup_session_expand_series(struct lookup_session *q, enum rfc_series series,
                                         uint32_t number, struct number_set *out,
                                         enum cli_exit *code)
{
    struct briefs parts = {0};
    struct lookup_gaps gaps;
    const enum di_err err =
        lookup_briefs(q->lookup, &(struct briefs_query){.series = series, .series_number = number},
                      &parts, &gaps);
    lookup_session_add_gaps(q, &gaps);
    for (size_t i = 0; i < parts.count && i < RFC_RELATIVES_MAX; i++)
        (void)number_set_add(out, parts.items[i].rfc);
    if (is_interrupted() || err != DI_OK) {
        briefs_fini(&parts);
        return err != DI_OK ? err : DI_CANCELLED;
    }
    if (parts.count > RFC_RELATIVES_MAX) {
        events_info(q->events, "p2pdi: %s %u consists of %zu RFCs; using only the first %d",
                    rfc_series_text(series), number, parts.count, RFC_RELATIVES_MAX);
    } else if (parts.count == 0 && q->server_problem.what[0] != '\0') {
        events_info(q->events, "p2pdi: cannot find %s %u in any local copy of rfc-index.txt",
                    rfc_series_text(series), number);
        events_report_problem(q->events, &q->server_problem);
        *code = q->has_local_texts ? CLI_EXIT_NOBODY : CLI_EXIT_RS;
    } else if (parts.count == 0) {
        *code =
            events_fail(q->events, CLI_EXIT_NOBODY, "search for the same name with `p2pdi search`",
                        "it is not listed in the local rfc-index.txt or in any active peer's copy",
                        "no information found for %s %u", rfc_series_text(series), number);
    }
    briefs_fini(&parts);
    return DI_OK;
}

static const char *next_pending_warning(const struct lookup_session *q, const char *gap)
{
    const char *next = gap == NULL ? buf_bytes(&q->pending_warnings) : gap + strlen(gap) + 1;
    return q->pending_warnings.len > 0 &&
                   next < buf_bytes(&q->pending_warnings) + q->pending_warnings.len
               ? next
               : NULL;
}

void lookup_session_add_gaps(struct lookup_session *q, const struct lookup_gaps *gaps)
{
    q->has_local_texts |= gaps->has_texts;
    q->is_status_unknown |= gaps->is_standing_unknown;
    if (gaps->old_index_date[0] != '\0')
        memcpy(q->old_index_date, gaps->old_index_date, sizeof q->old_index_date);
    for (size_t i = 0; i < gaps->warning_count; i++) {
        if (gaps->old_index_date[0] != '\0' && i == gaps->old_index_warning_at)
            continue; /* lookup_session_report_gaps prints a shorter version */
        const char *same = next_pending_warning(q, NULL);
        while (same != NULL && strcmp(same, gaps->warnings[i]) != 0)
            same = next_pending_warning(q, same);
        if (same == NULL)
            buf_append(&q->pending_warnings, gaps->warnings[i], strlen(gaps->warnings[i]) + 1);
    }
}

void lookup_session_close_rfc(struct lookup_session *q, struct lookup_rfc *doc)
{
    lookup_session_add_gaps(q, &doc->gaps);
    lookup_close(doc);
}

/* Prints a caveat. -q suppresses it, except for `check` and MCP clients. */
static void print_caveat(struct lookup_session *q, const char *caveat)
{
    if (q->is_cancelled != NULL ||
        (q->context->needs->needs_complete_data && q->events->level == EVENTS_QUIET))
        events_notice(q->events, caveat);
    else
        events_info(q->events, "(%s)", caveat);
}

void lookup_session_report_gaps(struct lookup_session *q)
{
    for (const char *gap = NULL; !is_interrupted() && (gap = next_pending_warning(q, gap)) != NULL;)
        events_notice(q->events, gap);
    buf_clear(&q->pending_warnings);
    if (is_interrupted())
        return;
    char as_of[64];
    (void)snprintf(as_of, sizeof as_of, "status as of %s, the date of rfc-index.txt",
                   q->old_index_date);
    if (q->old_index_date[0] != '\0')
        print_caveat(q, as_of);
    if (q->is_status_unknown &&
        !q->context->needs->needs_complete_data) /* `check` prints its own warning */
        print_caveat(q, RFC_UNKNOWN_SENTENCE);
    q->is_status_unknown = false;
    q->old_index_date[0] = '\0';
}

void lookup_session_report_updated_rfcs(struct events *e, struct number_set *rfcs)
{
    struct buf names;
    buf_init(&names, EVENTS_RESULT_MAX);
    const bool is_one = rfcs->count == 1, is_many = rfcs->count > SEARCH_LIMIT_DEFAULT;
    if (is_many) {
        buf_printf(&names, "%zu of these RFCs", rfcs->count);
    } else {
        buf_append_str(&names, is_one ? "RFC " : "RFCs ");
        number_set_format(rfcs, &names);
    }
    if (rfcs->count > 0 && !e->json && output_columns() == 0)
        events_info(e, "(%.*s %s been updated by later RFCs%s)", (int)names.len, buf_bytes(&names),
                    is_one ? "has" : "have", is_many ? "; use --json for details" : "");
    buf_fini(&names);
    number_set_fini(rfcs);
}

/* Does the library have no RFCs, and did the server query fail as well? */
static bool has_no_texts_or_server(const struct lookup_session *q, const struct lookup_gaps *gaps)
{
    return q->server_problem.what[0] != '\0' && !gaps->has_texts;
}

static const char *describe_library_miss(const struct lookup_session *q,
                                         const struct lookup_gaps *gaps)
{
    if (!gaps->has_texts)
        return "contains no RFCs";
    if (!q->context->needs->sends_search_terms)
        return "has no matching entry";
    return options_flag(q->context->options, OPT_SEARCH) ? "has no matches"
                                                         : "is not indexed (--search=no)";
}

enum cli_exit lookup_session_fail_not_found(struct lookup_session *q,
                                            const struct lookup_gaps *gaps, const char *what)
{
    const char *library = q->context->library, *second = q->context->second_library;
    const char *peers = "", *hint = "";
    char why[sizeof q->server_problem.why];
    if (!gaps->has_texts)
        unusable_files_report(q->events, library);
    if (has_no_texts_or_server(q, gaps)) {
        events_info(q->events, "p2pdi: %s contains no RFCs; use --share to choose another library",
                    library);
        events_report_problem(q->events, &q->server_problem);
        return CLI_EXIT_RS;
    }
    if (q->has_server_peer_list)
        peers = gaps->has_incapable_peers ? ", and some active peers do not support searching"
                                          : ", and the active peers returned no results";
    if (gaps->may_improve)
        hint = "run the same command again in a moment";
    else if (!gaps->has_texts)
        hint = "p2pdi get all";
    if (second != NULL)
        (void)snprintf(why, sizeof why, "the library %.100s (together with %.100s) %s%s", library,
                       second, describe_library_miss(q, gaps), peers);
    else
        (void)snprintf(why, sizeof why, "the library %.100s %s%s", library,
                       describe_library_miss(q, gaps), peers);
    return events_fail(q->events, CLI_EXIT_NOBODY,
                       update_hint_unless_running(q->context, hint).text, why, "%s", what);
}

enum cli_exit lookup_session_fail_rfc_not_found(struct lookup_session *q,
                                                const struct lookup_rfc *doc, const char *what)
{
    if (q->is_standalone)
        problem_set_hint(
            &q->server_problem, "%s",
            update_hint_for_rfc(q->context, doc->rfc, UPDATE_HINT_SPECIFY_SERVER).text);
    return lookup_session_fail_not_found(q, &doc->gaps, what);
}

/* Reports why the RFC was not found, when --trust is in effect. */
static enum cli_exit fail_no_trusted_text(struct events *e, uint32_t rfc,
                                          enum lookup_list_status listing)
{
    const char *hint = "run the same command with --unlisted";
    const char *why = "it is not in the signed list";

    if (listing == LOOKUP_NO_LIST) {
        hint = "run `p2pdi peers` to check that the signer's peer is active";
        why =
            "cannot find a list signed by a trusted key (--trust) locally or on any reachable peer";
    } else if (listing == LOOKUP_ALLOWED) {
        hint = "p2pdi peers";
        why = "neither the library nor any reachable peer has a copy that matches the signed list";
    }
    return events_fail(e, CLI_EXIT_NOBODY, hint, why, "cannot read RFC %u", rfc);
}

/* Reports a library file that has the RFC's name but is unusable. Returns true if there is one. */
static bool report_unusable_file(const struct lookup_session *q, uint32_t rfc)
{
    char path[STATE_PATH_SIZE], why[UNUSABLE_WHY_SIZE];

    snprintf(path, sizeof(path), "%s/rfc%u.txt", q->context->library, rfc);
    if (access(path, F_OK) != 0 ||
        !unusable_files_find(q->context->library, strrchr(path, '/') + 1, why))
        return false;
    (void)events_fail(q->events, CLI_EXIT_NOBODY,
                      HINT_VERBATIM "run `p2pdi library` with the same --share option", why,
                      "cannot read RFC %u: its file in the library is unusable", rfc);
    return true;
}

enum cli_exit lookup_session_fail_absent(struct lookup_session *q, uint32_t rfc,
                                         enum rfc_absence absence)
{
    return events_fail(q->events, CLI_EXIT_NOBODY, "", "", "RFC %u %s", rfc,
                       rfc_absence_text(absence));
}

bool lookup_session_report_absent(struct lookup_session *q, struct slice numbers)
{
    struct rfc_range range;
    struct slice word;
    size_t checked = 0, absent = 0;

    for (; checked < ABSENT_CHECKS_MAX; checked++) {
        if (rfc_set_next(&numbers, RFC_NUMBER_MAX, &range, &word) != RFC_SET_RANGE)
            break;
        struct lookup_rfc doc = {.rfc = range.first};

        if (range.first == range.last && lookup_open(q->lookup, LOOKUP_ABSENCE, &doc) == DI_OK &&
            doc.info.absence != RFC_NOT_ABSENT) {
            (void)lookup_session_fail_absent(q, doc.rfc, doc.info.absence);
            absent++;
        }
        lookup_close(&doc);
    }
    return absent > 0 && absent == checked && word.n == 0;
}

enum cli_exit lookup_session_fail_no_text(struct lookup_session *q, struct lookup_rfc *doc)
{
    const uint32_t rfc = doc->rfc;
    const enum di_err err = doc->text_err;
    const bool is_trusting = doc->signed_status != LOOKUP_NOT_TRUSTING;
    struct events *e = q->events;
    char hint[64], why[DI_WHY_SIZE];

    if (err == DI_CANCELLED)
        return signals_exit_or(CLI_EXIT_INCOMPLETE);
    snprintf(hint, sizeof(hint), "p2pdi get %u", rfc);
    snprintf(why, sizeof(why),
             "it is larger than %u MiB, the limit for reading directly from other peers",
             (unsigned)(LOOKUP_BORROW_MAX >> 20));
    if (err == DI_LIMIT && q->has_server_peer_list)
        return events_fail(e, CLI_EXIT_INCOMPLETE, hint, why, "cannot read RFC %u", rfc);
    if (err != DI_NOT_FOUND && err != DI_IO && q->peers.count > 0)
        return events_fail(e, err == DI_MISMATCH ? CLI_EXIT_MISMATCH : CLI_EXIT_INCOMPLETE,
                           "p2pdi peers", di_err_text(err),
                           "cannot fetch RFC %u from any of the peers that have it", rfc);
    if (err != DI_NOT_FOUND)
        return events_fail(e, CLI_EXIT_OPEN, "p2pdi doctor", di_err_text(err), "cannot read RFC %u",
                           rfc);
    if (!is_trusting && report_unusable_file(q, rfc))
        return CLI_EXIT_NOBODY;
    if (lookup_open(q->lookup, LOOKUP_ABSENCE, doc) == DI_OK && doc->info.absence != RFC_NOT_ABSENT)
        return lookup_session_fail_absent(q, rfc, doc->info.absence);
    if (has_no_texts_or_server(q, &doc->gaps))
        return lookup_session_fail_rfc_not_found(q, doc, "nothing to read");
    if (q->has_failed_server) { /* `get` would fail in the same way */
        snprintf(why, sizeof(why), "it is not in %.100s, and the server query failed: %.100s",
                 q->context->library, q->server_problem.why);
        return events_fail(e, CLI_EXIT_NOBODY, q->server_problem.hint, why, "cannot read RFC %u",
                           rfc);
    }
    if (is_trusting)
        return fail_no_trusted_text(e, rfc, doc->signed_status);
    snprintf(hint, sizeof(hint),
             q->has_server_peer_list ? "p2pdi ls %u"
                                     : "if your team has a server, run p2pdi get %u",
             rfc);
    const struct update_hint advice = q->has_server_peer_list
                                          ? update_hint_unless_running(q->context, hint)
                                          : update_hint_for_rfc(q->context, rfc, hint);
    snprintf(why, sizeof(why), "its text file is not in %.180s%s", q->context->library,
             q->has_server_peer_list ? ", and no reachable peer has it" : "");
    return events_fail(e, CLI_EXIT_NOBODY, advice.text, why, "cannot read RFC %u", rfc);
}
