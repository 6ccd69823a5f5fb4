/* Finds other peers and, with --trust, their newest signed list. Runs on the job's thread. */
#include "job.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/peer/join/rs_client.h"

/* Asks the servers for peers, and registers first if `joining` is set. */
static enum di_err query_servers(struct get_context *g, bool joining, enum query_purpose purpose)
{
    const int64_t start_us = clock_mono_us();
    enum di_err err = DI_OK;
    if (joining) {
        registrar_begin_registration(g->registrar);
        /*
         * Wait for registration, so that the server omits this peer from the list. get_await_registration
         * reports any failure.
         */
        err =
            registrar_await_registration(g->registrar, clock_mono_us() + timeout_scaled(WAIT_JOIN));
    }
    if (err == DI_REFUSED)
        return err;
    const bool was_unreachable = err == DI_UNREACHABLE;
    struct call_limits limits = purpose_limits(g->env, purpose);
    limits.deadline_us -= clock_mono_us() - start_us; /* subtract the time that REGISTER took */
    err = neighbours_refresh(g->neighbours, &limits, false, NULL);
    if (was_unreachable && err == DI_OK) /* the network came back after REGISTER failed */
        registrar_begin_registration(g->registrar);
    return err;
}

/* Asks the servers for peers. Retries during a network outage, unless `once` is set. */
static enum di_err find_peers(struct get_context *g, bool joining, bool once)
{
    int64_t until_us = clock_mono_us() + SCHED_OUTAGE_US;
    enum di_err err = query_servers(g, joining, LIST_TO_JOIN);
    bool has_warned = false;
    while ((err == DI_TIMEOUT || err == DI_UNREACHABLE) && !once &&
           rs_client_survey(g->rs).has_address && clock_mono_us() < until_us) {
        if (!has_warned)
            log_write(LOG_WARN, "the registration server is not responding: %s; retrying for %d s",
                      di_err_text(err), (int)(SCHED_OUTAGE_US / CLOCK_US_PER_S));
        has_warned = true;
        if (stop_sleep(&g->env->stop, clock_mono_us() + CLOCK_US_PER_S) != DI_OK)
            return DI_CANCELLED;
        err = query_servers(g, joining, LIST_IN_OUTAGE);
    }
    return err;
}

enum di_err get_begin_registration(struct get_context *g, bool once, bool *joining)
{
    *joining = !g->env->cfg.is_download_only && !registrar_is_registered(g->registrar);
    if (neighbours_active_count(g->neighbours) == 0) {
        enum di_err err = find_peers(g, *joining, once);
        if (err != DI_OK) {
            *joining = false;
            (void)rs_report_error(g->rs, "cannot join the network", err);
        }
        if (err != DI_OK && neighbours_active_count(g->neighbours) == 0)
            return err;
    } else if (*joining) {
        registrar_begin_registration(g->registrar);
    }
    return stop_is_requested(&g->env->stop) ? DI_CANCELLED : DI_OK;
}

void get_await_registration(struct get_context *g)
{
    enum di_err err =
        registrar_await_registration(g->registrar, clock_mono_us() + timeout_scaled(WAIT_CALL));
    (void)rs_report_error(g->rs, "registration failed", err);
}

/* ---- the signed list ------------------------------------------------------------------------- */

static void request_signed_list(struct get_context *g, enum query_purpose purpose)
{
    const struct query query = purpose_make_query(purpose, clock_mono_us());
    (void)query_many(g->queries, &query);
}

void job_await_signed_list(const struct get_job *job)
{
    struct get_context *g = job->ctx;
    uint64_t seen = neighbours_event_count(g->neighbours);
    while (trust_is_on() && g->checked_list_serial < trust_serial() &&
           !stop_is_requested(&g->env->stop)) {
        neighbours_wait_event(g->neighbours, seen, clock_mono_us() + CLOCK_US_PER_S);
        seen = neighbours_event_count(g->neighbours);
    }
}

/* Asks a few neighbours for the signed list. If none has one, asks all with a longer timeout. */
static void fetch_newest_signed_list(const struct get_job *job)
{
    struct get_context *g = job->ctx;

    if (neighbours_list_is_partial(g->neighbours))
        (void)purpose_query_servers(g->queries, LIST_FOR_MORE);
    request_signed_list(g, ASK_SIGNED_LIST);
    if (trust_serial() == 0) {
        (void)purpose_query_servers(g->queries, LIST_TO_JOIN);
        request_signed_list(g, ASK_ANY_SIGNED_LIST);
    }
    job_await_signed_list(job);
}

/* ---- the phase ------------------------------------------------------------------------------- */

enum di_err job_await_peers(const struct get_job *job)
{
    struct get_context *g = job->ctx;
    bool has_asked = false;

    while (!stop_is_requested(&g->env->stop) && !job_is_cancelled(job)) {
        const uint64_t seen = neighbours_event_count(g->neighbours);

        if (!g->saved_queue.awaits_user && neighbours_active_count(g->neighbours) > 0)
            return DI_OK;
        if (g->saved_queue.awaits_user || has_asked) {
            neighbours_wait_event(g->neighbours, seen, clock_mono_us() + CLOCK_US_PER_S);
        } else {
            (void)purpose_query_servers(g->queries, LIST_FOR_MORE);
            has_asked = true;
        }
    }
    return DI_CANCELLED;
}

enum di_err job_find_peers(struct get_job *job)
{
    struct get_context *g = job->ctx;
    const bool knows_holder = job->request.has_from;
    const bool asks_rs = neighbours_active_count(g->neighbours) == 0;
    const int64_t asked_us = clock_mono_us();
    enum di_err err = DI_OK;

    if (!job_needs_search(job))
        return DI_OK;
    if (!job_is_restored(job))
        err = get_begin_registration(g, knows_holder, &job->is_joining);
    else if (!knows_holder) /* an undo waits indefinitely for peers, and does not register */
        err = job_await_peers(job);
    if (err == DI_CANCELLED || (err != DI_OK && !knows_holder))
        return err;
    job->joined_at_us = clock_mono_us();
    if (asks_rs && !job_is_restored(job))
        job->server_latency_us = job->joined_at_us - asked_us;
    if (trust_is_on())
        fetch_newest_signed_list(job);
    return stop_is_requested(&g->env->stop) ? DI_CANCELLED : DI_OK;
}
