/*
 * Lists the differing editions of a document as candidates for a vote, and records the winner.
 * Pure, under the caller's lock.
 */
#include "p2pdi/rfc/metadata/verdict.h"

#include "connection.h"

#include <utlist.h>

static struct edition_candidate make_candidate(const struct wanted_doc *d, const struct edition *ed)
{
    struct edition_candidate c = {
        .size_bytes = ed->size_bytes, .sha256 = ed->sha256, .evidence = ed->evidence};
    const struct offer *o;

    DL_FOREACH2 (d->offers, o, doc_next)
        if (o->is_live && o->edition == ed)
            candidate_add_holder(&c, &o->holder->addr);
    return c;
}

size_t sched_candidates(const struct sched *s, uint32_t link, uint32_t id,
                        struct edition_candidate out[VERDICT_CANDIDATES_MAX])
{
    const struct request *r = connection_find_request(connection_find(s, link), id);
    size_t count = 0;

    if (r == NULL)
        return 0;
    out[count++] = make_candidate(r->doc, r->edition);
    for (const struct edition *ed = r->doc->editions; ed != NULL; ed = ed->next) {
        if (ed == r->edition || ed->live_offer_count == 0 || ed->evidence.flaw != FLAW_NONE)
            continue;
        struct edition_candidate c = make_candidate(r->doc, ed);
        count = candidates_add(out, count, &c);
    }
    return count;
}

void sched_on_verdict(struct sched *s, uint32_t link, uint32_t id,
                      const struct edition_candidate *all, size_t count, size_t chosen)
{
    const struct request *r = connection_find_request(connection_find(s, link), id);

    if (r == NULL)
        return;
    for (size_t i = 0; i < count; i++) {
        struct edition *ed = plan_find_edition(r->doc, all[i].size_bytes, &all[i].sha256);
        if (ed != NULL)
            ed->evidence = all[i].evidence;
        if (i == chosen)
            r->doc->vote_winner = ed;
    }
}
