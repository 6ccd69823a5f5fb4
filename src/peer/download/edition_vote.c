/*
 * Compares a downloaded document with the other offered editions, by its text and by a vote of the
 * holders. Runs on a session's thread.
 */
#include "edition_vote.h"

#include "p2pdi/library/companion/trust.h"
#include "p2pdi/rfc/metadata/verdict.h"

#include <stdlib.h>

/* Has the user restricted the document to a single holder? */
static bool is_pinned_to_holder(struct session *s, const struct transfer *t)
{
    lock_acquire(&s->owner->lock);
    bool is_named = !sched_allows_any_holder(s->pool->sched, s->conn_id, t->request.id);
    lock_release(&s->owner->lock);
    return is_named;
}

/*
 * Examines the downloaded document, all[0], for evidence of which edition is correct. An unreadable
 * file counts as flawless, so that it is not downloaded again for examination. Returns a buffer
 * with the contents, which the caller frees.
 */
static char *examine_document(const struct transfer *t, struct edition_candidate *all, size_t count)
{
    const size_t len = (size_t)t->request.size_bytes;
    char *text = t->request.size_bytes <= VERDICT_TEXT_MAX ? malloc(len + 1) : NULL;

    if (text != NULL && library_part_read(t->part, text) == DI_OK) {
        verdict_examine_rfc(t->request.rfc, all, count, 0, (struct slice){text, len});
    } else {
        all[0].evidence.text_state = TEXT_ENDS_PROPERLY;
        all[0].evidence.needs_rereading = false;
    }
    return text;
}

bool edition_vote_is_won(struct session *s, const struct transfer *t)
{
    struct downloads *d = s->owner;
    struct edition_candidate all[VERDICT_CANDIDATES_MAX];

    if (is_pinned_to_holder(s, t))
        return true;
    if (trust_is_on() && trust_check(t->request.rfc, &t->request.edition_sha256) == TRUST_OK)
        return true;
    d->events.await_first_indexes(d->events.arg, &t->holder, t->start_us);
    lock_acquire(&d->lock);
    size_t count = sched_candidates(s->pool->sched, s->conn_id, t->request.id, all);
    lock_release(&d->lock);
    if (count < 2)
        return true;
    char *text = examine_document(t, all, count);
    size_t chosen = verdict_choose(all, count);
    lock_acquire(&d->lock);
    sched_on_verdict(s->pool->sched, s->conn_id, t->request.id, all, count, chosen);
    lock_release(&d->lock);
    if (chosen == 0 && verdict_is_by_vote(all, count, chosen)) {
        waits_on_voted(d->deps.waits, t->request.rfc);
        emit(d->env,
             (struct peer_event){
                 .kind = PEER_EV_VOTED, .rfc = t->request.rfc, .candidates = all, .count = count});
    }
    free(text);
    return chosen == 0;
}
