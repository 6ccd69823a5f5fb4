/*
 * Runs the endgame by ranges: several holders send pieces of one large document. One link, the
 * front link, fetches the document from its start as usual. Idle links fetch pieces from its end,
 * until the front link meets them:
 *
 *     0         have -->          <-- here             size
 *     | front    |                 |####|asked|########|
 *
 * The front link never waits for the others. If a piece fails, another link fetches it. When no
 * piece is left, idle links also request pieces that are in flight elsewhere, and at last the piece
 * that the front link is in. The document is complete as soon as the faster link is done, so no
 * single holder can delay it. At most one piece for each link comes twice. Pure, under the caller's
 * lock.
 */
#include "endgame.h"

#include "p2pdi/common/base/minmax.h"

#include "fastest.h"

#include <utlist.h>

#define PIECES_MAX 64U
#define PIECE_MIN (UINT64_C(64) * 1024)
/* A piece is not requested separately if the document's main request will reach it in this time. */
#define SOON_US INT64_C(100000)
/* A request that has received no byte for this time has stalled. */
#define STALL_US INT64_C(500000)
/* A holder that has failed to send a piece is not asked for another piece for this time. */
#define PAUSE_US INT64_C(2000000)
/*
 * The smallest document that is split into ranges in a large swarm. There no uplink is idle, and
 * one uncompressed piece costs about as much as a compressed RFC of 256 KB.
 */
#define ENDGAME_IN_CLASS_MIN (4 * SCHED_HELP_MIN)

static uint64_t piece_bytes(const struct edition *ed)
{
    uint64_t least = (ed->size_bytes + PIECES_MAX - 1) / PIECES_MAX;

    return DI_MAX(least, PIECE_MIN);
}

static unsigned piece_count(const struct edition *ed)
{
    uint64_t each = piece_bytes(ed);

    return (unsigned)((ed->size_bytes + each - 1) / each);
}

static uint64_t piece_end(const struct edition *ed, unsigned piece)
{
    uint64_t end = (piece + 1) * piece_bytes(ed);

    return DI_MIN(end, ed->size_bytes);
}

static uint64_t piece_bit(unsigned piece)
{
    return UINT64_C(1) << piece;
}

void endgame_note_progress(struct request *r, int64_t now_us)
{
    r->progress_us = now_us;
    if (now_us - r->mark_us < STALL_US)
        return;
    r->lately_us = now_us - r->mark_us;
    r->lately = r->have - r->mark;
    r->mark_us = now_us;
    r->mark = r->have;
}

/* Will request `r` need more than SOON_US to reach offset `end`, at its recent rate? */
static bool is_far(const struct sched_link *front, const struct request *r, uint64_t end,
                   int64_t now_us)
{
    int64_t us = now_us - link_begun_us(front, r);
    uint64_t got = DI_MAX(r->have, r->offset) - r->offset;

    if (us < SOON_US)
        return false;
    if (r->lately_us > 0) {
        us = r->lately_us;
        got = r->lately;
    }
    if (got == 0 || now_us - r->progress_us >= STALL_US)
        return true;
    return (double)(end - r->have) * (double)us / (double)got > (double)SOON_US;
}

/*
 * Finds the document's last piece that is not in the bit mask `taken`. Returns false if there is
 * none, or if the request on link `front` will soon have fetched that piece itself.
 */
static bool pick_untaken(const struct sched_link *front, uint64_t taken, int64_t now_us,
                         unsigned *piece)
{
    const struct request *r = front->requests;

    for (unsigned i = piece_count(r->edition); i-- > 0;) {
        const uint64_t end = piece_end(r->edition, i);

        if (end <= r->have)
            return false;
        if ((taken & piece_bit(i)) == 0) {
            *piece = i;
            return is_far(front, r, end, now_us);
        }
    }
    return false;
}

/*
 * Picks a piece of the document that link `front` fetches: one that is not requested yet, or else
 * one that is requested only once. Returns false if no piece is worth a request.
 */
static bool pick(const struct sched_link *front, int64_t now_us, unsigned *piece)
{
    const struct help_map *m = &front->requests->edition->help;

    return pick_untaken(front, m->here | m->asked, now_us, piece) ||
           pick_untaken(front, m->here | m->twice, now_us, piece);
}

