/* The table of which peers are queried for each purpose, and with what timeouts. Any thread. */
#include "p2pdi/peer/discover/purpose.h"

#include "p2pdi/common/base/clock.h"

#define SOME 4
#define MANY 48
#define ALL SIZE_MAX

struct purpose_params {
    enum timeout_kind total_timeout; /* the timeout for the complete response */
    /*
     * The timeout for the response's first bytes. If unset, total_timeout applies, unless the
     * peer's last response suggests another value (query.c, query_documents.c).
     */
    enum timeout_kind first_byte_timeout;
    bool has_first_byte_timeout;
    bool is_quick_try, has_short_firewall_timeout; /* as in struct call_limits */
    enum urgency urgency; /* how long to wait for more servers after the first response */
    enum peer_selector_kind selector_kind;
    enum turn_policy turn;
    size_t max_others; /* maximum neighbours to query besides the long-polled ones */
    size_t rows_max;
};

#define WHOLE(wait) .total_timeout = WAIT_##wait
#define FIRST(wait) .has_first_byte_timeout = true, .first_byte_timeout = WAIT_##wait
#define WHOM(kind, count) .selector_kind = PEER_SELECTOR_##kind, .max_others = (count)

/* clang-format off */
static const struct purpose_params params_by_purpose[] = {
    /* Used while a job knows no peers yet. */
    [LIST_TO_JOIN]          = {WHOLE(CALL), FIRST(PROMPT)},
    [LIST_IN_OUTAGE]        = {WHOLE(CALL), FIRST(CALL)},
    /* Every index response announces the signed list, so one row is enough. */
    [ASK_SIGNED_LIST]       = {WHOLE(PROMPT), WHOM(ALL, MANY), .rows_max = 1, .is_quick_try = true,
                               .turn = TURN_IF_NEW},
    [ASK_ANY_SIGNED_LIST]   = {WHOLE(CALL), WHOM(ALL, ALL), .rows_max = 1, .is_quick_try = true,
                               .turn = TURN_IF_MISSED},

    /* The search for holders. Most peers respond quickly, and the others get more time later. */
    [ASK_INDEX]             = {WHOLE(CALL), FIRST(PROMPT), WHOM(ALL, MANY)},
    [ASK_INDEX_AGAIN]       = {WHOLE(CALL), WHOM(FAILED, ALL)},
    [ASK_FEW]               = {WHOLE(CALL), WHOM(UNHEARD, MANY)},
    [LIST_FOR_SEARCH]       = {WHOLE(CALL), FIRST(PROMPT), .urgency = URGENCY_CORRECTNESS},
    /* Only one peer is queried, such as the holder that the user has named. */
    [ASK_NAMED]             = {WHOLE(CALL), WHOM(ALL, 1), .turn = TURN_IF_MISSED},
    [LIST_FOR_NAMED]        = {WHOLE(CALL), FIRST(PROMPT)},

    /*
     * These wait for slow servers, whose peers may have more RFCs, or a complete copy of a
     * truncated text.
     */
    [LIST_FOR_MORE]         = {WHOLE(CALL), .urgency = URGENCY_EXTRA_RESULTS},
    [LIST_FOR_VERDICT]      = {WHOLE(CALL), .urgency = URGENCY_CORRECTNESS},
    /*
     * A job compares our copies with other editions. If none looks truncated, the wait is short,
     * since a missed response costs only a warning.
     */
    [ASK_EDITIONS]          = {WHOLE(CALL), FIRST(PROMPT), WHOM(ALL, MANY), .has_short_firewall_timeout = true},
    [ASK_EDITIONS_OF_INTACT] = {WHOLE(CALL), FIRST(SILENCE), WHOM(ALL, MANY), .has_short_firewall_timeout = true},
    [ASK_EDITIONS_OF_QUEUE] = {WHOLE(CALL), FIRST(PROMPT), WHOM(ALL, MANY), .has_short_firewall_timeout = true,
                               .turn = TURN_IF_NEW},
    [ASK_ABOUT_TRUNCATED]         = {WHOLE(VERDICT), FIRST(VERDICT), WHOM(UNHEARD_OR_FAILED, MANY)},

    /* Retries at the end of a job. A machine that has timed out before gets a short timeout. */
    [LIST_LAST]             = {WHOLE(VERDICT), .urgency = URGENCY_CORRECTNESS, .is_quick_try = true},
    [LIST_LAST_QUICK]      = {WHOLE(QUICK), .urgency = URGENCY_CORRECTNESS, .is_quick_try = true},
    [ASK_LAST]              = {WHOLE(CALL), FIRST(CALL), WHOM(ALL, 1), .turn = TURN_IF_MISSED},
    [ASK_LAST_QUICK]       = {WHOLE(CALL), FIRST(QUICK), WHOM(ALL, 1), .turn = TURN_IF_MISSED},
    [ASK_LATECOMER]         = {WHOLE(CALL), FIRST(QUICK), WHOM(ALL, 1), .turn = TURN_IF_MISSED,
                               .is_quick_try = true},

    /* The periodic rounds of the "seeker" thread. */
    [LIST_FOR_UPDATES]         = {WHOLE(CALL)},
    [LIST_AFTER_FAILURE]    = {WHOLE(CALL), FIRST(PROMPT), .urgency = URGENCY_EXTRA_RESULTS},
    [ASK_UPDATES]              = {WHOLE(CALL), WHOM(NOT_POLLED, SOME)},
    /* The commands `rfcquery` and `verify` ask all neighbours. */
    [ASK_EVERYONE]          = {WHOLE(CALL), FIRST(PROMPT), WHOM(ALL, ALL), .turn = TURN_ALWAYS},
    [ASK_EVERYONE_AGAIN]    = {WHOLE(CALL), WHOM(FAILED, ALL), .turn = TURN_ALWAYS},
    /* Peers that have responded may know what a silent peer holds. */
    [ASK_ABOUT_SILENT]      = {WHOLE(CALL), FIRST(PROMPT), WHOM(KNOWN, ALL), .is_quick_try = true,
                               .turn = TURN_ALWAYS},
    /* A user is waiting for a web page or for search results. */
    [LIST_FOR_READER]       = {WHOLE(WORK)},
    [ASK_FOR_READER]        = {WHOLE(ROUND), FIRST(WORK), WHOM(ALL, MANY)},
};
/* clang-format on */

struct query purpose_make_query(enum query_purpose purpose, int64_t now_us)
{
    const struct purpose_params *row = &params_by_purpose[purpose];
    struct query query = {.selector = {.kind = row->selector_kind, .max_others = row->max_others},
                          .turn = row->turn,
                          .scope = RFC_SCOPE_OWN,
                          .limits = {.deadline_us = now_us + timeout_scaled(row->total_timeout),
                                     .rows_max = row->rows_max,
                                     .is_quick_try = row->is_quick_try,
                                     .has_short_firewall_timeout = row->has_short_firewall_timeout,
                                     .urgency = row->urgency}};

    if (row->has_first_byte_timeout)
        query.limits.first_byte_deadline_us = now_us + timeout_scaled(row->first_byte_timeout);
    return query;
}

struct call_limits purpose_limits(const struct peer_env *env, enum query_purpose purpose)
{
    struct call_limits limits = purpose_make_query(purpose, clock_mono_us()).limits;

    limits.waker = env->stop.waker;
    return limits;
}
