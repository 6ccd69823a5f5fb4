/* Builds the messages of the checks in exit_status.c and exit_status_peers.c. Pure. */
#ifndef P2PDI_BATCH_EXIT_STATUS_IMPL_H
#define P2PDI_BATCH_EXIT_STATUS_IMPL_H

#include "exit_status.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/library/companion/sums.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define HINT_RETRY "run the same command again later"

/* Reports the peers and servers that did not respond, and what may be missing as a result. */
void exit_status_check_peers(const struct exit_status_input *g, struct exit_status_result *v);

/* ---- message fragments ----------------------------------------------------------------------- */

/* A message fragment. Returned by value, so a temporary is valid until the end of the statement. */
struct phrase {
    char text[400];
};

DI_PRINTF(1, 2) static inline struct phrase phrase(const char *fmt, ...)
{
    struct phrase out;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(out.text, sizeof(out.text), fmt, ap);
    va_end(ap);
    return out;
}

/* Formats at most PEER_MISSING_MAX of the ranges, such as "8001-8003, 8609 and more". */
static inline struct phrase format_ranges(const struct rfc_range *r, size_t count)
{
    struct phrase names = {""};

    for (size_t i = 0; i < count && i < PEER_MISSING_MAX; i++) {
        names = phrase("%s%s%" PRIu32, names.text, i > 0 ? ", " : "", r[i].first);
        if (r[i].last != r[i].first)
            names = phrase("%s-%" PRIu32, names.text, r[i].last);
    }
    return phrase("%s%s", names.text, count > PEER_MISSING_MAX ? " and more" : "");
}

static inline struct phrase format_rfcs(const struct rfc_summary *rfcs)
{
    return format_ranges(rfcs->ranges, rfcs->range_count);
}

static inline struct phrase format_missing_count(const struct rfc_summary *rfcs)
{
    return phrase("%zu %s missing", rfcs->count, rfcs->count == 1 ? "RFC is" : "RFCs are");
}

static inline struct phrase format_peer(const struct addr *peer)
{
    struct phrase name = {""};

    addr_format(peer, name.text);
    return name;
}

static inline struct phrase describe_signed_list(const struct exit_status_input *g)
{
    char date[SUMS_DATE_SIZE];

    sums_format_date(g->snapshot->signed_list.serial, date);
    return phrase("the signed list dated %s", date);
}

/* Returns a hint to check the peer list. */
static inline struct phrase peers_hint(const struct exit_status_input *g, bool may_need_tunnel)
{
    return phrase("%s%s", g->in_dashboard ? EXIT_STATUS_PEERS_HINT : "p2pdi peers",
                  may_need_tunnel ? "; " DI_TUNNEL_HINT : "");
}

/* ---- adding messages ------------------------------------------------------------------------- */

static inline struct exit_status_line *add_line(struct exit_status_result *v,
                                                enum exit_status_line_kind kind)
{
    assert(v->line_count < EXIT_STATUS_LINES_MAX);
    v->lines[v->line_count].kind = kind;
    return &v->lines[v->line_count++];
}

static inline void add_message(struct exit_status_result *v, enum exit_status_line_kind kind,
                               const char *message)
{
    struct exit_status_line *line = add_line(v, kind);

    (void)snprintf(line->message, sizeof(line->message), "%s", message);
}

/* Records a failure. If there are several, the highest exit status wins. */
static inline void add_failure(struct exit_status_result *v, enum cli_exit status, const char *what,
                               const char *why, const char *hint)
{
    problem_set(&add_line(v, EXIT_STATUS_ERROR)->error, hint, why, "%s", what);
    v->failure_code = DI_MAX(v->failure_code, status);
}

static inline void add_incomplete(struct exit_status_result *v, const char *what, const char *why,
                                  const char *hint)
{
    problem_set(&add_line(v, EXIT_STATUS_ERROR)->error, hint, why, "%s", what);
    v->is_incomplete = true;
}

#endif
