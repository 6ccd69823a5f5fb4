/* See far_text.h. The threads "ask N" ask all peers at once. */
#include "p2pdi/front/setup/far_text.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/ask.h"
#include "p2pdi/common/client/at_once.h"
#include "p2pdi/common/client/lookup.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/consult/others.h"

#include <stdlib.h>

#define LOOK_US (4 * CLOCK_US_PER_S)
#define LIST_US (15 * CLOCK_US_PER_S)
#define TEXT_US (60 * CLOCK_US_PER_S)

struct looking {
    struct at_once asking;
    struct asker *asker;
    const struct peer_table *peers;
    uint32_t rfc;
    struct holding *offers; /* one for each peer; rfc 0: it has none */
    bool *is_silent;
};

static void on_found(void *arg, struct wire_index_row *row, struct slice head)
{
    (void)head;
    *(struct holding *)arg = (struct holding){row->rfc, row->holder, row->size_bytes, row->sha256};
}

/* May that text be shown? If not, its holder may have a first or a newer signed list. */
static bool is_allowed(struct asker *asker, const struct addr *peer, const struct holding *offer)
{
    struct buf list;
    if (trust_allows(offer->rfc, &offer->sha256))
        return true;
    buf_init(&list, SUMS_MAX);
    if (asker_companion(asker, peer, SUMS_FILE, clock_mono_us() + LIST_US, &list) == DI_OK)
        (void)trust_receive((struct slice){buf_bytes(&list), list.len});
    buf_fini(&list);
    return trust_allows(offer->rfc, &offer->sha256);
}

static void ask_peer(void *arg, size_t i)
{
    struct looking *l = arg;
    const struct lookup lookup = {
        .rfcs = &l->rfc, .count = 1, .head_bytes = 1, .found = on_found, .arg = &l->offers[i]};
    if (l->is_silent[i])
        return;
    enum di_err err =
        asker_look_up(l->asker, &l->peers->rows[i].addr, &lookup, clock_mono_us() + LOOK_US);
    l->is_silent[i] = err == DI_CANCELLED || err == DI_TIMEOUT;
    /* A "no" is no reason to hurry: the holder may still be reading its library. */
    if (l->offers[i].rfc != 0 && is_allowed(l->asker, &l->peers->rows[i].addr, &l->offers[i]))
        at_once_enough(&l->asking);
}

static void cancel_looking(void *arg)
{
    asker_cancel(((struct looking *)arg)->asker);
}

/* Each step has an asker of its own, since one that was cancelled stays so. */
static enum di_err begin_step(struct consult *c, struct looking *l)
{
    enum di_err err =
        asker_new(options_flag(&c->options, OPT_TRACE) ? events_trace : NULL, c->events, &l->asker);
    for (size_t i = 0; i < l->peers->count && err == DI_OK; i++)
        asker_note_peer(l->asker, &l->peers->rows[i]);
    if (err == DI_OK && !c->has_screen)
        signals_notify(cancel_looking, l);
    return err;
}

static void end_step(struct consult *c, struct looking *l)
{
    if (!c->has_screen)
        signals_notify(NULL, NULL);
    asker_free(l->asker);
    l->asker = NULL;
}

enum di_err far_text(struct consult *c, uint32_t rfc, struct borrowed *out)
{
    struct looking l = {.peers = &c->peers, .rfc = rfc};
    size_t count = 0;
    consult_find_peers(c);
    if (c->search.others == NULL)
        return DI_NOT_FOUND;
    l.offers = calloc(c->peers.count + 1, sizeof *l.offers);
    l.is_silent = calloc(c->peers.count + 1, sizeof *l.is_silent);
    l.asking = (struct at_once){.count = c->peers.count,
                                .ask = ask_peer,
                                .cancel = cancel_looking,
                                .late_us = OTHERS_LATE_US,
                                .arg = &l};
    enum di_err err = l.offers == NULL || l.is_silent == NULL ? DI_NOMEM : begin_step(c, &l);
    for (size_t i = 0; i < c->peers.count && err == DI_OK; i++)
        l.is_silent[i] = others_is_silent(c->search.others, &c->peers.rows[i].addr);
    if (err == DI_OK)
        at_once_run(&l.asking);
    end_step(c, &l);
    for (size_t i = 0; i < c->peers.count && err == DI_OK; i++)
        if (l.is_silent[i])
            others_give_up(c->search.others, &c->peers.rows[i].addr);
        else if (l.offers[i].rfc != 0)
            l.offers[count++] = l.offers[i];
    if (err == DI_OK)
        err = signals_exit_code() != 0 ? DI_CANCELLED
              : count == 0             ? DI_NOT_FOUND
                                       : begin_step(c, &l);
    if (err == DI_OK)
        err = borrow_text(l.asker, l.offers, count, clock_mono_us() + TEXT_US, out);
    end_step(c, &l);
    free(l.is_silent);
    free(l.offers);
    return err;
}
