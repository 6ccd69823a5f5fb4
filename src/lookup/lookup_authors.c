/* Finds the RFCs by an author. Runs on the calling thread. */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/library/companion/kind.h"
#include "p2pdi/rfc/cite/pattern.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"

struct author_query {
    struct lookup_round round;
    const struct remote_peers *peers;
    const char *name;
    struct number_set *rfcs;
    bool has_rfc_index;
};

static bool add_if_author(void *arg, const struct rfc_card *card)
{
    const struct author_query *q = arg;
    if (pattern_matches_author(slice_of(q->name), card->authors))
        (void)number_set_add(q->rfcs, card->rfc);
    return true;
}

static bool add_number(void *all, const struct card_brief *card)
{
    (void)number_set_add(all, card->rfc);
    return true;
}

static enum di_err query_cards(struct lookup *c, void *arg)
{
    struct author_query *q = arg;
    struct cards *cards = c->current_library->sources.cards;
    struct number_set all = {0};
    struct rfc_card card;
    if (cards == NULL)
        return DI_OK;
    cards_batch_reads(cards, true);
    cards_each(cards, 1, RFC_NUMBER_MAX, add_number, &all);
    for (size_t i = 0; i < all.count; i++)
        if (cards_get(cards, all.numbers[i], &card))
            (void)add_if_author(q, &card);
    cards_batch_reads(cards, false);
    q->has_rfc_index = lookup_has_rfc_index(c->current_library);
    q->rfcs->has_failed |= all.has_failed;
    c->gap_flags->has_unsigned_metadata |= c->is_trusting && !cards_are_signed(cards, CARDS_INDEX);
    number_set_fini(&all);
    return DI_OK;
}

/*
 * Downloads a peer's whole rfc-index.txt: every version supports that, and the peer does not learn
 * the author's name.
 */
static void query_peers(void *arg, size_t unused)
{
    struct author_query *q = arg;
    (void)unused;
    for (size_t i = 0; i < q->peers->count && !q->has_rfc_index; i++) {
        const struct remote_peer *p = &q->peers->items[i];
        struct buf file;
        buf_init(&file, (size_t)companion_max_bytes(COMPANION_INDEX));
        q->has_rfc_index =
            p->state != REMOTE_SILENT && p->state != REMOTE_INCAPABLE &&
            oneshot_get_companion(q->round.client, &p->addr, companion_name(COMPANION_INDEX),
                                  clock_mono_us() + timeout_scaled(WAIT_FILE), &file) == DI_OK;
        if (q->has_rfc_index)
            (void)rfc_index_txt_read(buf_slice(&file), clock_wall_s(), add_if_author, q);
        buf_fini(&file);
    }
}

enum di_err lookup_find_author(struct lookup *c, const char *name, struct number_set *out)
{
    struct author_query q = {
        .round.fanout = {.count = 1, .query = query_peers}, .name = name, .rfcs = out};
    lookup_select_for_rfc_index(c, CARDS_INDEX);
    enum di_err err = lookup_run_query(c, CARDS_INDEX | CARDS_TEXTS, query_cards, &q);
    if (err == DI_OK && !q.has_rfc_index &&
        (q.peers = lookup_get_peers(c, LOOKUP_PEERS_REQUIRED)) != NULL) {
        err = lookup_run_round(c, &q.round);
        c->gap_flags->has_unsigned_metadata |= c->is_trusting && q.has_rfc_index;
    }
    c->gap_flags->are_authors_incomplete = !q.has_rfc_index;
    return err == DI_OK && out->has_failed ? DI_NOMEM : err;
}

enum di_err lookup_by_author(struct lookup *c, const char *name, struct number_set *out,
                             struct lookup_gaps *gaps)
{
    lookup_begin_gaps(c, gaps);
    return lookup_end_gaps(c, gaps, lookup_find_author(c, name, out));
}
