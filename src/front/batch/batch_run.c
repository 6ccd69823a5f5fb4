/* Carries out batch commands. The calling thread waits for the peer. */
#include "p2pdi/front/batch/batch_run.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/peer/catalog/catalog.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TIMEOUT_US (10 * CLOCK_US_PER_S) /* of a question to the server or to peers */

enum cli_exit batch_end(const struct batch_session *s, enum cli_exit code)
{
    return code == CLI_EXIT_OK && s->incomplete ? CLI_EXIT_INCOMPLETE : code;
}

enum cli_exit batch_input_too_long(struct events *e)
{
    return events_fail(e, CLI_EXIT_USAGE, "p2pdi peer --batch FILE", "too much is waiting there",
                       "standard input cannot be read");
}

/* The exit code for an error that the peer has reported. */
static enum cli_exit code_of(enum di_err err)
{
    switch (err) {
    case DI_OK:
        return CLI_EXIT_OK;
    case DI_NOT_FOUND: /* it is not registered */
        return CLI_EXIT_USAGE;
    case DI_NOMEM:
    case DI_LIMIT: /* not the server's fault */
        return CLI_EXIT_INCOMPLETE;
    default:
        return CLI_EXIT_RS;
    }
}

/* ---- downloading ----------------------------------------------------------------------------- */

/* Appends what is missing, such as "8001-8003, 8609". */
static void append_missing(const struct peer_result *r, struct buf *out)
{
    for (size_t i = 0; i < r->missing_count && i < PEER_MISSING_MAX; i++) {
        const struct rfc_range *m = &r->missing[i];
        buf_printf(out, "%s%" PRIu32, i > 0 ? ", " : "", m->first);
        if (m->last != m->first)
            buf_printf(out, "-%" PRIu32, m->last);
    }
    if (r->missing_count > PEER_MISSING_MAX)
        buf_append_str(out, " and more");
}

/*
 * Reports failed downloads. The exit code is 5 if a document ended with a mismatch, 4 if nobody has
 * anything that was asked for, otherwise 1 (manual, "EXIT STATUS").
 */
static enum cli_exit report_failures(struct batch_session *s, const struct batch_command *c,
                                     const struct peer_result *r)
{
    enum cli_exit code = CLI_EXIT_INCOMPLETE;
    const char *hint = "p2pdi peers", *why = "every holder failed, or there was none";
    char list[64] = "p2pdi ls";

    if (r->mismatch > 0) {
        code = CLI_EXIT_MISMATCH;
        why = di_err_text(DI_MISMATCH);
    } else if (r->done == 0 && r->nobody == r->failed &&
               !batch_knows(s, (struct batch_search){.get = c, .own = true})) {
        if (c->count == 1 && c->ranges[0].first == c->ranges[0].last) /* other formats are listed */
            snprintf(list, sizeof(list), "p2pdi ls %" PRIu32, c->ranges[0].first);
        return events_fail(s->events, CLI_EXIT_NOBODY, list,
                           "none of the active peers that answer has it as text",
                           "nothing to download");
    } else if (r->local > 0) {
        hint = "p2pdi doctor, with the same --share";
        why = "they could not be stored here";
    }
    struct buf missing;
    buf_init(&missing, 1024);
    append_missing(r, &missing);
    (void)events_fail(s->events, code, hint, why, "%zu of %zu RFCs failed (%.*s)", r->failed,
                      r->failed + r->done, (int)missing.len, buf_bytes(&missing));
    buf_fini(&missing);
    return code;
}

/*
 * Reports what the signed list has kept out. An unlisted RFC is an error only if it was asked for by
 * its number.
 */
static enum cli_exit report_refused(struct batch_session *s, const struct peer_get *get)
{
    struct catalog *catalog = peer_modules(s->peer).catalog;
    struct numbers refused = {0};
    size_t unlisted = 0, wrong = 0;
    uint32_t first_wrong = 0;
    char date[SUMS_DATE_SIZE], why[128];
    enum cli_exit code = CLI_EXIT_OK;

