/*
 * Compares the library with the goal of a get: the signed list, and what the peers offer. Each check
 * names what is lacking, its cause, and what helps. The thread of the session.
 */
#include "p2pdi/front/batch/batch_run.h"

#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/console/unheard.h"

#include "p2pdi/library/companion/trust.h"
#include "p2pdi/peer/catalog/catalog.h"

#include <inttypes.h>
#include <stdio.h>

#define LATER "the same command again, later"
#define WITH_SIGNER "the same command again, when the signer's peer runs"
#define NAMES_SIZE 200

struct goal {
    struct batch_session *session;
    struct events *events;
    struct catalog *catalog;
    const struct batch_command *command;
    const struct peer_get *get;
    const struct peer_result *result;
    char list_date[SUMS_DATE_SIZE];
    struct numbers differing; /* listed, and offered only in other versions; ascending */
    size_t unlisted;          /* offered, and not listed */
};

/* Writes the first ranges of `count`, such as "8001-8003, 8609 and more". */
static const char *name_ranges(const struct rfc_range *r, size_t count, char out[NAMES_SIZE])
{
    struct buf text;

    buf_init(&text, NAMES_SIZE);
    for (size_t i = 0; i < count && i < PEER_MISSING_MAX; i++) {
        buf_printf(&text, "%s%" PRIu32, i > 0 ? ", " : "", r[i].first);
        if (r[i].last != r[i].first)
            buf_printf(&text, "-%" PRIu32, r[i].last);
    }
    snprintf(out, NAMES_SIZE, "%.*s%s", (int)text.len, buf_bytes(&text),
             count > PEER_MISSING_MAX ? " and more" : "");
    buf_fini(&text);
    return out;
}

static const char *name_numbers(const struct numbers *sorted, char out[NAMES_SIZE])
{
    struct rfc_range ranges[PEER_MISSING_MAX];
    return name_ranges(ranges, numbers_ranges(sorted, ranges, PEER_MISSING_MAX), out);
}

static bool is_one_number(const struct peer_get *get)
{
    return !get->all && get->count == 1 && get->ranges[0].first == get->ranges[0].last;
}

/* ---- what the signed list keeps out ---------------------------------------------------------- */

static enum di_err sort_out_refused(struct goal *g)
{
    struct numbers refused = {0};

    select_refused(g->catalog, g->get, &refused);
    for (size_t i = 0; i < refused.count; i++) {
        if (trust_allows(refused.n[i], NULL))
            numbers_add(&g->differing, refused.n[i]);
        else
            g->unlisted++;
    }
    const enum di_err err = refused.err != DI_OK ? refused.err : g->differing.err;
    numbers_fini(&refused);
    return err;
}

/* An unlisted RFC is no part of the goal, unless the user asked for it by its number. */
static enum cli_exit check_unlisted(const struct goal *g)
{
    enum cli_exit code = CLI_EXIT_OK;
    char why[128];

    snprintf(why, sizeof(why), "it is not in the signed list of %s", g->list_date);
    for (size_t i = 0; i < g->get->count; i++) {
        const struct rfc_range *r = &g->get->ranges[i];
        if (r->first == r->last && !trust_allows(r->first, NULL) &&
            !catalog_has(g->catalog, r->first))
            code = events_fail(g->events, CLI_EXIT_NOBODY, "the same command with --unlisted", why,
                               "cannot get RFC %" PRIu32, r->first);
    }
    if (g->unlisted > 0 && code == CLI_EXIT_OK)
        events_say(g->events,
                   "%zu left out, since the signed list of %s lacks them; --unlisted takes them",
                   g->unlisted, g->list_date);
    return code;
}

static enum cli_exit check_differing(const struct goal *g)
{
    char why[128], names[NAMES_SIZE];

    if (g->differing.count == 0)
        return CLI_EXIT_OK;
    snprintf(why, sizeof(why),
             "the peers that answer have only editions that differ from the signed list of %s",
             g->list_date);
    return events_fail(g->events, CLI_EXIT_MISMATCH, WITH_SIGNER, why, "cannot get RFC%s %s",
                       g->differing.count == 1 ? "" : "s", name_numbers(&g->differing, names));
}

/* ---- downloads that failed ------------------------------------------------------------------- */

static bool was_server_full(const struct peer_result *r)
{
    for (size_t i = 0; i < r->silent_count - r->firewalled.count && i < PEER_SILENT_MAX; i++)
        if (r->silent[i].why == SCHED_NO_TUNNEL)
            return true;
    return false;
}