static bool needs_help(const struct sched_link *front, int64_t now_us)
{
    unsigned piece = 0;

    return pick(front, now_us, &piece);
}

/*
 * Does this link fetch a large document of which other links may fetch ranges? After a wrong
 * digest, a document must come from a single holder. Before the endgame, ranges would only add
 * traffic, because they are not compressed.
 */
static bool is_front(const struct sched *s, const struct sched_link *l)
{
    const struct request *r = l->requests;

    if (r == NULL || r->doc->is_dropped || r->edition->is_suspect || !plan_is_ending(s))
        return false;
    return r->edition->size_bytes >= (plan_is_in_class(s) ? ENDGAME_IN_CLASS_MIN : SCHED_HELP_MIN);
}

static bool can_help(const struct sched *s, const struct offer *o, const struct sched_link *front)
{
    return o->is_live && o->edition == front->requests->edition && o->holder != front->holder &&
           !plan_is_held_back(o) && !plan_is_doubted(o->holder) && !fastest_outpaces(s, o);
}

/* ---- choosing a holder and a range ----------------------------------------------------------- */

/* Returns the time at which all pauses of the holder are over. */
static int64_t free_at_us(const struct holder *h)
{
    const int64_t usable_us = DI_MAX(h->not_before_us, h->busy_until_us);

    return DI_MAX(usable_us, h->no_help_until_us);
}

struct holder *endgame_holder(struct sched *s, int64_t now_us, int64_t *retry_us)
{
    struct holder *found = NULL;
    unsigned ties = 0;
    const struct offer *o;

    for (const struct sched_link *l = s->links; l != NULL; l = l->hh.next) {
        if (!is_front(s, l))
            continue;

        const int64_t from_us = needs_help(l, now_us) ? now_us : now_us + SOON_US;

        DL_FOREACH2 (l->requests->doc->offers, o, doc_next) {
            if (!can_help(s, o, l) || o->holder->links > 0)
                continue;

            const int64_t at_us = DI_MAX(free_at_us(o->holder), from_us);

            if (at_us > now_us) {
                *retry_us = DI_MIN(*retry_us, at_us);
                continue;
            }
            ties++;
            if (prng_below(&s->prng, ties) == 0)
                found = o->holder;
        }
    }
    return found;
}

/*
 * Returns the link whose document has the most bytes left, among the documents of which `helper`
 * could fetch a range. Returns NULL if there is none.
 */
static const struct sched_link *neediest(const struct sched *s, const struct sched_link *helper,
                                         int64_t now_us)
{
    const struct sched_link *found = NULL;
    uint64_t most = 0;

    for (const struct sched_link *l = s->links; l != NULL; l = l->hh.next) {
        const struct request *r = l->requests;

        if (!is_front(s, l) || r->edition->size_bytes - r->have <= most || !needs_help(l, now_us))
            continue;

        const struct offer *o = plan_find_offer(r->doc, helper->holder);

        if (o == NULL || !can_help(s, o, l))
            continue;
        found = l;
        most = r->edition->size_bytes - r->have;
    }
    return found;
}

bool sched_help(struct sched *s, uint32_t link, int64_t now_us, struct sched_request *out)
{
    struct sched_link *l = link_find(s, link);

    if (!s->cfg.help || l == NULL)
        return false;

    const bool is_idle = l->is_up && l->requests == NULL && !l->help.is_in_flight;

    if (!is_idle || free_at_us(l->holder) > now_us)
        return false;

    const struct sched_link *front = neediest(s, l, now_us);
    unsigned piece = 0;

    if (front == NULL || !pick(front, now_us, &piece))
        return false;

    const struct request *r = front->requests;
    struct help_map *m = &r->edition->help;
    /* The document's main request may have stored the start of the piece already. */
    const uint64_t from = DI_MAX(piece * piece_bytes(r->edition), r->have);

    if ((m->asked | m->here) == 0)
        m->epoch = ++s->last_epoch;
    if ((m->asked & piece_bit(piece)) != 0)
        m->twice |= piece_bit(piece);
    m->asked |= piece_bit(piece);
    m->used_us = now_us;
    l->help = (struct endgame_request){
        .is_in_flight = true,
        .id = ++s->last_request,
        .rfc = r->doc->rfc,
        .epoch = m->epoch,
        .piece = piece,
        .end = piece_end(r->edition, piece),
        .len = piece_end(r->edition, piece) - from,
        .asked_us = now_us,
    };
    *out = (struct sched_request){
        .id = l->help.id,
        .rfc = r->doc->rfc,
        .size_bytes = r->edition->size_bytes,
        .edition = r->edition->sha256,
        .offset = from,
        .len = l->help.len,
    };
    return true;
}

