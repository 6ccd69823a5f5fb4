/*
 * Judges a get by the snapshot that the peer has taken at its end. Each check names what is lacking,
 * the cause, and what helps. Pure: it reads only its arguments, and prints nothing.
 */
#include "exit_status.h"

#include "p2pdi/front/console/no_response.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/library/companion/sums.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define LATER "run the same command again later"
#define CANCEL_THEM LATER ", or cancel these downloads with "
#define WITH_SIGNER "run the same command again when the signer's peer is online"

/* ---- words ----------------------------------------------------------------------------------- */

/* A part of a message. It is returned by value, so it lasts until the end of the statement. */
struct phrase {
    char text[400];
};

DI_PRINTF(1, 2) static struct phrase phrase(const char *fmt, ...)
{
    struct phrase out;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(out.text, sizeof(out.text), fmt, ap);
    va_end(ap);
    return out;
}

/* Formats at most PEER_MISSING_MAX of the ranges, such as "8001-8003, 8609 and more". */
static struct phrase name_ranges(const struct rfc_range *r, size_t count)
{
    struct phrase names = {""};

    for (size_t i = 0; i < count && i < PEER_MISSING_MAX; i++) {
        names = phrase("%s%s%" PRIu32, names.text, i > 0 ? ", " : "", r[i].first);
        if (r[i].last != r[i].first)
            names = phrase("%s-%" PRIu32, names.text, r[i].last);
    }
    return phrase("%s%s", names.text, count > PEER_MISSING_MAX ? " and more" : "");
}

static struct phrase name_rfcs(const struct rfc_summary *rfcs)
{
    return name_ranges(rfcs->ranges, rfcs->range_count);
}

static struct phrase name_peer(const struct addr *peer)
{
    struct phrase name = {""};

    addr_format(peer, name.text);
    return name;
}

static struct phrase name_list(const struct exit_status_input *g)
{
    char date[SUMS_DATE_SIZE];

    sums_format_date(g->end->list.serial, date);
    return phrase("the signed list dated %s", date);
}

/* Returns the advice to look at the list of peers. */
static struct phrase check_peers(const struct exit_status_input *g, bool may_need_tunnel)
{
    return phrase("%s%s", g->in_dashboard ? EXIT_STATUS_PEERS_KEY : "p2pdi peers",
                  may_need_tunnel ? "; " DI_TUNNEL_HINT : "");
}

/* ---- lines of the verdict -------------------------------------------------------------------- */

static struct exit_status_line *add_line(struct exit_status_result *v,
                                         enum exit_status_line_kind kind)
{
    assert(v->line_count < EXIT_STATUS_LINES_MAX);
    v->lines[v->line_count].kind = kind;
    return &v->lines[v->line_count++];
}

static void say(struct exit_status_result *v, enum exit_status_line_kind kind, const char *sentence)
{
    struct exit_status_line *line = add_line(v, kind);

    (void)snprintf(line->sentence, sizeof(line->sentence), "%s", sentence);
}

/* Adds a failure to the verdict. After several failures, the highest exit status counts. */
static void fail(struct exit_status_result *v, enum cli_exit status, const char *what,
                 const char *why, const char *hint)
{
    problem_set(&add_line(v, EXIT_STATUS_ERROR)->error, hint, why, "%s", what);
    v->failure = DI_MAX(v->failure, status);
}

static void fall_short(struct exit_status_result *v, const char *what, const char *why,
                       const char *hint)
{
    problem_set(&add_line(v, EXIT_STATUS_ERROR)->error, hint, why, "%s", what);
    v->falls_short = true;
}

/* ---- what the signed list keeps out ---------------------------------------------------------- */

static struct phrase cannot_get(const struct rfc_summary *rfcs)
{
    return phrase("cannot download RFC%s %s", rfcs->count == 1 ? "" : "s", name_rfcs(rfcs).text);
}

/* Reports RFCs that the signed list lacks. They fail the get only if the user named them by number. */
static void check_unlisted(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct signed_list_status *list = &g->end->list;

    if (list->unlisted.count > 0) {
        const struct phrase why = phrase(
            "%s not on %s", list->unlisted.count == 1 ? "it is" : "they are", name_list(g).text);

        fail(v, CLI_EXIT_NOBODY, cannot_get(&list->unlisted).text, why.text,
             g->in_dashboard ? "restart this peer with --unlisted"
                             : "run the same command with --unlisted");
    } else if (list->left_out > 0) {
        const struct phrase line =
            phrase("skipped %zu RFC%s not on %s; use --unlisted to download unlisted RFCs",
                   list->left_out, list->left_out == 1 ? "" : "s", name_list(g).text);

        say(v, EXIT_STATUS_REMARK, line.text);
    }
}

