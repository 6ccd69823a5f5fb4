/* Gathers the facts for policy.c, and carries out its steps. The thread of a get, or the seeker. */
#include "p2pdi/peer/discover/holder_search.h"

#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/lookup.h"
#include "p2pdi/peer/download/download.h"

#include "holder_search_impl.h"

/* Without news, a get looks that often for documents, or less often if looking takes long. */
#define LOOK_EVERY_US (20 * CLOCK_US_PER_MS)
#define LOOK_SHARE 10

static struct policy_facts gather(const struct holder_search *s)
{
    struct queries *q = s->with;
    struct policy_facts f = {0};
    if (s->err == DI_OK && !stop_is_requested(&q->env->stop))
        f.lacks = s->state.gives_up ? downloads_lack_holders(q->downloads)
                                    : !select_is_final(q->catalog, s->get.what);
    if (!f.lacks)
        return f;
    f.neighbours = neighbours_survey(q->neighbours, s->state.since_us);
    f.neighbours.any_unasked = f.neighbours.any_unasked && !s->lacks_memory;
    f.neighbours.any_first_index |= f.neighbours.any_second_try && !s->get.hurries_firewalled;
    if (s->state.last == POLICY_LIST)
        f.may_answer = neighbours_may_answer(q->neighbours, s->state.only, s->needed_us);
    if (f.may_answer && s->state.has_retried && s->get.are_excused != NULL)
        f.may_answer = !s->get.are_excused(s->get.arg);
    return f;
}

static void tell_news(struct holder_search *s)
{
    if (s->err == DI_OK)
        s->err = s->get.on_news(s->get.arg, s->state.few.count == 0);
}

/* Lets the get take what is known, and waits a moment for more news than `seen`. */
static void follow_news(void *arg, uint64_t seen)
{
    struct holder_search *s = arg;
    int64_t start_us = clock_mono_us();
    tell_news(s);
    int64_t end_us = clock_mono_us(), pause_us = LOOK_SHARE * (end_us - start_us);
    pause_us = pause_us > LOOK_EVERY_US ? pause_us : LOOK_EVERY_US;
    neighbours_wait_news(s->with->neighbours, seen, end_us + pause_us);
}

enum policy_step holder_search_step(struct holder_search *s)
{
    const struct policy_facts facts = gather(s);
    enum policy_step step = policy_next(&s->state, &facts);
    if (step == POLICY_ASK || step == POLICY_RETRY) {
        struct query query = policy_query(&s->state, clock_mono_us());
        query.meanwhile = s->get.on_news != NULL ? follow_news : NULL;
        query.arg = s;
        query.limits.hurries_firewalled = s->get.hurries_firewalled;
        /* The table of neighbours keeps all other errors. */
        s->lacks_memory = query_many(s->with, &query) == DI_NOMEM;
    }
    return step;
}

/* ---- for a get ------------------------------------------------------------------------------- */

void holder_search_list_few(const struct peer_get *what, struct numbers *out)
{
    size_t count = what->all ? SIZE_MAX : 0;
    for (size_t i = 0; i < what->count && count <= LOOKUP_MAX; i++)
        count += what->ranges[i].last - what->ranges[i].first + 1;
    for (size_t i = 0; i < what->count && count <= LOOKUP_MAX; i++)
        for (uint32_t n = what->ranges[i].first; n <= what->ranges[i].last; n++)

            numbers_add(out, n);
    if (out->err != DI_OK)
        numbers_fini(out);
}

static void remove_held(struct catalog *c, struct numbers *rfcs)
{
    size_t kept = 0;
    for (size_t i = 0; i < rfcs->count; i++)
        if (!catalog_has(c, rfcs->n[i]))
            rfcs->n[kept++] = rfcs->n[i];
    rfcs->count = kept;
}

/* A failure changes nothing: the search goes on with the neighbours that are known. */
static void ask_rs(struct holder_search *s)
{
    int64_t now_us = clock_mono_us();
    const struct call_limits limits = {.deadline_us = now_us + timeout_of(WAIT_CALL),
                                       .first_us = now_us + timeout_of(WAIT_PROMPT),
                                       .stake =
                                           s->state.only == NULL ? STAKE_VERDICT : STAKE_NOTHING,
                                       .waker = s->with->env->stop.waker};
    if (neighbours_is_partial(s->with->neighbours))
        neighbours_want_all(s->with->neighbours);
    if (neighbours_refresh(s->with->neighbours, &limits, false, NULL) == DI_CANCELLED)
        s->err = DI_CANCELLED;
}

static void pause_search(struct holder_search *s)
{
    int64_t until_us = clock_mono_us() + ROUND_EVERY_US;
    while (clock_mono_us() < until_us && !stop_is_requested(&s->with->env->stop))
        follow_news(s, neighbours_news(s->with->neighbours));
}

enum di_err holder_search_for_get(struct queries *with, const struct get_search *get)
{
    const struct peer_get *what = get->what;
    struct holder_search s = {.with = with, .get = *get};
    s.state.only = what->has_from ? &what->from : NULL;
    s.state.since_us = s.needed_us = clock_mono_us();
    holder_search_list_few(what, &s.state.few);
    remove_held(with->catalog, &s.state.few);
    for (enum policy_step step = POLICY_BEGIN; step != POLICY_END;) {
        uint64_t seen = neighbours_news(with->neighbours);
        step = holder_search_step(&s);
        if (step == POLICY_LIST) {
            tell_news(&s); /* the last answer must not wait for the RS */
            ask_rs(&s);
        } else if (step == POLICY_PAUSE) {
            pause_search(&s);
        } else if (step == POLICY_AWAIT) {
            follow_news(&s, seen);
        }
    }
    numbers_fini(&s.state.few);
    return s.err;
}
