/*
 * Evaluates a `get` job from the peer's final snapshot. Each check reports what is missing, the
 * cause and a remedy. Pure: it reads only its arguments, and prints nothing.
 */
#include "exit_status_impl.h"

#include <inttypes.h>

#define HINT_SIGNER "run the same command again when the signer's peer is online"

/* ---- RFCs excluded by the signed list -------------------------------------------------------- */

static struct phrase format_cannot_download(const struct rfc_summary *rfcs)
{
    return phrase("cannot download RFC%s %s", rfcs->count == 1 ? "" : "s", format_rfcs(rfcs).text);
}

/* Does the signed list exclude everything that was requested, and the library have none of it? */
static bool is_whole_request_unlisted(const struct exit_status_input *g)
{
    const struct signed_list_status *list = &g->snapshot->signed_list;

    return list->is_strict && list->is_complete && !g->snapshot->holds_any_requested &&
           !g->request->wants_all && g->request->range_count > 0;
}

static void report_unlisted(const struct exit_status_input *g, struct exit_status_result *v,
                            const char *what, bool is_one)
{
    const struct phrase why =
        phrase("%s not on %s", is_one ? "it is" : "they are", describe_signed_list(g).text);

    add_failure(v, CLI_EXIT_NOBODY, what, why.text,
                g->in_dashboard ? "restart this peer with --unlisted"
                                : "run the same command with --unlisted");
}

/*
 * Reports RFCs that are not on the signed list. This is an error only if the user requested them by
 * number, or requested nothing else.
 */
static void check_unlisted_rfcs(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct signed_list_status *list = &g->snapshot->signed_list;

    if (list->unlisted.count > 0) {
        report_unlisted(g, v, format_cannot_download(&list->unlisted).text,
                        list->unlisted.count == 1);
    } else if (is_whole_request_unlisted(g)) {
        const struct phrase ranges = format_ranges(g->request->ranges, g->request->range_count);

        report_unlisted(g, v, phrase("cannot download RFCs %s", ranges.text).text, false);
    } else if (list->unlisted_offer_count > 0) {
        const struct phrase line =
            phrase("skipped %zu RFC%s not on %s; use --unlisted to download unlisted RFCs",
                   list->unlisted_offer_count, list->unlisted_offer_count == 1 ? "" : "s",
                   describe_signed_list(g).text);

        add_message(v, EXIT_STATUS_INFO, line.text);
    }
}

static void check_differing_editions(const struct exit_status_input *g,
                                     struct exit_status_result *v)
{
    const struct rfc_summary *differing = &g->snapshot->signed_list.differing;

    if (differing->count == 0)
        return;
    const struct phrase why =
        phrase("no reachable peer has an edition that matches %s", describe_signed_list(g).text);

    add_failure(v, CLI_EXIT_MISMATCH, format_cannot_download(differing).text, why.text,
                HINT_SIGNER);
}

/* ---- downloads that failed ------------------------------------------------------------------- */

static bool is_single_rfc(const struct get_request *get)
{
    return !get->wants_all && get->range_count == 1 && get->ranges[0].first == get->ranges[0].last;
}

/* Was any peer unreachable only because its server had no free tunnel? */
static bool was_server_out_of_tunnels(const struct silent_peers *silent)
{
    for (size_t i = 0; i < silent->unresponsive.count && i < PEER_SILENT_MAX; i++)
        if (silent->unresponsive.first[i].why == SCHED_NO_TUNNEL)
            return true;
    return false;
}

static bool may_silent_peer_have_wanted(const struct silent_peers *silent)
{
    return silent->unresponsive.count > 0 || silent->firewalled.rfcs.count > 0;
}

/* Would --tunnel help a silent peer that may have a wanted RFC? */
static bool would_tunnel_help(const struct silent_peers *silent)
{
    return silent->unresponsive.needs_tunnel ||
           (silent->firewalled.rfcs.count > 0 && silent->firewalled.needs_tunnel);
}

/* Are all requested RFCs unavailable, both locally and from every peer? */
static bool has_found_nothing(const struct exit_status_input *g)
{
    const struct peer_result *r = &g->snapshot->result;

    if (g->snapshot->holds_any_requested || r->no_holder_count < r->failed_count ||
        may_silent_peer_have_wanted(&g->snapshot->unreached.silent))
        return false;
    if (r->failed_count > 0)
        return true;
    if (g->request->wants_all || r->has_cancelled_docs || is_whole_request_unlisted(g))
        return false;
    if (g->snapshot->signed_list.unlisted.count > 0 &&
        !g->snapshot->unreached.may_be_incomplete) /* peers are never asked for unlisted RFCs */
        return false;
    if (g->request->has_from && !g->snapshot->signed_list.is_trust_on)
        return true;
    /* If a peer offers the RFCs, another check explains why they were not downloaded. */
    return !g->snapshot->is_wanted_offered;
}