/* ---- the end of a range request -------------------------------------------------------------- */

/* Returns the edition of which the link fetches a range, or NULL if that range has become useless. */
static struct edition *helped(const struct sched *s, const struct sched_link *l)
{
    const struct wanted_doc *d = plan_doc(s, l->help.rfc);

    if (d == NULL)
        return NULL;
    for (struct edition *ed = d->editions; ed != NULL; ed = ed->next)
        if (ed->help.epoch == l->help.epoch)
            return ed;
    return NULL;
}

void endgame_end(struct sched *s, struct sched_link *l, bool came, int64_t now_us)
{
    if (!l->help.is_in_flight)
        return;

    struct edition *ed = helped(s, l);
    const uint64_t bit = piece_bit(l->help.piece);

    l->help.is_in_flight = false;
    if (ed == NULL)
        return;
    ed->help.asked &= ~bit;
    ed->help.twice &= ~bit;
    ed->help.used_us = now_us;
    if (came)
        ed->help.here |= bit;
    else
        l->holder->no_help_until_us = now_us + PAUSE_US;
}

void sched_help_ended(struct sched *s, uint32_t link, uint32_t id, bool came, int64_t now_us)
{
    struct sched_link *l = link_find(s, link);

    if (l != NULL && l->help.id == id)
        endgame_end(s, l, came, now_us);
}

void endgame_forget(struct edition *ed)
{
    ed->help = (struct help_map){0};
}

static struct edition *edition_of(const struct sched *s, uint32_t rfc, uint64_t size_bytes,
                                  const struct sha256 *sha256)
{
    const struct wanted_doc *d = plan_doc(s, rfc);

    if (d == NULL)
        return NULL;
    return plan_find_edition(d, size_bytes, sha256);
}

bool sched_is_helped(const struct sched *s, uint32_t rfc, uint64_t size_bytes,
                     const struct sha256 *edition)
{
    const struct edition *ed = edition_of(s, rfc, size_bytes, edition);

    return ed != NULL && (ed->help.asked | ed->help.here) != 0;
}

void sched_on_help_lost(struct sched *s, uint32_t rfc, uint64_t size_bytes,
                        const struct sha256 *edition)
{
    struct edition *ed = edition_of(s, rfc, size_bytes, edition);

    if (ed != NULL)
        endgame_forget(ed);
}

bool endgame_is_at_work(const struct edition *ed, int64_t now_us)
{
    return ed->help.asked != 0 || (ed->help.here != 0 && now_us - ed->help.used_us < STALL_US);
}

bool endgame_is_needless(const struct sched *s, const struct sched_link *l)
{
    const struct wanted_doc *d = plan_doc(s, l->help.rfc);
    const struct edition *ed = helped(s, l);

    if (ed == NULL || d->is_dropped || (ed->help.here & piece_bit(l->help.piece)) != 0)
        return true;
    return d->request != NULL && d->request->edition == ed && d->request->have >= l->help.end;
}

uint64_t sched_rest_from(const struct sched *s, uint32_t link, uint32_t id)
{
    const struct request *r = link_request(link_find(s, link), id);

    if (r == NULL || r->edition->help.here == 0)
        return UINT64_MAX;

    unsigned first = piece_count(r->edition);

    while (first > 0 && (r->edition->help.here & piece_bit(first - 1)) != 0)
        first--;
    if (first == piece_count(r->edition))
        return UINT64_MAX;
    return first * piece_bytes(r->edition);
}
