/* Asks neighbours one at a time, notes how that went, and lets threads wait for the answers. */
#include "neighbours_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/join/rs_client.h"

#include "policy.h"

#include <string.h>

static void begin_locked(struct neighbour *e, struct claim *out)
{
    const bool was_unreached = e->outcome == DI_TIMEOUT || e->outcome == DI_UNREACHABLE;
    out->is_silent = was_unreached && !e->was_hurried && !e->has_untried_tunnel;
    e->has_untried_tunnel = false;
    out->hurries_firewalled = out->hurries_firewalled && neighbour_is_firewalled(e);
    out->connect_us = policy_connect_us(e);
    if (out->hurries_firewalled)
        out->connect_us =
            e->is_tunnelled ? timeout_of(WAIT_GLANCE) : timeout_for(NULL, STAKE_NOTHING);
    if (out->hurries_firewalled &&
        e->was_hurried) /* a second hurried tunnel would only cost the server */
        out->connect_us = 0;
    out->asked_before_us = e->asked_us;
    e->asked_us = out->asked_us = clock_mono_us();
    memcpy(out->since, e->version, sizeof(out->since));
}

/* Notes how a question has ended. */
static void end_locked(struct neighbours *n, struct neighbour *e, enum di_err outcome,
                       const struct claim *claim)
{
    int64_t now_us = clock_mono_us();
    lock_assert_held(&n->lock);
    if (outcome == DI_OK || outcome == DI_BUSY)
        e->heard_us = now_us;
    else if (claim->heard && e->outcome == DI_OK) /* only once, or it could keep a get forever */
        e->heard_us = now_us - timeout_of(WAIT_CALL); /* its last bytes came then */
    if (outcome != DI_OK)
        e->owes_index = true;
    else if (e->owes_index || e->first_heard_us == 0 || e->index == INDEX_ASKING)
        e->arrived_us = now_us;
    if (outcome == DI_OK && e->first_heard_us == 0)
        e->first_heard_us = now_us;
    if (outcome == DI_OK)
        n->heard_us = now_us;
    e->is_awaited = e->is_awaited && outcome != DI_OK;
    e->outcome = outcome;
    e->is_tunnelled = net_route_is_tunnel(&e->addr);
    e->was_hurried = (outcome == DI_TIMEOUT || outcome == DI_NO_TUNNEL) &&
                     claim->hurries_firewalled && e->row.tunnel.tag != 0;
}

enum di_err neighbours_claim(struct neighbours *n, const struct addr *a, struct claim *out)
{
    enum di_err err = DI_OK;
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    if (e == NULL || !neighbour_is_usable(e)) {
        err = DI_ACCESS;
    } else if (neighbour_is_being_asked(e)) {
        err = DI_IN_USE;
    } else {
        e->index = policy_index_after(e->index, INDEX_ON_ASK);
        begin_locked(e, out);
    }
    lock_release(&n->lock);
    return err;
}

void neighbours_unclaim(struct neighbours *n, const struct addr *a, enum di_err outcome,
                        const struct claim *claim)
{
    bool was_new = false, has_failed = false, is_back = false, has_left = false;
    const size_t progress = neighbours_progress(n);
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    if (e != NULL) {
        if (outcome != DI_CANCELLED) {
            was_new = neighbour_is_new(e);
            if (outcome != DI_OK ||
                claim->knows_polls) /* after a failure it may be another program */
                e->futile_polls = 0;
            else if (claim->is_futile && (!claim->is_whole || claim->rows <= e->rows))
                e->futile_polls++;
            e->rows = claim->rows + (claim->is_whole ? 0 : e->rows);
            e->is_behind = policy_is_behind(e->rows, progress);
            if (e->index == INDEX_ASKING)
                e->first_rows = claim->rows;
            is_back = outcome == DI_OK && e->outcome == DI_REFUSED;
            has_failed = outcome != DI_OK && outcome != e->outcome;
            end_locked(n, e, outcome, claim);
            if (outcome == DI_OK)
                e->owes_index = false;
        } else if (claim->is_dropped) {
            /* A search that relied on this question has to ask itself. */
            e->asked_us = claim->asked_before_us;
        }
        has_left = !e->listed && !e->named;
        changes_copy_version(e->version, slice_of(e->index == INDEX_LAPSED ? "" : claim->since));
        e->index =
            policy_index_after(e->index, outcome == DI_OK ? INDEX_ON_ANSWER : INDEX_ON_NO_ANSWER);
        neighbours_release_locked(n, e);
    }
    lock_release(&n->lock);
    if (has_left) /* its answer was merged after that */
        catalog_drop_holder(n->with.catalog, a);
    if (has_failed) {
        char name[ADDR_TEXT_SIZE];
        addr_format(a, name);
        log_write(outcome == DI_LONG_INDEX ? LOG_WARN : LOG_INFO, "no index from %s: %s", name,
                  di_err_text(outcome));
    }
    if (is_back)
        downloads_holder_back(n->with.downloads, a);
    else if (outcome == DI_OK)
        downloads_holder_heard(n->with.downloads, a);
    if (was_new)
        neighbours_tell_news(n);
}