static void report_nothing_found(const struct exit_status_input *g, struct exit_status_result *v)
{
    struct phrase hint = {"p2pdi ls"};
    const char *why = "no reachable peer has the requested RFCs in text format";

    if (g->request->has_from && g->snapshot->result.silent_peer_count > 0)
        why = "the specified peer is not responding";
    else if (g->request->has_from)
        why = "the specified peer does not have the requested RFCs in text format";
    if (g->in_dashboard)
        hint = phrase("press 2 and then \\ to search the known RFCs");
    else if (is_single_rfc(g->request)) /* `p2pdi ls N` also lists formats other than text */
        hint = phrase("p2pdi ls %" PRIu32, g->request->ranges[0].first);
    add_failure(v, CLI_EXIT_NOBODY, "nothing to download", why, hint.text);
}

static void report_failed_downloads(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct peer_result *r = &g->snapshot->result;
    const struct silent_peers *silent = &g->snapshot->unreached.silent;
    const struct phrase hint = peers_hint(g, would_tunnel_help(silent));
    const struct phrase what =
        phrase("%zu of %zu RFCs failed (%s)", r->failed_count, r->failed_count + r->done_count,
               format_ranges(r->missing_ranges, r->missing_range_count).text);

    if (r->mismatch_count > 0) {
        add_failure(v, CLI_EXIT_MISMATCH, what.text, di_err_text(DI_MISMATCH),
                    HINT_VERBATIM "run `p2pdi verify` on the machine that sent the bad file");
        if (r->local_error != DI_OK)
            add_failure(v, CLI_EXIT_INCOMPLETE, "some RFCs could not be saved locally",
                        di_err_text(r->local_error), "p2pdi doctor");
        return;
    }
    if (r->local_error != DI_OK)
        add_failure(v, CLI_EXIT_INCOMPLETE, what.text,
                    phrase("they could not be saved locally: %s", di_err_text(r->local_error)).text,
                    "p2pdi doctor");
    else if (r->local_error_count > 0)
        add_failure(v, CLI_EXIT_INCOMPLETE, what.text, "they could not be saved locally",
                    "p2pdi doctor");
    else if (was_server_out_of_tunnels(silent))
        add_failure(v, CLI_EXIT_INCOMPLETE, what.text, di_err_text(DI_NO_TUNNEL), HINT_RETRY);
    else if (g->request->has_from)
        add_failure(v, CLI_EXIT_INCOMPLETE, what.text, "the specified peer did not send the files",
                    hint.text);
    else if (r->no_holder_count == r->failed_count && may_silent_peer_have_wanted(silent))
        add_failure(v, CLI_EXIT_INCOMPLETE, what.text,
                    "no reachable peer has them, but a peer that is not responding may", hint.text);
    else
        add_failure(v, CLI_EXIT_INCOMPLETE, what.text,
                    "no peer has them, or every download attempt failed", hint.text);
}

static void check_downloads(const struct exit_status_input *g, struct exit_status_result *v)
{
    /* For a single RFC, report only one error. Signed-list and size errors take precedence. */
    if (is_single_rfc(g->request) && v->failure_code != CLI_EXIT_OK)
        return;
    if (is_single_rfc(g->request) && g->snapshot->too_large_rfc != 0)
        v->failure_code = CLI_EXIT_INCOMPLETE;
    else if (has_found_nothing(g))
        report_nothing_found(g, v);
    else if (g->snapshot->result.failed_count > 0)
        report_failed_downloads(g, v);
}

/* ---- other missing files --------------------------------------------------------------------- */

static void check_missing_listed_rfcs(const struct exit_status_input *g,
                                      struct exit_status_result *v)
{
    const struct rfc_summary *missing = &g->snapshot->signed_list.missing;
    const bool are_named_as_failed = missing->count <= g->snapshot->result.failed_count;

    if (g->request->has_from || g->snapshot->result.has_cancelled_docs || are_named_as_failed)
        return;
    const char *them = missing->count == 1 ? "it" : "them";
    const struct phrase what =
        phrase("%s (%s)", format_missing_count(missing).text, format_rfcs(missing).text);
    const struct phrase why = phrase("%s includes %s, but no reachable peer has %s",
                                     describe_signed_list(g).text, them, them);

    add_incomplete(v, what.text, why.text, HINT_SIGNER);
}

static void check_companions(const struct exit_status_input *g, struct exit_status_result *v)
{
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        if ((g->snapshot->result.missing_companion_mask & 1U << c) == 0 || g->request->has_from)
            continue;
        if ((g->snapshot->signed_list.companion_mask & 1U << c) != 0)
            add_incomplete(v, phrase("%s is missing", companion_name(c)).text,
                           "no peer sent the edition that matches the signed list", HINT_SIGNER);
        else
            add_incomplete(v, phrase("the newest %s is missing", companion_name(c)).text,
                           "a peer offers it, but it was not downloaded; see the warning",
                           g->is_quiet ? "run the same command without -q" : "");
    }
}