    if (trust_serial() == 0)
        return events_fail(s->events, CLI_EXIT_NOBODY, "p2pdi sign, on the signer's machine",
                           "no peer that answers has a list by a signer of --trust",
                           "nothing is downloaded");
    sums_format_date(trust_serial(), date);
    snprintf(why, sizeof(why), "it is not in the signed list of %s", date);
    for (const struct rfc_range *r = get->ranges; r < get->ranges + get->count; r++)
        if (r->first == r->last && !trust_allows(r->first, NULL) && !catalog_has(catalog, r->first))
            code = events_fail(s->events, CLI_EXIT_NOBODY, "the same command with --unlisted", why,
                               "cannot get RFC %" PRIu32, r->first);
    select_refused(catalog, get, &refused);
    for (size_t i = 0; i < refused.count; i++) {
        if (!trust_allows(refused.n[i], NULL))
            unlisted++;
        else if (wrong++ == 0)
            first_wrong = refused.n[i];
    }
    numbers_fini(&refused);
    if (unlisted > 0 && code == CLI_EXIT_OK)
        events_say(s->events,
                   "%zu left out, since the signed list of %s lacks them; --unlisted takes them",
                   unlisted, date);
    if (wrong == 0)
        return code;
    char more[32] = "";
    if (wrong > 1)
        snprintf(more, sizeof(more), " and %zu more", wrong - 1);
    snprintf(why, sizeof(why),
             "the peers that answer have only versions that differ from the signed list of %s",
             date);
    return events_fail(s->events, CLI_EXIT_MISMATCH,
                       "the same command again, when the signer's peer runs", why,
                       "cannot get RFC %" PRIu32 "%s", first_wrong, more);
}

/* Finds a peer by id or HOST:PORT. Gets the list of peers if it does not know the id yet. */
static enum cli_exit find_peer(struct batch_session *s, struct slice word, struct addr *out)
{
    enum di_err err = peer_resolve(s->peer, word, out);

    if (err == DI_NOT_FOUND && memchr(word.p, ':', word.n) == NULL) {
        err = peer_pquery(s->peer, TIMEOUT_US);
        if (err == DI_OK)
            err = peer_resolve(s->peer, word, out);
    }
    if (err != DI_NOT_FOUND)
        return code_of(err);
    return events_fail(s->events, CLI_EXIT_INCOMPLETE, "p2pdi peers",
                       "it is neither the id of an active peer nor HOST:PORT",
                       "there is no peer '%.*s'", shown(word), word.p);
}

/* Reports that documents may be missing, because a peer that may hold them did not answer. */
static void report_silent(struct batch_session *s, const struct peer_result *r)
{
    char name[ADDR_TEXT_SIZE];
    size_t named = r->silent_count < PEER_SILENT_MAX ? r->silent_count : PEER_SILENT_MAX;
    const char *hint = PEER_LONG_INDEX_HINT;
    struct buf names;

    buf_init(&names, 1024);
    for (size_t i = 0; i < named; i++) {
        if (r->silent[i].why != SCHED_LONG_INDEX)
            hint = "the same command again, later";
        addr_format(&r->silent[i].holder, name);
        buf_printf(&names, "%s%s (%s)", i > 0 ? ", " : "", name, sched_why_text(r->silent[i].why));
    }
    if (r->silent_count > named)
        buf_printf(&names, " and %zu more", r->silent_count - named);
    (void)events_fail(s->events, CLI_EXIT_INCOMPLETE, hint, "what nobody else has is missing here",
                      "no answer from %.*s", (int)names.len, buf_bytes(&names));
    buf_fini(&names);
}

/* Without this "0 files" looks as if something had gone wrong. */
static void say_why_nothing(struct batch_session *s, const struct batch_command *c)
{
    struct peer_status status;
    const char *why = "no other peer has anything";

    peer_status(s->peer, &status);
    if (!c->all && (!trust_is_on() || (c->count == 1 && c->ranges[0].first == c->ranges[0].last)))
        why = "it is here already";
    else if (trust_is_on())
        why = "what others have of the signed list is here already";
    else if (status.saw_too_large)
        why = "what others have is here already, or too large";
    else if (batch_knows(s, (struct batch_search){.others = true}))
        why = "everything that others have is here already";
    else if (status.peers == 0)
        why = "no other peer is active";
    events_say(s->events, "nothing to download: %s", why);
}