/* Does nobody have anything that was asked for, not even this peer? */
static bool has_found_nothing(const struct goal *g)
{
    const struct peer_result *r = g->result;
    struct batch_search here = {.get = g->command, .own = true};

    if (r->done > 0 || r->nobody < r->failed || was_server_full(r))
        return false;
    if (r->failed == 0 && (g->get->all || r->cancelled || r->silent_count > r->firewalled.count ||
                           r->firewalled.range_count > 0))
        return false;
    /* Another check tells why their offers were not taken. */
    here.others = r->failed == 0 && (!g->get->has_from || trust_is_on());
    return !batch_knows(g->session, here);
}

static bool has_unreached(const struct peer_result *r)
{
    bool has = r->firewalled.range_count > 0 && peer_lacks_tunnel(&r->firewalled.one);

    for (size_t i = 0; i < r->silent_count - r->firewalled.count && i < PEER_SILENT_MAX; i++)
        has = has ||
              (sched_why_is_unreached(r->silent[i].why) && peer_lacks_tunnel(&r->silent[i].holder));
    return has;
}

static enum cli_exit check_downloads(const struct goal *g)
{
    const struct peer_result *r = g->result;
    enum cli_exit code = CLI_EXIT_INCOMPLETE;
    const char *hint = has_unreached(r) ? "p2pdi peers; " DI_TUNNEL_HINT : "p2pdi peers";
    const char *why = "every holder failed, or there was none";
    char names[NAMES_SIZE] = "p2pdi ls";

    if (is_one_number(g->get) && r->too_large != 0)
        return CLI_EXIT_INCOMPLETE; /* check_size says why */
    if (is_one_number(g->get) &&
        (g->differing.count > 0 || !trust_allows(g->get->ranges[0].first, NULL)))
        return CLI_EXIT_OK; /* the checks of the list have said why */
    if (has_found_nothing(g)) {
        if (is_one_number(g->get)) /* other formats are listed */
            snprintf(names, sizeof(names), "p2pdi ls %" PRIu32, g->get->ranges[0].first);
        return events_fail(g->events, CLI_EXIT_NOBODY, has_unreached(r) ? hint : names,
                           g->get->has_from ? "that peer does not have it as text"
                                            : "none of the active peers that answer has it as text",
                           "nothing to download");
    }
    if (r->failed == 0)
        return CLI_EXIT_OK;
    if (r->mismatch > 0) {
        code = CLI_EXIT_MISMATCH;
        why = di_err_text(DI_MISMATCH);
    } else if (r->local > 0) {
        hint = "p2pdi doctor, with the same --share";
        why = "they could not be stored here";
    } else if (was_server_full(r)) {
        hint = LATER;
        why = di_err_text(DI_NO_TUNNEL);
    } else if (g->get->has_from) {
        why = "that peer did not deliver";
    }
    return events_fail(g->events, code, hint, why, "%zu of %zu RFCs failed (%s)", r->failed,
                       r->failed + r->done, name_ranges(r->missing, r->missing_count, names));
}

/* ---- what is lacking besides ----------------------------------------------------------------- */

/* With `from`, the goal is only what that peer has. */
static enum cli_exit check_listed(const struct goal *g)
{
    struct numbers lacking = {0};
    enum cli_exit code = CLI_EXIT_OK;
    char names[NAMES_SIZE], why[128];

    if (!g->get->has_from && !g->result->cancelled)
        select_listed(g->catalog, g->get, &lacking);
    numbers_remove(&lacking, &g->differing);
    snprintf(why, sizeof(why), "the signed list of %s has %s, but no peer that answers",
             g->list_date, lacking.count == 1 ? "it" : "them");
    if (lacking.err != DI_OK)
        code = events_fail(g->events, CLI_EXIT_INCOMPLETE, LATER, di_err_text(lacking.err),
                           "the library was not compared with the signed list");
    else if (lacking.count > g->result->failed) /* otherwise check_downloads names them all */
        code = events_fail(g->events, CLI_EXIT_INCOMPLETE, WITH_SIGNER, why, "%zu %s lacking (%s)",
                           lacking.count, lacking.count == 1 ? "RFC is" : "RFCs are",
                           name_numbers(&lacking, names));
    numbers_fini(&lacking);
    return code;
}