static void check_differing(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct rfc_summary *differing = &g->end->list.differing;

    if (differing->count == 0)
        return;
    const struct phrase why =
        phrase("no reachable peer has an edition that matches %s", name_list(g).text);

    fail(v, CLI_EXIT_MISMATCH, cannot_get(differing).text, why.text, WITH_SIGNER);
}

/* ---- downloads that failed ------------------------------------------------------------------- */

static bool is_one_number(const struct get_request *get)
{
    return !get->all && get->count == 1 && get->ranges[0].first == get->ranges[0].last;
}

/* Has a peer been out of reach only because its server had no tunnel left? */
static bool was_server_full(const struct silent_peers *silent)
{
    for (size_t i = 0; i < silent->unheard.count && i < PEER_SILENT_MAX; i++)
        if (silent->unheard.first[i].why == SCHED_NO_TUNNEL)
            return true;
    return false;
}

/* Would --tunnel help a silent peer that may have a wanted RFC? */
static bool would_tunnel_help(const struct silent_peers *silent)
{
    return silent->unheard.needs_tunnel ||
           (silent->firewalled.rfcs.count > 0 && silent->firewalled.needs_tunnel);
}

/* Does no peer, not even this one, have any of the requested RFCs? */
static bool has_found_nothing(const struct exit_status_input *g)
{
    const struct peer_result *r = &g->end->result;
    const struct silent_peers *silent = &g->end->gaps.silent;

    if (g->end->has_wanted || r->nobody < r->failed || was_server_full(silent))
        return false;
    if (r->failed > 0)
        return true;
    if (g->get->all || r->cancelled || silent->unheard.count > 0 ||
        silent->firewalled.rfcs.count > 0)
        return false;
    if (g->end->list.unlisted.count > 0 &&
        !g->end->gaps.may_be_incomplete) /* nobody was asked for those */
        return false;
    if (g->get->has_from && !g->end->list.is_on)
        return true;
    /* If there are offers, another check tells why they were not taken. */
    return !g->end->is_wanted_offered;
}

static void fail_with_nothing(const struct exit_status_input *g, struct exit_status_result *v)
{
    struct phrase hint = {"p2pdi ls"};
    const char *why = "no reachable peer has the requested RFCs in text format";

    if (g->get->has_from && g->end->result.silent_count > 0)
        why = "the specified peer is not responding";
    else if (g->get->has_from)
        why = "the specified peer does not have the requested RFCs in text format";
    if (would_tunnel_help(&g->end->gaps.silent))
        hint = check_peers(g, true);
    else if (g->in_dashboard)
        hint = phrase("press 2 and then \\ to search the known RFCs");
    else if (is_one_number(g->get)) /* `p2pdi ls N` also lists formats other than text */
        hint = phrase("p2pdi ls %" PRIu32, g->get->ranges[0].first);
    fail(v, CLI_EXIT_NOBODY, "nothing to download", why, hint.text);
}

static void fail_downloads(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct peer_result *r = &g->end->result;
    const struct silent_peers *silent = &g->end->gaps.silent;
    const struct phrase hint = check_peers(g, would_tunnel_help(silent));
    const struct phrase what = phrase("%zu of %zu RFCs failed (%s)", r->failed, r->failed + r->done,
                                      name_ranges(r->missing, r->missing_count).text);

    if (r->mismatch > 0)
        fail(v, CLI_EXIT_MISMATCH, what.text, di_err_text(DI_MISMATCH),
             HINT_VERBATIM "run `p2pdi verify` on the machine that sent the bad file");
    else if (r->local > 0)
        fail(v, CLI_EXIT_INCOMPLETE, what.text, "they could not be saved locally", "p2pdi doctor");
    else if (was_server_full(silent))
        fail(v, CLI_EXIT_INCOMPLETE, what.text, di_err_text(DI_NO_TUNNEL), LATER);
    else if (g->get->has_from)
        fail(v, CLI_EXIT_INCOMPLETE, what.text, "the specified peer did not send the files",
             hint.text);
    else
        fail(v, CLI_EXIT_INCOMPLETE, what.text,
             "no peer has them, or every download attempt failed", hint.text);
}

static void check_downloads(const struct exit_status_input *g, struct exit_status_result *v)
{
    /* A get of one RFC reports only one error. The checks of the signed list and the size go first. */
    if (is_one_number(g->get) && v->failure != CLI_EXIT_OK)
        return;
    if (is_one_number(g->get) && g->end->too_large != 0)
        v->failure = CLI_EXIT_INCOMPLETE;
    else if (has_found_nothing(g))
        fail_with_nothing(g, v);
    else if (g->end->result.failed > 0)
        fail_downloads(g, v);
}