static enum cli_exit run_get(struct batch_session *s, const struct batch_command *c)
{
    struct peer_get get = {.ranges = c->ranges,
                           .count = c->count,
                           .all = c->all,
                           .serial = c->serial,
                           .has_from = c->from.n > 0};
    struct peer_result result = {0};

    enum cli_exit code = get.has_from ? find_peer(s, c->from, &get.from) : CLI_EXIT_OK;
    if (code != CLI_EXIT_OK)
        return code;
    enum di_err err = peer_get(s->peer, &get, &result);
    if (err != DI_OK)
        return code_of(err);
    if (trust_is_on() && !result.cancelled && (code = report_refused(s, &get)) != CLI_EXIT_OK)
        return code;
    if (result.failed > 0)
        return report_failures(s, c, &result);
    if (result.done == 0 && !result.cancelled && c->count > 0 && result.silent_count == 0 &&
        !batch_knows(s, (struct batch_search){.get = c, .own = true, .others = true}))
        return report_failures(s, c, &result); /* a range of which nobody has anything */
    if (result.silent_count > 0 && !result.cancelled &&
        !select_is_final(peer_modules(s->peer).catalog, &get)) { /* single numbers have failed */
        report_silent(s, &result);
        s->incomplete = s->incomplete || !c->may_fail;
    } else if (result.done + result.replaced == 0 && !result.cancelled &&
               signals_exit_code() == 0) {
        say_why_nothing(s, c);
    }
    return CLI_EXIT_OK;
}

static void run_cancel(struct batch_session *s, const struct batch_command *c)
{
    static const struct rfc_range everything = {1, UINT32_MAX};
    size_t count = peer_drop(s->peer, c->all ? &everything : c->ranges, c->all ? 1 : c->count);

    if (count == 0)
        events_say(s->events, "nothing to cancel: %s",
                   c->all ? "there is no download" : "none of them is being downloaded");
    else
        events_say(s->events, "%zu download%s cancelled", count, count == 1 ? "" : "s");
}

/* Gets the list of peers first if there is none: otherwise nobody would be asked. */
static enum cli_exit run_rfcquery(struct batch_session *s, const struct batch_command *c)
{
    struct addr from;
    struct peer_status status;
    enum cli_exit code = CLI_EXIT_OK;

    peer_status(s->peer, &status);
    if (c->from.n > 0)
        code = find_peer(s, c->from, &from);
    else if (!s->asked_server && status.peers == 0)
        code = code_of(peer_pquery(s->peer, TIMEOUT_US));
    if (code != CLI_EXIT_OK)
        return code;
    enum di_err err = peer_rfcquery(s->peer, c->from.n > 0 ? &from : NULL, TIMEOUT_US);
    return err == DI_OK ? CLI_EXIT_OK : CLI_EXIT_INCOMPLETE;
}

/* ---- all commands ---------------------------------------------------------------------------- */

static enum cli_exit run_wait(struct batch_session *s, const struct batch_command *c)
{
    struct peer_status status;
    enum di_err err = c->rfcs ? peer_wait_rfcs(s->peer, c->number, c->time_us)
                              : peer_wait_peers(s->peer, c->number, c->time_us);
    if (err != DI_TIMEOUT)
        return code_of(err);
    peer_status(s->peer, &status);
    return events_fail(s->events, CLI_EXIT_INCOMPLETE, "p2pdi peers", di_err_text(err),
                       "wait: %zu of %" PRIu64 " %s are there",
                       c->rfcs ? status.held : status.peers, c->number, c->rfcs ? "RFCs" : "peers");
}

/* A peer that nobody can find need not serve. The server may start later: the peer tries again. */
static enum cli_exit run_hold(struct batch_session *s)
{
    enum cli_exit code = CLI_EXIT_OK;