static enum cli_exit check_companions(const struct goal *g)
{
    enum cli_exit code = CLI_EXIT_OK;

    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        if ((g->result->companions & 1U << c) == 0 || g->get->has_from)
            continue;
        if (trust_is_on() && trust_judge(SUMS_COMPANION(c), NULL) == TRUST_RIGHT)
            code = events_fail(g->events, CLI_EXIT_INCOMPLETE, WITH_SIGNER,
                               "no peer has delivered the edition of the signed list",
                               "%s is lacking", companion_name(c));
        else
            code =
                events_fail(g->events, CLI_EXIT_INCOMPLETE,
                            g->events->level == EVENTS_QUIET ? "the same command without -q" : "",
                            "a peer offers it, but it was not taken; a warning says why",
                            "the newest %s is lacking", companion_name(c));
    }
    return code;
}

static enum cli_exit check_size(const struct goal *g)
{
    if (g->result->too_large == 0)
        return CLI_EXIT_OK;
    return events_fail(g->events, CLI_EXIT_INCOMPLETE, "ask its holder to check that file",
                       "what a peer offers under this number is too large for an RFC",
                       "RFC %" PRIu32 " is lacking", g->result->too_large);
}

/* A copy that only loses the vote may well be right, so it stays with a warning. */
static enum cli_exit check_copies(const struct goal *g)
{
    if (g->result->last_flawed != 0)
        return events_fail(g->events, CLI_EXIT_INCOMPLETE, "p2pdi verify, with the same options",
                           "the right edition could not be stored here",
                           "RFC %" PRIu32 " here still has a flaw", g->result->last_flawed);
    if (g->result->last_undecided != 0)
        return events_fail(g->events, CLI_EXIT_INCOMPLETE, LATER,
                           "another edition is offered, but could not be had",
                           "RFC %" PRIu32 " here could not be compared", g->result->last_undecided);
    return CLI_EXIT_OK;
}

/* With --trust alone the signed list is the goal, so other peers could add nothing to it. */
static bool has_whole_list(const struct goal *g)
{
    struct numbers lacking = {0};

    if (!trust_is_strict() || g->result->companions != 0)
        return false;
    select_listed(g->catalog, g->get, &lacking);
    const bool has_all = lacking.err == DI_OK && lacking.count == 0;
    numbers_fini(&lacking);
    return has_all;
}

/* Tells who was not heard. That is a shortfall unless the library has the whole list. */
static enum cli_exit tell_unheard(const struct goal *g, const char *hint, const char *why,
                                  struct slice what)
{
    if (!has_whole_list(g))
        return events_fail(g->events, CLI_EXIT_INCOMPLETE, hint, why, "%.*s", (int)what.n, what.p);
    events_say(g->events,
               "%.*s; the signed list of %s needs nothing more, but there may be a newer one",
               (int)what.n, what.p, g->list_date);
    return CLI_EXIT_OK;
}

/* Peers that were not heard may have more. Single numbers that only they have, have failed. */
static enum cli_exit check_unheard(const struct goal *g)
{
    const struct peer_result *r = g->result;
    const size_t silent = r->silent_count - r->firewalled.count;
    const size_t named = silent < PEER_SILENT_MAX ? silent : PEER_SILENT_MAX;
    const char *hint = PEER_LONG_INDEX_HINT;
    char name[ADDR_TEXT_SIZE];
    struct buf names;

    if ((silent == 0 && !r->is_sample) || select_is_final(g->catalog, g->get))
        return CLI_EXIT_OK;
    if (r->is_sample && !g->get->has_from && !g->events->is_mute)
        log_write(LOG_WARN, "there are too many peers to ask them all, and others may have more; "
                            "a get of single numbers asks all");
    if (silent == 0)
        return CLI_EXIT_OK;
    buf_init(&names, 1024);
    buf_append_str(&names, "no answer from ");
    for (size_t i = 0; i < named; i++) {
        if (r->silent[i].why != SCHED_LONG_INDEX)
            hint = has_unreached(r) ? LATER "; " DI_TUNNEL_HINT : LATER;
        addr_format(&r->silent[i].holder, name);
        buf_printf(&names, "%s%s (%s)", i > 0 ? ", " : "", name, sched_why_text(r->silent[i].why));
    }
    if (silent > named)
        buf_printf(&names, " and %zu more", silent - named);
    const enum cli_exit code =
        tell_unheard(g, hint, "what nobody else has is missing here", buf_slice(&names));
    buf_fini(&names);
    return code;
}

/* What a server repeats is not signed, so it excuses nobody under --trust. */
static enum cli_exit check_firewalled(const struct goal *g)
{
    const struct peer_result *r = g->result;
    char name[ADDR_TEXT_SIZE], what[ADDR_TEXT_SIZE + 100], why[NAMES_SIZE + 50] = "";