/* ---- other things that are lacking ----------------------------------------------------------- */

static struct phrase count_lacking(const struct rfc_summary *rfcs)
{
    return phrase("%zu %s missing", rfcs->count, rfcs->count == 1 ? "RFC is" : "RFCs are");
}

/* Reports RFCs of the signed list that are lacking, except after `get ... from`, which asks one peer. */
static void check_listed(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct rfc_summary *lacking = &g->end->list.missing;
    const bool are_named_as_failed = lacking->count <= g->end->result.failed;

    if (g->get->has_from || g->end->result.cancelled || are_named_as_failed)
        return;
    const char *them = lacking->count == 1 ? "it" : "them";
    const struct phrase what =
        phrase("%s (%s)", count_lacking(lacking).text, name_rfcs(lacking).text);
    const struct phrase why =
        phrase("%s includes %s, but no reachable peer has %s", name_list(g).text, them, them);

    fall_short(v, what.text, why.text, WITH_SIGNER);
}

static void check_companions(const struct exit_status_input *g, struct exit_status_result *v)
{
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        if ((g->end->result.companions & 1U << c) == 0 || g->get->has_from)
            continue;
        if ((g->end->list.companions & 1U << c) != 0)
            fall_short(v, phrase("%s is missing", companion_name(c)).text,
                       "no peer sent the edition that matches the signed list", WITH_SIGNER);
        else
            fall_short(v, phrase("the newest %s is missing", companion_name(c)).text,
                       "a peer offers it, but it was not downloaded; see the warning",
                       g->is_quiet ? "run the same command without -q" : "");
    }
}

static void check_size(const struct exit_status_input *g, struct exit_status_result *v)
{
    if (g->end->too_large != 0)
        fall_short(v, phrase("RFC %" PRIu32 " is missing", g->end->too_large).text,
                   "the file that a peer offers under this number is too large to be an RFC",
                   "ask that peer's owner to check the file");
}

/*
 * Reports a local copy that still has a flaw, or could not be compared with another edition. A copy
 * that merely differs from that of most holders may well be right, so it stays, with a warning.
 */
static void check_copies(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct peer_result *r = &g->end->result;

    if (r->last_flawed != 0)
        fall_short(
            v, phrase("the local copy of RFC %" PRIu32 " is still damaged", r->last_flawed).text,
            "the correct edition could not be saved",
            HINT_VERBATIM "p2pdi verify (with the same options)");
    else if (r->last_undecided != 0)
        fall_short(v, phrase("cannot check the local copy of RFC %" PRIu32, r->last_undecided).text,
                   "a peer offers a different edition, but it could not be downloaded", LATER);
}

/* ---- machines that were not heard ------------------------------------------------------------ */

/*
 * Does the library have all that it may take? With --trust and without --unlisted, that is the signed
 * list, so other peers could add nothing.
 */
static bool has_whole_list(const struct exit_status_input *g)
{
    return g->end->list.is_strict && g->end->list.is_complete && g->end->result.companions == 0;
}

/* Reports a machine that did not answer. The get is incomplete unless the whole signed list is here. */
static void report_silence(const struct exit_status_input *g, struct exit_status_result *v,
                           const char *what, const char *why, const char *hint)
{
    const struct phrase remark =
        phrase("%s; the library has every file on %s, but a newer list may exist", what,
               name_list(g).text);

    if (has_whole_list(g))
        say(v, EXIT_STATUS_REMARK, remark.text);
    else
        fall_short(v, what, why, hint);
}

static void check_unheard(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct silent_peers *silent = &g->end->gaps.silent;
    const size_t named = DI_MIN(silent->unheard.count, (size_t)PEER_SILENT_MAX);
    const char *hint = PEER_LONG_INDEX_HINT;
    struct phrase what = {"no response from "};

    if (g->end->gaps.is_sample)
        say(v, EXIT_STATUS_WARNING,
            "too many peers to query, so some RFCs may be missed; to query every peer, request "
            "RFCs individually by number");
    if (named == 0)
        return;
    for (size_t i = 0; i < named; i++) {
        const struct sched_tried *peer = &silent->unheard.first[i];

        if (peer->why != SCHED_LONG_INDEX)
            hint = silent->unheard.needs_tunnel ? HINT_VERBATIM LATER "; " DI_TUNNEL_HINT : LATER;
        what = phrase("%s%s%s (%s)", what.text, i > 0 ? ", " : "", name_peer(&peer->holder).text,
                      sched_why_text(peer->why));
    }
    if (silent->unheard.count > named)
        what = phrase("%s and %zu more", what.text, silent->unheard.count - named);
    report_silence(g, v, what.text, "some RFCs may be missing as a result", hint);
}

