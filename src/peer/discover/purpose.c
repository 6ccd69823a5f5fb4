/* Tabulates whom a peer asks for each purpose, and how long it waits. Any thread. */
#include "p2pdi/peer/discover/purpose.h"

#include "p2pdi/common/base/clock.h"

#define SOME 4
#define MANY 48
#define ALL SIZE_MAX

struct row {
    enum timeout_kind whole; /* the timeout for the whole answer */
    /*
     * The timeout for the answer's first bytes. Without has_first, `whole` applies, unless the
     * peer's last answer suggests another time (query.c, query_documents.c).
     */
    enum timeout_kind first;
    bool has_first;
    bool is_quick_try, hurries_firewalled; /* as in struct call_limits */
    enum urgency stake;                    /* how long further servers get, once one has answered */
    enum peer_selector_kind whom;
    enum turn turn;
    size_t others; /* the most neighbours to ask besides the long-polled ones */
    size_t rows_max;
};

#define WHOLE(wait) .whole = WAIT_##wait
#define FIRST(wait) .has_first = true, .first = WAIT_##wait
#define WHOM(kind, count) .whom = PEER_SELECTOR_##kind, .others = (count)

/* clang-format off */
static const struct row rows[] = {
    /* A get knows no peer yet. */
    [LIST_TO_JOIN]          = {WHOLE(CALL), FIRST(PROMPT)},
    [LIST_IN_OUTAGE]        = {WHOLE(CALL), FIRST(CALL)},
    /* Each answer to a request for an index names the signed list, so one row is enough. */
    [ASK_SIGNED_LIST]       = {WHOLE(PROMPT), WHOM(ALL, MANY), .rows_max = 1, .is_quick_try = true,
                               .turn = TURN_IF_NEW},
    [ASK_ANY_SIGNED_LIST]   = {WHOLE(CALL), WHOM(ALL, ALL), .rows_max = 1, .is_quick_try = true,
                               .turn = TURN_IF_MISSED},

    /* The search for holders. Most peers answer at once, and the others get more time later. */
    [ASK_INDEX]             = {WHOLE(CALL), FIRST(PROMPT), WHOM(ALL, MANY)},
    [ASK_INDEX_AGAIN]       = {WHOLE(CALL), WHOM(FAILED, ALL)},
    [ASK_FEW]               = {WHOLE(CALL), WHOM(UNHEARD, MANY)},
    [LIST_FOR_SEARCH]       = {WHOLE(CALL), FIRST(PROMPT), .stake = URGENCY_CORRECTNESS},
    /* One peer alone is asked, such as the holder that the user has named. */
    [ASK_NAMED]             = {WHOLE(CALL), WHOM(ALL, 1), .turn = TURN_IF_MISSED},
    [LIST_FOR_NAMED]        = {WHOLE(CALL), FIRST(PROMPT)},

    /*
     * Waits for a late server, whose peers may have more RFCs, or a whole copy of a truncated text.
     */
    [LIST_FOR_MORE]         = {WHOLE(CALL), .stake = URGENCY_EXTRA_RESULTS},
    [LIST_FOR_VERDICT]      = {WHOLE(CALL), .stake = URGENCY_CORRECTNESS},
    /*
     * A get compares our copies with other editions. If none looks truncated, the wait is short,
     * since a missed answer costs only a warning.
     */
    [ASK_EDITIONS]          = {WHOLE(CALL), FIRST(PROMPT), WHOM(ALL, MANY), .hurries_firewalled = true},
    [ASK_EDITIONS_OF_WHOLE] = {WHOLE(CALL), FIRST(SILENCE), WHOM(ALL, MANY), .hurries_firewalled = true},
    [ASK_EDITIONS_OF_QUEUE] = {WHOLE(CALL), FIRST(PROMPT), WHOM(ALL, MANY), .hurries_firewalled = true,
                               .turn = TURN_IF_NEW},
    [ASK_ABOUT_CUT]         = {WHOLE(VERDICT), FIRST(VERDICT), WHOM(UNHEARD_OR_FAILED, MANY)},

    /* The retries at the end of a get. A machine that has timed out before gets a short timeout. */
    [LIST_LAST]             = {WHOLE(VERDICT), .stake = URGENCY_CORRECTNESS, .is_quick_try = true},
    [LIST_LAST_QUICK]      = {WHOLE(GLANCE), .stake = URGENCY_CORRECTNESS, .is_quick_try = true},
    [ASK_LAST]              = {WHOLE(CALL), FIRST(CALL), WHOM(ALL, 1), .turn = TURN_IF_MISSED},
    [ASK_LAST_QUICK]       = {WHOLE(CALL), FIRST(GLANCE), WHOM(ALL, 1), .turn = TURN_IF_MISSED},
    [ASK_LATECOMER]         = {WHOLE(CALL), FIRST(GLANCE), WHOM(ALL, 1), .turn = TURN_IF_MISSED,
                               .is_quick_try = true},

    /* The regular rounds of the thread "seeker". */
    [LIST_FOR_NEWS]         = {WHOLE(CALL)},
    [LIST_AFTER_FAILURE]    = {WHOLE(CALL), FIRST(PROMPT), .stake = URGENCY_EXTRA_RESULTS},
    [ASK_NEWS]              = {WHOLE(CALL), WHOM(NOT_POLLED, SOME)},
    /* The commands `rfcquery` and `verify` ask all neighbours. */
    [ASK_EVERYONE]          = {WHOLE(CALL), FIRST(PROMPT), WHOM(ALL, ALL), .turn = TURN_ALWAYS},
    [ASK_EVERYONE_AGAIN]    = {WHOLE(CALL), WHOM(FAILED, ALL), .turn = TURN_ALWAYS},
    /* Those that have answered may know what a silent peer has. */
    [ASK_ABOUT_SILENT]      = {WHOLE(CALL), FIRST(PROMPT), WHOM(KNOWN, ALL), .is_quick_try = true,
                               .turn = TURN_ALWAYS},
    /* Somebody waits for a web page or for the hits of a search. */
    [LIST_FOR_READER]       = {WHOLE(WORK)},
    [ASK_FOR_READER]        = {WHOLE(ROUND), FIRST(WORK), WHOM(ALL, MANY)},
};
/* clang-format on */

struct query purpose_query(enum purpose purpose, int64_t now_us)
{
    const struct row *row = &rows[purpose];
    struct query query = {.whom = {.kind = row->whom, .others = row->others},
                          .turn = row->turn,
                          .scope = RFC_SCOPE_OWN,
                          .limits = {.deadline_us = now_us + timeout_scaled(row->whole),
                                     .rows_max = row->rows_max,
                                     .is_quick_try = row->is_quick_try,
                                     .should_hurry_firewalled = row->hurries_firewalled,
                                     .urgency = row->stake}};

    if (row->has_first)
        query.limits.first_byte_us = now_us + timeout_scaled(row->first);
    return query;
}

struct call_limits purpose_limits(const struct peer_env *env, enum purpose purpose)
{
    struct call_limits limits = purpose_query(purpose, clock_mono_us()).limits;

    limits.waker = env->stop.waker;
    return limits;
}
