/*
 * Copies the facts that decide a get's exit status from the catalog and the signed list. The get's
 * thread.
 */
#include "job.h"

#include "p2pdi/library/companion/trust.h"

/* Summarises the numbers, and frees them. Sets *err if there was no memory for all of them. */
static struct rfc_summary take_summary(struct numbers *rfcs, enum di_err *err)
{
    if (numbers_sort(rfcs) != DI_OK)
        *err = DI_NOMEM;
    const struct rfc_summary summary = rfc_summary_of(rfcs);

    numbers_fini(rfcs);
    return summary;
}

static enum di_err compare_with_list(struct catalog *catalog, const struct peer_get *what,
                                     struct list_facts *out)
{
    struct numbers not_taken = {0}, differing = {0}, lacking = {0}, unlisted = {0};

    *out = (struct list_facts){
        .is_on = true, .is_strict = trust_is_strict(), .serial = trust_serial()};
    select_untrusted(catalog, what, &not_taken);
    for (size_t i = 0; i < not_taken.count; i++) {
        if (trust_allows(not_taken.n[i], NULL))
            numbers_add(&differing, not_taken.n[i]);
        else
            out->left_out++;
    }
    select_listed(catalog, what, &lacking);
    out->is_whole = lacking.count == 0;
    numbers_remove(&lacking, &differing);
    for (size_t i = 0; i < what->count; i++) {
        const uint32_t rfc = what->ranges[i].first;

        if (rfc == what->ranges[i].last && !trust_allows(rfc, NULL) && !catalog_has(catalog, rfc))
            numbers_add(&unlisted, rfc);
    }
    for (enum companion c = 0; c < COMPANION_COUNT; c++)
        if (trust_judge(SUMS_COMPANION(c), NULL) == TRUST_RIGHT)
            out->companions |= 1U << c;

    enum di_err err = not_taken.err;

    numbers_fini(&not_taken);
    out->differing = take_summary(&differing, &err);
    out->lacking = take_summary(&lacking, &err);
    out->unlisted = take_summary(&unlisted, &err);
    return err;
}

struct row_search {
    struct peer_get ranges; /* only the ranges of the get, without `all` */
    struct get_snapshot *out;
};

static bool note_row(void *arg, const struct rfc_entry *e)
{
    const struct row_search *search = arg;
    struct get_snapshot *out = search->out;
    const bool is_wanted = select_means(&search->ranges, e->rfc);

    if (is_wanted && e->own)
        out->has_wanted = true;
    if (is_wanted && !e->own)
        out->is_wanted_offered = true;
    if (!e->own)
        out->is_any_offered = true;
    return search->ranges.count > 0 || !out->is_any_offered;
}

static uint32_t find_absent(struct getter *g, const struct peer_get *what)
{
    for (size_t i = 0; i < what->count; i++)
        for (uint32_t rfc = what->ranges[i].first; rfc <= what->ranges[i].last; rfc++)
            if (!catalog_has(g->catalog, rfc))
                return rfc;
    return 0;
}

static uint32_t find_too_large(struct getter *g, const struct peer_get *what)
{
    for (size_t i = 0; i < ENV_TOO_LARGE_MAX; i++) {
        const uint32_t rfc = g->env->too_large[i];
        const bool is_wanted = rfc != 0 && select_means(what, rfc) && trust_allows(rfc, NULL);

        if (is_wanted && !catalog_has(g->catalog, rfc))
            return rfc;
    }
    return 0;
}

/*
 * Finds the peers that have not answered, and that may have a whole copy of an RFC whose local text
 * looks truncated. Puts each into out->cut, with one such RFC.
 */
static void find_cut(const struct get_job *job, struct get_snapshot *out)
{
    struct numbers cut = {0};

    job_list_doubtful(job, &cut);
    for (size_t i = 0; i < job->missed.count && cut.count > 0; i++) {
        const struct missed_peer *peer = &job->missed.list[i];
        uint32_t rfc = cut.n[0];

        if (peer->holds[0] != '\0')
            rfc = holds_find(peer->holds, &cut);
        if (peer->state.is_silent && rfc != 0 && out->cut_count < PEER_SILENT_MAX)
            out->cut[out->cut_count++] = (struct holding){.rfc = rfc, .holder = peer->state.addr};
    }
    numbers_fini(&cut);
}

enum di_err job_take_snapshot(const struct get_job *job, struct get_snapshot *out)
{
    struct getter *g = job->with;
    const struct peer_get *what = &job->what;
    const struct silent_peers *silent = &job->gaps.silent;
    struct row_search search = {.ranges = {.ranges = what->ranges, .count = what->count},
                                .out = out};

    *out = (struct get_snapshot){.result = job->wait.result,
                                 .gaps = job->gaps,
                                 .peers = neighbours_active(g->neighbours),
                                 .has_other_formats = g->env->has_other_formats,
                                 .first_absent = find_absent(g, what),
                                 .too_large = find_too_large(g, what)};
    out->result.silent_count =
        silent->unheard.count + silent->firewalled.count + silent->excused.count;
    /* If every peer is silent, the get cannot claim that nobody has the failed documents. */
    if (out->result.silent_count > 0 && out->result.silent_count >= out->peers)
        out->result.nobody = 0;
    if (out->result.silent_count > 0 && !what->has_from)
        find_cut(job, out);
    if (out->result.done == 0)
        catalog_walk(g->catalog, RFC_SCOPE_ALL, NULL, note_row, &search);
    else
        out->has_wanted = out->is_wanted_offered = out->is_any_offered = true;
    if (!trust_is_on())
        return DI_OK;
    return compare_with_list(g->catalog, what, &out->list);
}