enum di_err neighbours_lookup_begin(struct neighbours *n, const struct addr *a, struct claim *out)
{
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    bool is_usable = e != NULL && neighbour_is_usable(e);
    if (is_usable)
        begin_locked(e, out);
    lock_release(&n->lock);
    return is_usable ? DI_OK : DI_ACCESS;
}

void neighbours_lookup_end(struct neighbours *n, const struct addr *a, enum di_err outcome,
                           const struct claim *claim)
{
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    bool is_back = e != NULL && outcome == DI_OK && neighbour_has_failed(e);
    const bool has_left = e == NULL || (!e->listed && !e->named);
    if (e != NULL && outcome != DI_CANCELLED) {
        end_locked(n, e, outcome, claim);
        if (outcome == DI_OK) /* it says nothing about documents that were wanted later */
            e->heard_us = claim->asked_us;
    }
    lock_release(&n->lock);
    if (has_left)
        catalog_drop_holder(n->with.catalog, a);
    if (is_back)
        downloads_holder_back(n->with.downloads, a);
    neighbours_tell_news(n);
}

bool neighbours_may_poll(struct neighbours *n, const struct addr *a)
{
    enum { FUTILE_MAX = 3 }; /* a p2pdi that restarts may cause two */
    lock_acquire(&n->lock);
    const struct neighbour *e = neighbours_find_locked(n, a);
    const bool may = e != NULL && e->futile_polls < FUTILE_MAX;
    lock_release(&n->lock);
    return may;
}

int64_t neighbours_set_polled(struct neighbours *n, const struct addr *a, bool polled)
{
    lock_acquire(&n->lock);
    struct neighbour *e = neighbours_find_locked(n, a);
    int64_t asked_us = e != NULL ? e->asked_us : 0;
    if (e != NULL)
        e->polled = polled;
    lock_release(&n->lock);
    return asked_us;
}

size_t neighbours_asked(struct neighbours *n, const struct addr *only, struct sched_tried *out,
                        size_t max)
{
    size_t count = 0;
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        if (only != NULL ? !addr_equal(only, &e->addr) : neighbour_is_new(e) && e->heard_us == 0)
            continue;
        enum sched_why why = e->outcome == DI_OK ? SCHED_NOT_FOUND : catalog_why(e->outcome);
        if (e->distrusted)
            why = SCHED_SHUNNED;
        else if (only != NULL && !neighbour_is_usable(e))
            why = SCHED_UNREACHABLE;
        if (count < max)
            out[count] = (struct sched_tried){.holder = e->addr, .why = why};
        count++;
    }
    lock_release(&n->lock);
    return count;
}

size_t neighbours_unanswered(struct neighbours *n, int64_t since_us, size_t *answered,
                             struct sched_tried *out, size_t max)
{
    size_t count = 0;
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        if (e->outcome == DI_OK && e->heard_us >= since_us)
            ++*answered;
        else if (neighbour_is_usable(e) && e->asked_us != 0 && count < max)
            out[count++] = (struct sched_tried){
                e->addr, e->outcome == DI_OK ? SCHED_TIMEOUT : catalog_why(e->outcome)};
    }
    lock_release(&n->lock);
    return count;
}

/* ---- waiting for answers --------------------------------------------------------------------- */

void neighbours_tell_news(struct neighbours *n)
{
    lock_acquire(&n->lock);
    n->news++;
    cond_broadcast(&n->more_news);
    lock_release(&n->lock);
}

uint64_t neighbours_news(struct neighbours *n)
{
    lock_acquire(&n->lock);
    uint64_t news = n->news;
    lock_release(&n->lock);
    return news;
}