    if (!s->manual && !peer_is_registered(s->peer))
        code = code_of(peer_register(s->peer, TIMEOUT_US));
    if (code == CLI_EXIT_RS)
        events_say(s->events, "serving without it; trying again");
    else if (code != CLI_EXIT_OK)
        return code;
    enum input_event ev = s->input == NULL ? input_sleep(INT64_MAX) : input_wait_end(s->input);
    if (ev == INPUT_END)
        events_say(s->events, "hold ends, because standard input has ended; with </dev/null it "
                              "goes on until a signal comes");
    return ev == INPUT_TOO_LONG ? batch_input_too_long(s->events) : CLI_EXIT_OK;
}

static enum cli_exit run_verb(struct batch_session *s, const struct batch_command *c)
{
    switch (c->verb) {
    case BATCH_REGISTER:
        return code_of(peer_register(s->peer, TIMEOUT_US));
    case BATCH_LEAVE:
        return code_of(peer_leave(s->peer, TIMEOUT_US));
    case BATCH_KEEPALIVE:
        return code_of(peer_keepalive(s->peer, TIMEOUT_US));
    case BATCH_PQUERY:
        return code_of(peer_pquery(s->peer, TIMEOUT_US));
    case BATCH_RFCQUERY:
        return run_rfcquery(s, c);
    case BATCH_GET:
        return run_get(s, c);
    case BATCH_CANCEL:
        run_cancel(s, c);
        break;
    case BATCH_SYNC:
        if (!c->off)
            return code_of(peer_sync(s->peer));
        peer_sync_end(s->peer);
        break;
    case BATCH_PEERS:
    case BATCH_INDEX:
    case BATCH_TRANSFERS:
    case BATCH_STATUS:
    case BATCH_HELP:
        return batch_print(s, c);
    case BATCH_WAIT:
        return run_wait(s, c);
    case BATCH_SLEEP:
        (void)input_sleep(c->time_us);
        break;
    case BATCH_HOLD:
        return run_hold(s);
    case BATCH_QUIT:
        s->quit = true;
        break;
    case BATCH_VERBS:
        break;
    }
    return CLI_EXIT_OK;
}

/* Tells a user at a dashboard that a command has worked. A script goes on without a word. */
static void say_done(struct batch_session *s, enum batch_verb verb, bool was_registered)
{
    struct peer_status status;

    peer_status(s->peer, &status);
    if (verb == BATCH_KEEPALIVE)
        events_say(s->events, "registration renewed, TTL %u:%02u:%02u", status.ttl_s / 3600,
                   status.ttl_s / 60 % 60, status.ttl_s % 60);
    else if (verb == BATCH_SYNC)
        events_say(s->events, status.syncing ? "sync is on: s turns it off"
                              : status.pending == 0
                                  ? "sync is off"
                                  : "sync is off; its last downloads still finish (X cancels)");
    else if (verb == BATCH_LEAVE && !was_registered)
        events_say(s->events, "not registered: nothing to leave");
    else if (verb == BATCH_HELP)
        events_say(s->events, "the commands are listed in the log: 4 shows it");
}

enum cli_exit batch_run(struct batch_session *s, const struct batch_command *c)
{
    bool gets = c->verb == BATCH_GET || c->verb == BATCH_SYNC;
    bool queries = c->verb == BATCH_RFCQUERY;
    bool was_registered = s->at_prompt && peer_is_registered(s->peer);

    if (c->verb == BATCH_LEAVE || c->verb == BATCH_REGISTER)
        s->manual = c->verb == BATCH_LEAVE;
    if (s->at_prompt && (queries || c->verb == BATCH_PQUERY))
        events_forget_numbers(s->events);
    enum cli_exit code = signals_exit_or(run_verb(s, c));
    if (code != CLI_EXIT_RS) {
        s->asked_server = s->asked_server || gets || c->verb == BATCH_PQUERY ||
                          (queries && c->from.n == 0) || (c->verb == BATCH_WAIT && !c->rfcs);
        s->asked_indexes = s->asked_indexes || queries;
        s->got_documents = s->got_documents || gets;
    }
    if (s->at_prompt && code == CLI_EXIT_OK && !c->may_fail)
        say_done(s, c->verb, was_registered);
    if (s->at_prompt && c->verb == BATCH_PQUERY) /* from now on the user sees who comes and goes */
        peer_watch(s->peer);
    return c->may_fail && signals_exit_code() == 0 ? CLI_EXIT_OK : code;
}