    if (r->firewalled.count == 0 || select_is_final(g->catalog, g->get))
        return CLI_EXIT_OK;
    addr_format(&r->firewalled.one, name);
    snprintf(what, sizeof(what), "no answer from %s%s, which the server cannot reach either", name,
             r->firewalled.count > 1 ? " and others" : "");
    for (enum companion c = 0; c < COMPANION_COUNT; c++)
        if ((r->firewalled.companions & 1U << c) != 0)
            snprintf(why, sizeof(why), "it has a newer %s than anybody else", companion_name(c));
    if (r->firewalled.range_count > 0)
        snprintf(
            why, sizeof(why), "nobody else has its RFC %s",
            name_ranges(r->firewalled.ranges, r->firewalled.range_count, (char[NAMES_SIZE]){0}));
    if (why[0] != '\0' || trust_is_on())
        return tell_unheard(g,
                            r->firewalled.giving == r->firewalled.count
                                ? LATER ": that machine may sleep"
                                : "p2pdi peer --tunnel there, or p2pdi doctor on that machine",
                            why[0] != '\0' ? why : "it may have a newer signed list",
                            slice_of(what));
    if (r->firewalled.giving < r->firewalled.count)
        events_say(
            g->events,
            "%s; nothing is missing because of that (with --tunnel there it would give, too)",
            what);
    return CLI_EXIT_OK;
}

/* Some RFCs were published that way, so this only warns. */
static enum cli_exit check_cut(const struct goal *g)
{
    char name[ADDR_TEXT_SIZE];

    for (size_t i = 0; i < g->result->cut_count && !g->events->is_mute; i++) {
        addr_format(&g->result->cut[i].holder, name);
        log_write(LOG_WARN,
                  "RFC %" PRIu32
                  " here looks cut or converted; %s may have a better copy, but does not answer",
                  g->result->cut[i].rfc, name);
    }
    return CLI_EXIT_OK;
}

/* Dead peers count as having left. But a get is no success while it lacks what they are known to have. */
static enum cli_exit check_dead(const struct goal *g)
{
    const struct peer_result *r = g->result;
    const size_t count = r->dead;
    char name[ADDR_TEXT_SIZE], line[ADDR_TEXT_SIZE + 100];

    if (count == 0 || select_is_final(g->catalog, g->get))
        return CLI_EXIT_OK;
    addr_format(&g->result->one_dead, name);
    snprintf(line, sizeof(line), "%zu dead %s left out (%s%s)", count,
             count == 1 ? "peer is" : "peers are", name, count == 1 ? "" : " and more");
    if (r->owed > r->failed && !has_whole_list(g)) /* otherwise check_downloads names them all */
        return events_fail(g->events, CLI_EXIT_INCOMPLETE,
                           LATER
                           "; to do without them, p2pdi peer -c 'cancel all' with the same --share",
                           line, "%zu %s lacking that only a dead peer has offered (%s)", r->owed,
                           r->owed == 1 ? "RFC is" : "RFCs are",
                           name_ranges(r->owed_ranges, r->owed_range_count, (char[NAMES_SIZE]){0}));
    if (g->result->done == 0 && !has_whole_list(g) &&
        !batch_knows(g->session, (struct batch_search){.others = true}))
        return events_fail(g->events, CLI_EXIT_INCOMPLETE, LATER, "no living peer offers anything",
                           "%s", line);
    if (!g->events->is_mute)
        events_gap(g->events, line);
    return CLI_EXIT_OK;
}

/* Peers that have come since the server last answered may have more. */
static enum cli_exit check_server(const struct goal *g)
{
    const bool is_final = select_is_final(g->catalog, g->get);
    const char *what = NULL;

    if (g->session->no_server != NULL)
        what = "only the peers of an earlier list were asked";
    else if (!g->get->has_from && (!is_final || g->result->failed > 0) &&
             unheard_tell_servers(g->events, g->session->peer))
        what = UNHEARD_SERVER_HANGS;
    if (what == NULL && !is_final && g->result->missed_server[0] != '\0') {
        unheard_tell_server(g->events, g->result->missed_server, DI_TIMEOUT);
        what = "a registration server did not answer in time";
    }
    if (what == NULL || is_final)
        return CLI_EXIT_OK;
    return tell_unheard(g, "the same command again, when the server answers",
                        "other peers may have more", slice_of(what));
}

/* ---- all of it ------------------------------------------------------------------------------- */

