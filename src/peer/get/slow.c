/*
 * Decides when a get stops waiting for indexes that arrive slowly. It excuses such a peer by its
 * server's word, as it does a silent one. The get's thread.
 */
#include "job.h"

#include "p2pdi/common/base/timeout.h"

struct editions {
    const struct peer_get *what;
    uint32_t rfc;
    struct sha256 sha256; /* of the first row of that RFC */
    bool differ;
};

static bool compare_row(void *arg, const struct rfc_entry *e)
{
    struct editions *seen = arg;

    if (e->rfc != seen->rfc) {
        seen->rfc = e->rfc;
        seen->sha256 = e->sha256;
    } else if (!sha256_equal(&e->sha256, &seen->sha256) && select_means(seen->what, e->rfc)) {
        seen->differ = true;
    }
    return !seen->differ;
}

/* Does the get know of a flaw or a dispute? Then each peer's edition counts. */
static bool has_doubts(const struct get_job *job)
{
    struct editions seen = {.what = &job->what};
    struct numbers cut = {0};

    catalog_walk(job->with->catalog, RFC_SCOPE_ALL, NULL, compare_row, &seen);
    if (seen.differ)
        return true;
    job_list_cut(job->with, &job->what, &cut);
    const bool has_cut = cut.count > 0 || cut.err != DI_OK;

    numbers_fini(&cut);
    return has_cut;
}

/*
 * Keeps only the peers for whose indexes the get waits, as if they were silent. Returns false if
 * there is none, or if one has not had the time that a silent peer gets.
 */
static bool keep_overdue(struct missed_peers *m)
{
    const int64_t due_us = clock_mono_us() - timeout_of(WAIT_CONNECT_HOLDER);
    size_t kept = 0;

    for (size_t i = 0; i < m->count; i++) {
        struct missed_neighbour *state = &m->list[i].state;

        if (state->asking_us == 0 || state->is_latecomer || state->is_slow)
            continue;
        if (state->asking_us > due_us)
            return false;
        state->is_silent = true;
        state->outcome = DI_TIMEOUT;
        m->list[kept++] = m->list[i];
    }
    m->count = kept;
    return kept > 0;
}

static bool has_all_downloads(const struct get_job *job)
{
    return downloads_pending(job->with->downloads) == 0 &&
           waits_result(job->with->waits, &job->wait).failed == 0;
}

bool job_excuse_slow(struct get_job *job)
{
    struct getter *g = job->with;
    const int64_t now_us = clock_mono_us();
    struct missed_peers m = {0};

    if (now_us < job->slow_us || g->env->sink.list_bytes == 0 || !select_believes_holds() ||
        job->what.has_from || !has_all_downloads(job))
        return false;
    bool excuses = missed_list(g, &job->what, job->fresh_us, &m) == DI_OK && keep_overdue(&m);

    if (excuses) {
        /* The pauses grow, since the servers' answers may share a thin link with the index. */
        job->slow_us = now_us + (now_us - job->search_us) / 2;
        missed_ask_holds(g, &job->what, &m, &job->told);
    }
    for (size_t i = 0; i < m.count && excuses; i++)
        excuses = !missed_may_have_more(&m.list[i]);
    excuses = excuses && !has_doubts(job);
    for (size_t i = 0; i < m.count && excuses; i++)
        neighbours_excuse_slow(g->neighbours, &m.list[i].state.addr, job->fresh_us);
    missed_fini(&m);
    return excuses;
}