static void name_servers(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct get_gaps *gaps = &g->end->gaps;

    for (size_t i = 0; i < gaps->server_count && !gaps->has_no_server; i++)
        add_line(v, EXIT_STATUS_SERVER)->server = gaps->servers[i];
}

/*
 * Reports servers that did not answer. Peers that registered since their last answer may have more
 * RFCs.
 */
static void check_servers(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct get_gaps *gaps = &g->end->gaps;
    const char *what = NULL;

    name_servers(g, v);
    for (size_t i = 0; i < gaps->server_count; i++)
        if (gaps->servers[i].hangs)
            what = NO_RESPONSE_SERVER_HANGS;
    if (gaps->has_no_server)
        what = "only previously known peers were queried";
    if (what != NULL)
        report_silence(g, v, what, "other peers may have more RFCs",
                       "run the same command again when the server is back online");
}

static struct phrase name_dead(const struct addr *one, size_t count)
{
    if (count == 1)
        return phrase("skipped 1 dead peer (%s)", name_peer(one).text);
    return phrase("skipped %zu dead peers (%s and others)", count, name_peer(one).text);
}

/*
 * Reports dead peers, which count as having left. The get is still incomplete while it lacks RFCs that
 * they have offered.
 */
static void check_dead(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct rfc_summary *owed = &g->end->on_dead_peers;
    const size_t count = g->end->gaps.dead;

    if (count == 0)
        return;
    const bool are_named_as_failed = owed->count <= g->end->result.failed;
    const struct phrase dead = name_dead(&g->end->gaps.one_dead, count);
    const struct phrase lacking = phrase("%s (%s) because all known holders are dead",
                                         count_lacking(owed).text, name_rfcs(owed).text);

    if (!are_named_as_failed && !has_whole_list(g))
        fall_short(v, lacking.text, dead.text,
                   g->in_dashboard ? CANCEL_THEM "X" : CANCEL_THEM "`p2pdi peer -c 'cancel all'`");
    else if (!g->end->is_any_offered && !has_whole_list(g))
        fall_short(v, dead.text, "no live peer offers any RFCs", LATER);
    else if (!g->in_dashboard) /* there the remark would replace the message of success */
        say(v, EXIT_STATUS_GAP, dead.text);
}

static struct phrase no_answer_from(const struct addr *one, size_t count)
{
    return phrase("no response from %s%s", name_peer(one).text, count > 1 ? " and others" : "");
}

/*
 * Says that nothing is missing although a peer did not answer. Says nothing after a failed download,
 * since that download may have been from the silent peer.
 */
static void excuse(const struct exit_status_input *g, struct exit_status_result *v,
                   const char *what, bool needs_tunnel)
{
    const char *advice =
        needs_tunnel ? " (if that peer is running, it needs --tunnel to serve files)" : "";

    if (g->end->result.failed > g->end->result.nobody)
        return;
    say(v, EXIT_STATUS_REMARK,
        phrase("%s; as far as its server knows, nothing is missing as a result%s", what, advice)
            .text);
}

/* Describes what only the firewalled peer may have. Returns an empty text if there is nothing. */
static struct phrase name_surplus(const struct exit_status_input *g)
{
    const struct silent_peers *silent = &g->end->gaps.silent;

    if (silent->firewalled.rfcs.count > 0)
        return phrase("no other peer has RFC%s %s", silent->firewalled.rfcs.count == 1 ? "" : "s",
                      name_rfcs(&silent->firewalled.rfcs).text);
    for (enum companion c = 0; c < COMPANION_COUNT; c++)
        if ((silent->firewalled.companions & 1U << c) != 0)
            return phrase("it has a newer %s than any other peer", companion_name(c));
    /* The server's report of what a peer holds is not signed, so --trust cannot rely on it. */
    return phrase("%s", g->end->list.is_on ? "it may have a newer signed list" : "");
}

static void check_firewalled(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct silent_peers *silent = &g->end->gaps.silent;

    if (silent->firewalled.count == 0)
        return;
    const struct phrase what =
        phrase("%s, which the server cannot reach either",
               no_answer_from(&silent->firewalled.one, silent->firewalled.count).text);
    const struct phrase why = name_surplus(g);
    const char *hint = LATER "; that machine may be asleep";

    if (silent->firewalled.needs_tunnel)
        hint = HINT_VERBATIM "run `p2pdi peer --tunnel` or `p2pdi doctor` on that machine";
    if (why.text[0] != '\0')
        report_silence(g, v, what.text, why.text, hint);
    else
        excuse(g, v, what.text, silent->firewalled.needs_tunnel);
}