static void check_oversized_rfc(const struct exit_status_input *g, struct exit_status_result *v)
{
    if (g->snapshot->too_large_rfc != 0)
        add_incomplete(v, phrase("RFC %" PRIu32 " is missing", g->snapshot->too_large_rfc).text,
                       "the file that a peer offers under this number is too large to be an RFC",
                       "ask that peer's owner to check the file");
}

/*
 * Reports a local copy that is still damaged, or could not be compared with another edition. A copy
 * that merely differs from the majority's may well be correct, so it is kept, with a warning.
 */
static void check_local_copies(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct peer_result *r = &g->snapshot->result;

    if (r->last_flawed_rfc != 0)
        add_incomplete(
            v,
            phrase("the local copy of RFC %" PRIu32 " is still damaged", r->last_flawed_rfc).text,
            "the correct edition could not be saved",
            HINT_VERBATIM "p2pdi verify (with the same options)");
    else if (r->last_undecided_rfc != 0)
        add_incomplete(
            v, phrase("cannot check the local copy of RFC %" PRIu32, r->last_undecided_rfc).text,
            "a peer offers a different edition, but it could not be downloaded", HINT_RETRY);
}

/* ---- overall result -------------------------------------------------------------------------- */

/*
 * Explains why a successful `get` downloaded nothing. A bare "0 files" would look like a failure.
 */
static const char *explain_no_downloads(const struct exit_status_input *g)
{
    const bool trusts = g->snapshot->signed_list.is_trust_on;

    if (is_single_rfc(g->request) || (!g->request->wants_all && !trusts))
        return "the library already has everything that you requested";
    if (trusts && g->request->has_from)
        return "the library already has every signed file that the specified peer offers";
    if (trusts)
        return g->request->wants_all
                   ? "the library already has everything on the signed list"
                   : "the library already has all requested RFCs that are on the signed list";
    if (g->request->has_from)
        return "the library already has every RFC that the specified peer offers in text format";
    if (g->snapshot->is_any_offered || g->snapshot->result.silent_peer_count > 0)
        return "the library already has everything that other peers offer";
    if (g->snapshot->peer_count == 0)
        return "no other peer is active";
    return g->snapshot->has_other_formats
               ? "no other peer has any RFCs in text format (peers do not "
                 "exchange PDF, HTML or XML)"
               : "no other peer has any RFCs";
}

static void run_all_checks(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct peer_result *r = &g->snapshot->result;

    check_unlisted_rfcs(g, v);
    check_differing_editions(g, v);
    check_downloads(g, v);
    check_missing_listed_rfcs(g, v);
    check_companions(g, v);
    check_oversized_rfc(g, v);
    check_local_copies(g, v);
    exit_status_check_peers(g, v);
    /* Add this message last, since the dashboard shows only the last line. */
    if (g->snapshot->unreached.may_be_incomplete && g->snapshot->unreached.has_stale_peer_list)
        add_message(
            v, EXIT_STATUS_NOTICE,
            "no server is responding, so an older peer list was used; other peers may have more "
            "RFCs");
    else if (v->failure_code == CLI_EXIT_OK && !v->is_incomplete &&
             r->done_count + r->replaced_count == 0)
        add_message(v, EXIT_STATUS_INFO,
                    phrase("nothing to download: %s", explain_no_downloads(g)).text);
}

void exit_status_derive(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct get_snapshot *end = g->snapshot;
    const bool is_given_up = end->result.is_all_cancelled ||
                             (end->result.has_cancelled_docs && end->result.done_count == 0);
    const bool is_alone = end->unreached.has_no_server && end->peer_count == 0;

    v->failure_code = CLI_EXIT_OK;
    v->is_incomplete = false;
    v->line_count = 0;
    if (is_given_up)
        check_downloads(g, v);
    else if (is_alone && g->request->wants_all)
        add_failure(v, CLI_EXIT_RS, "cannot download from other peers", g->no_server_problem->why,
                    g->no_server_problem->hint);
    else if (is_alone && end->first_missing_rfc != 0)
        add_failure(v, CLI_EXIT_RS,
                    phrase("cannot download RFC %" PRIu32, end->first_missing_rfc).text,
                    g->no_server_problem->why, g->no_server_problem->hint);
    else if (end->signed_list.is_trust_on && end->signed_list.serial == 0)
        add_failure(v, CLI_EXIT_NOBODY, "nothing was downloaded",
                    "no reachable peer has a list signed by a trusted key (--trust)",
                    HINT_VERBATIM "run `p2pdi sign` on the signer's machine");
    else
        run_all_checks(g, v);
    v->is_ok =
        v->failure_code == CLI_EXIT_OK && !v->is_incomplete && !end->result.has_cancelled_docs;
}