/* A failure ends a script. After a shortfall the script goes on: see batch_end. */
static const struct {
    enum cli_exit (*run)(const struct goal *g);
    enum { FAILURE, SHORTFALL } kind;
} checks[] = {
    {check_unlisted, FAILURE}, {check_differing, FAILURE},    {check_downloads, FAILURE},
    {check_listed, SHORTFALL}, {check_companions, SHORTFALL}, {check_size, SHORTFALL},
    {check_copies, SHORTFALL}, {check_unheard, SHORTFALL},    {check_server, SHORTFALL},
    {check_dead, SHORTFALL},   {check_firewalled, SHORTFALL}, {check_cut, SHORTFALL},
};

/* Without this "0 files" looks as if something had gone wrong. */
static const char *why_nothing(const struct goal *g)
{
    struct peer_status status;

    if (is_one_number(g->get) || (!g->get->all && !trust_is_on()))
        return "it is here already";
    if (trust_is_on() && g->get->has_from)
        return "what that peer has of the signed list is here already";
    if (trust_is_on())
        return g->get->all ? "everything in the signed list is here already"
                           : "what the signed list has of these is here already";
    if (g->get->has_from)
        return "that peer has no text that is missing here";
    if (batch_knows(g->session, (struct batch_search){.others = true}))
        return "everything that others have is here already";
    peer_status(g->session->peer, &status);
    if (status.peers == 0)
        return "no other peer is active";
    return g->result->has_other_formats
               ? "no other peer has any RFC as text (peers exchange no PDF, HTML or XML)"
               : "no other peer has any RFC";
}

/* Of the codes 1, 4 and 5 the highest counts (manual, "EXIT STATUS"). */
static enum cli_exit run_checks(const struct goal *g)
{
    const struct peer_result *r = g->result;
    enum cli_exit worst = CLI_EXIT_OK;
    bool is_short = false;

    for (size_t i = 0; i < sizeof(checks) / sizeof(checks[0]); i++) {
        const enum cli_exit code = checks[i].run(g);
        if (checks[i].kind == SHORTFALL)
            is_short = is_short || code != CLI_EXIT_OK;
        else if (code > worst)
            worst = code;
    }
    if (is_short && !g->command->may_fail)
        g->session->incomplete = true;
    if (worst == CLI_EXIT_OK && !is_short && r->done + r->replaced == 0 && signals_exit_code() == 0)
        events_say(g->events, "nothing to download: %s", why_nothing(g));
    return worst;
}

/* With neither a server nor a peer, only what is here already is a success. */
static enum cli_exit check_alone(const struct goal *g)
{
    const struct problem *server = g->session->no_server;
    struct peer_status status;

    peer_status(g->session->peer, &status);
    if (server == NULL || status.peers > 0)
        return CLI_EXIT_OK;
    if (g->get->all)
        return events_fail(g->events, CLI_EXIT_RS, server->hint, server->why,
                           "cannot get what others have");
    for (const struct rfc_range *r = g->get->ranges; r < g->get->ranges + g->get->count; r++)
        for (uint32_t rfc = r->first; rfc <= r->last; rfc++)
            if (!catalog_has(g->catalog, rfc))
                return events_fail(g->events, CLI_EXIT_RS, server->hint, server->why,
                                   "cannot get RFC %" PRIu32, rfc);
    return CLI_EXIT_OK;
}

enum cli_exit batch_check_goal(struct batch_session *s, const struct batch_command *c,
                               const struct peer_get *get, const struct peer_result *r)
{
    struct goal g = {.session = s,
                     .events = s->events,
                     .catalog = peer_modules(s->peer).catalog,
                     .command = c,
                     .get = get,
                     .result = r};

    if (r->is_called_off || (r->cancelled && r->done == 0)) /* the user has given up the goal */
        return check_downloads(&g);
    if (check_alone(&g) != CLI_EXIT_OK)
        return CLI_EXIT_RS;
    if (trust_is_on() && trust_serial() == 0)
        return events_fail(s->events, CLI_EXIT_NOBODY, "p2pdi sign, on the signer's machine",
                           "no peer that answers has a list by a signer of --trust",
                           "nothing is downloaded");
    sums_format_date(trust_serial(), g.list_date);
    const enum di_err err = trust_is_on() ? sort_out_refused(&g) : DI_OK;
    const enum cli_exit code =
        err == DI_OK ? run_checks(&g)
                     : events_fail(s->events, CLI_EXIT_INCOMPLETE, LATER, di_err_text(err),
                                   "the library was not compared with the signed list");
    numbers_fini(&g.differing);
    return code;
}