void neighbours_wait_news(struct neighbours *n, uint64_t seen, int64_t until_us)
{
    lock_acquire(&n->lock);
    while (n->news == seen && cond_wait_until(&n->more_news, &n->lock, until_us))
        continue;
    lock_release(&n->lock);
}

size_t neighbours_silent(struct neighbours *n, const struct addr *only, struct sched_tried *out,
                         size_t max)
{
    size_t count = 0;
    lock_acquire(&n->lock);
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        if (!neighbour_is_silent(e) || !neighbour_is_usable(e) ||
            (only != NULL && !addr_equal(only, &e->addr)))
            continue;
        if (count < max)
            out[count] = (struct sched_tried){.holder = e->addr, .why = catalog_why(e->outcome)};
        count++;
    }
    lock_release(&n->lock);
    return count;
}

static void tell_awaited(const struct addr *a, enum di_err outcome, int64_t left_us)
{
    char name[ADDR_TEXT_SIZE];
    addr_format(a, name);
    log_write(LOG_WARN, "waiting for %s: %s; giving it %d s more", name, di_err_text(outcome),
              (int)(left_us / CLOCK_US_PER_S) + 1);
}

bool neighbours_may_answer(struct neighbours *n, const struct addr *only, int64_t since_us)
{
    int64_t now_us = clock_mono_us(), left_us = 0;
    bool is_online = false, any = false;
    struct neighbour told = {0};
    for (size_t i = 0; i < rs_client_count(n->with.rs); i++)
        is_online = is_online || rs_client_is_heard(n->with.rs, i);
    lock_acquire(&n->lock);
    int64_t newest_us = since_us;
    for (const struct neighbour *e = n->table; e != NULL; e = e->hh.next)
        newest_us = e->first_heard_us > newest_us ? e->first_heard_us : newest_us;
    for (struct neighbour *e = n->table; e != NULL; e = e->hh.next) {
        const int64_t usual_us = policy_await_until_us(e, since_us, n->heard_us, is_online);
        const int64_t tunnel_us = policy_await_tunnel_until_us(e, since_us, newest_us);
        int64_t left = (usual_us > tunnel_us ? usual_us : tunnel_us) - now_us;
        if (left <= 0 || !neighbour_is_usable(e) || (only != NULL && !addr_equal(only, &e->addr)))
            continue;
        any = true;
        if (e->is_awaited || now_us - since_us < timeout_of(WAIT_TELL_AWAITED))
            continue;
        e->is_awaited = true;
        told = *e;
        left_us = left;
    }
    lock_release(&n->lock);
    if (left_us > 0)
        tell_awaited(&told.addr, told.outcome, left_us);
    return any;
}

/* Returns until when a neighbour that has yet to answer for the first time may vote; 0: none. */
static int64_t votes_until_us(struct neighbours *n, const struct addr *holder, int64_t start_us)
{
    int64_t first_us = start_us, last_us = 0; /* when they were asked */
    bool any = false;
    lock_acquire(&n->lock);
    const struct neighbour *e = neighbours_find_locked(n, holder);
    const int64_t heard_us = e != NULL && e->first_heard_us != 0 ? e->first_heard_us : start_us;
    for (e = n->table; e != NULL; e = e->hh.next) {
        const bool sends_index = neighbour_is_being_asked(e);
        if (!neighbour_is_new(e) || e->heard_us != 0 || !neighbour_is_usable(e))
            continue;
        any = any || e->partner || sends_index;
        if (sends_index && e->asked_us < first_us)
            first_us = e->asked_us;
        /* In a class, long round trips come from full links. No download waits them out. */
        if ((!sends_index || n->active < SCHED_CLASS_MIN) && e->asked_us > last_us &&
            !neighbour_is_firewalled(e))
            last_us = e->asked_us;
    }
    lock_release(&n->lock);
    const int64_t slow_us = any ? policy_await_others_until_us(first_us, heard_us, start_us) : 0;
    const int64_t far_us = last_us + timeout_for(&n->env->sink.rtt, STAKE_MORE);
    return last_us != 0 && far_us > slow_us ? far_us : slow_us;
}

void neighbours_await_answers(struct neighbours *n, const struct addr *holder, int64_t start_us)
{
    uint64_t news = neighbours_news(n);
    while (clock_mono_us() < votes_until_us(n, holder, start_us) &&
           !stop_is_requested(&n->env->stop)) {
        neighbours_wait_news(n, news, clock_mono_us() + TIMEOUT_LOOK_US);
        news = neighbours_news(n);
    }
}