static void check_excused(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct silent_peers *silent = &g->end->gaps.silent;

    if (silent->unneeded.count > 0)
        excuse(g, v, no_answer_from(&silent->unneeded.one, silent->unneeded.count).text,
               silent->unneeded.needs_tunnel);
}

/* Warns of local texts that look truncated. It is no failure, since some RFCs were published so. */
static void check_cut(const struct exit_status_input *g, struct exit_status_result *v)
{
    for (size_t i = 0; i < g->end->truncated_count; i++) {
        const struct holding *cut = &g->end->truncated[i];
        const struct phrase line =
            phrase("the local copy of RFC %" PRIu32
                   " looks truncated or its line endings were converted; %s may "
                   "have a better copy, but is not responding",
                   cut->rfc, name_peer(&cut->holder).text);

        say(v, EXIT_STATUS_WARNING, line.text);
    }
}

/* ---- the verdict ----------------------------------------------------------------------------- */

/* Returns why a successful get downloaded nothing. A bare "0 files" would look like a failure. */
static const char *why_nothing(const struct exit_status_input *g)
{
    const bool trusts = g->end->list.is_on;

    if (is_one_number(g->get) || (!g->get->all && !trusts))
        return "the library already has everything that you requested";
    if (trusts && g->get->has_from)
        return "the library already has every signed file that the specified peer offers";
    if (trusts)
        return g->get->all
                   ? "the library already has everything on the signed list"
                   : "the library already has all requested RFCs that are on the signed list";
    if (g->get->has_from)
        return "the library already has every RFC that the specified peer offers in text format";
    if (g->end->is_any_offered || g->end->result.silent_count > 0)
        return "the library already has everything that other peers offer";
    if (g->end->peers == 0)
        return "no other peer is active";
    return g->end->has_other_formats ? "no other peer has any RFCs in text format (peers do not "
                                       "exchange PDF, HTML or XML)"
                                     : "no other peer has any RFCs";
}

static void check_all(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct peer_result *r = &g->end->result;

    check_unlisted(g, v);
    check_differing(g, v);
    check_downloads(g, v);
    check_listed(g, v);
    check_companions(g, v);
    check_size(g, v);
    check_copies(g, v);
    /*
     * Silent peers are reported only for a range or `all`. An RFC that the user named by its number is
     * reported as a failed download.
     */
    if (g->end->gaps.may_be_incomplete) {
        check_unheard(g, v);
        check_servers(g, v);
        check_dead(g, v);
        check_firewalled(g, v);
        check_excused(g, v);
    } else if (r->failed > 0) {
        name_servers(g, v);
    }
    check_cut(g, v);
    /* This comes last, since a dashboard shows only the last line. */
    if (g->end->gaps.may_be_incomplete && g->end->gaps.has_old_list)
        say(v, EXIT_STATUS_GAP,
            "no server is responding, so an older peer list was used; other peers may have more "
            "RFCs");
    else if (v->failure == CLI_EXIT_OK && !v->falls_short && r->done + r->replaced == 0)
        say(v, EXIT_STATUS_REMARK, phrase("nothing to download: %s", why_nothing(g)).text);
}

void exit_status_derive(const struct exit_status_input *g, struct exit_status_result *v)
{
    const struct get_snapshot *end = g->end;
    const bool is_given_up =
        end->result.is_called_off || (end->result.cancelled && end->result.done == 0);
    const bool is_alone = end->gaps.has_no_server && end->peers == 0;

    v->failure = CLI_EXIT_OK;
    v->falls_short = false;
    v->line_count = 0;
    if (is_given_up)
        check_downloads(g, v);
    else if (is_alone && g->get->all)
        fail(v, CLI_EXIT_RS, "cannot download from other peers", g->no_server->why,
             g->no_server->hint);
    else if (is_alone && end->first_absent != 0)
        fail(v, CLI_EXIT_RS, phrase("cannot download RFC %" PRIu32, end->first_absent).text,
             g->no_server->why, g->no_server->hint);
    else if (end->list.is_on && end->list.serial == 0)
        fail(v, CLI_EXIT_NOBODY, "nothing was downloaded",
             "no reachable peer has a list signed by a trusted key (--trust)",
             HINT_VERBATIM "run `p2pdi sign` on the signer's machine");
    else
        check_all(g, v);
    v->is_reached = v->failure == CLI_EXIT_OK && !v->falls_short && !end->result.cancelled;
}
