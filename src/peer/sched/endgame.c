/*
 * Runs the endgame with range requests: several holders send pieces of one large document. The main
 * connection fetches the document from its start as usual. Idle connections fetch pieces from its
 * end, until the main connection meets them:
 *
 *      0         stored -->        <-- received             size
 *      | main     |                 |####|requested|########|
 *
 * The main connection never waits for the others. If a piece fails, another connection fetches it.
 * When no piece is left, idle connections also request pieces that are in flight elsewhere, and
 * finally the piece that the main connection is receiving. The document is complete as soon as the
 * faster connection finishes, so no single holder can delay it. At most one piece per connection is
 * received twice. Pure, under the caller's lock.
 */
#include "endgame.h"

#include "p2pdi/common/base/minmax.h"

#include "lead_holder.h"

#include <utlist.h>

#define PIECES_MAX 64U
#define PIECE_MIN (UINT64_C(64) * 1024)
/* No range is requested for a piece that the main request will reach within this time. */
#define SOON_US INT64_C(100000)
/* A request counts as stalled after this long without data. */
#define STALL_US INT64_C(500000)
/* After failing to send a piece, a holder gets no range requests for this long. */
#define PAUSE_US INT64_C(2000000)
/*
 * Minimum size for splitting a document in a large swarm, where no uplink is idle. Pieces are not
 * compressed, so each costs about as much as a compressed 256 KB RFC.
 */
#define LARGE_SWARM_SPLIT_MIN_BYTES (4 * SCHED_SPLIT_MIN_BYTES)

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

void endgame_record_progress(struct request *r, int64_t now_us)
{
    r->last_progress_us = now_us;
    if (now_us - r->period_start_us < STALL_US)
        return;
    r->last_period_duration_us = now_us - r->period_start_us;
    r->last_period_bytes = r->stored_bytes - r->period_start_bytes;
    r->period_start_us = now_us;
    r->period_start_bytes = r->stored_bytes;
}

/* Will request `r` need more than SOON_US to reach offset `end`, at its recent rate? */
static bool is_slow_to_reach_offset(const struct sched_conn *main_conn, const struct request *r,
                                    uint64_t end, int64_t now_us)
{
    int64_t us = now_us - connection_request_start_us(main_conn, r);
    uint64_t got = DI_MAX(r->stored_bytes, r->offset) - r->offset;

    if (us < SOON_US)
        return false;
    if (r->last_period_duration_us > 0) {
        us = r->last_period_duration_us;
        got = r->last_period_bytes;
    }
    if (got == 0 || now_us - r->last_progress_us >= STALL_US)
        return true;
    return (double)(end - r->stored_bytes) * (double)us / (double)got > (double)SOON_US;
}

/*
 * Finds the document's last piece that is not in the bit mask `taken`. Returns false if there is
 * none, or if the request on `main_conn` will soon fetch that piece itself.
 */
static bool pick_last_untaken_piece(const struct sched_conn *main_conn, uint64_t taken,
                                    int64_t now_us, unsigned *piece)
{
    const struct request *r = main_conn->requests;

    for (unsigned i = piece_count(r->edition); i-- > 0;) {
        const uint64_t end = piece_end(r->edition, i);

        if (end <= r->stored_bytes)
            return false;
        if ((taken & piece_bit(i)) == 0) {
            *piece = i;
            return is_slow_to_reach_offset(main_conn, r, end, now_us);
        }
    }
    return false;
}

/*
 * Picks a piece of the document that `main_conn` is fetching: one that is not requested yet, or
 * else one that is requested only once. Returns false if no piece is worth a request.
 */
static bool pick_piece(const struct sched_conn *main_conn, int64_t now_us, unsigned *piece)
{
    const struct piece_map *m = &main_conn->requests->edition->pieces;

    return pick_last_untaken_piece(main_conn, m->received_mask | m->requested_mask, now_us,
                                   piece) ||
           pick_last_untaken_piece(main_conn, m->received_mask | m->requested_twice_mask, now_us,
                                   piece);
}

static bool needs_range(const struct sched_conn *main_conn, int64_t now_us)
{
    unsigned piece = 0;

    return pick_piece(main_conn, now_us, &piece);
}

/*
 * May the document on this connection be split into ranges? Not after a digest mismatch, when it
 * must come from a single holder. Not before the endgame either, since uncompressed ranges would
 * only add traffic.
 */
static bool is_splittable(const struct sched *s, const struct sched_conn *l)
{
    const struct request *r = l->requests;

    if (r == NULL || r->doc->is_dropped || r->edition->needs_single_source || !plan_is_endgame(s))
        return false;
    return r->edition->size_bytes >=
           (plan_is_large_swarm(s) ? LARGE_SWARM_SPLIT_MIN_BYTES : SCHED_SPLIT_MIN_BYTES);
}

static bool can_serve_range(const struct sched *s, const struct offer *o,
                            const struct sched_conn *main_conn)
{
    return o->is_live && o->edition == main_conn->requests->edition &&
           o->holder != main_conn->holder && !plan_has_direct_alternative(o) &&
           !plan_is_distrusted(o->holder) && !lead_outpaces_offer(s, o);
}

/* ---- choosing a holder and a range ----------------------------------------------------------- */

/* Returns the time at which all of the holder's pauses have expired. */
static int64_t available_at_us(const struct holder *h)
{
    const int64_t usable_us = DI_MAX(h->no_conns_until_us, h->busy_until_us);

    return DI_MAX(usable_us, h->no_ranges_until_us);
}

struct holder *endgame_choose_holder(struct sched *s, int64_t now_us, int64_t *retry_us)
{
    struct holder *found = NULL;
    unsigned ties = 0;
    const struct offer *o;

    for (const struct sched_conn *l = s->conns; l != NULL; l = l->hh.next) {
        if (!is_splittable(s, l))
            continue;

        const int64_t from_us = needs_range(l, now_us) ? now_us : now_us + SOON_US;

        DL_FOREACH2 (l->requests->doc->offers, o, doc_next) {
            if (!can_serve_range(s, o, l) || o->holder->conn_count > 0)
                continue;

            const int64_t at_us = DI_MAX(available_at_us(o->holder), from_us);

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
 * Returns the connection with the most bytes left to download, among those that `helper` could
 * assist with a range. Returns NULL if there is none.
 */
static const struct sched_conn *
find_largest_backlog(const struct sched *s, const struct sched_conn *helper, int64_t now_us)
{
    const struct sched_conn *found = NULL;
    uint64_t max_left = 0;

    for (const struct sched_conn *l = s->conns; l != NULL; l = l->hh.next) {
        const struct request *r = l->requests;

        if (!is_splittable(s, l) || r->edition->size_bytes - r->stored_bytes <= max_left ||
            !needs_range(l, now_us))
            continue;

        const struct offer *o = plan_find_offer(r->doc, helper->holder);

        if (o == NULL || !can_serve_range(s, o, l))
            continue;
        found = l;
        max_left = r->edition->size_bytes - r->stored_bytes;
    }
    return found;
}

bool sched_next_range(struct sched *s, uint32_t conn_id, int64_t now_us, struct sched_request *out)
{
    struct sched_conn *l = connection_find(s, conn_id);

    if (!s->cfg.allows_ranges || l == NULL)
        return false;

    const bool is_idle = l->is_up && l->requests == NULL && !l->range_request.is_in_flight;

    if (!is_idle || available_at_us(l->holder) > now_us)
        return false;

    const struct sched_conn *main_conn = find_largest_backlog(s, l, now_us);
    unsigned piece = 0;

    if (main_conn == NULL || !pick_piece(main_conn, now_us, &piece))
        return false;

    const struct request *r = main_conn->requests;
    struct piece_map *m = &r->edition->pieces;
    /* The document's main request may have stored the start of the piece already. */
    const uint64_t from = DI_MAX(piece * piece_bytes(r->edition), r->stored_bytes);

    if ((m->requested_mask | m->received_mask) == 0)
        m->epoch = ++s->last_epoch;
    if ((m->requested_mask & piece_bit(piece)) != 0)
        m->requested_twice_mask |= piece_bit(piece);
    m->requested_mask |= piece_bit(piece);
    m->last_active_us = now_us;
    l->range_request = (struct endgame_request){
        .is_in_flight = true,
        .id = ++s->last_request_id,
        .rfc = r->doc->rfc,
        .piece_map_epoch = m->epoch,
        .piece_index = piece,
        .end_offset = piece_end(r->edition, piece),
        .len = piece_end(r->edition, piece) - from,
        .sent_us = now_us,
    };
    *out = (struct sched_request){
        .id = l->range_request.id,
        .rfc = r->doc->rfc,
        .size_bytes = r->edition->size_bytes,
        .edition_sha256 = r->edition->sha256,
        .offset = from,
        .len = l->range_request.len,
    };
    return true;
}

/* ---- the end of a range request -------------------------------------------------------------- */

/*
 * Returns the edition of the connection's range request, or NULL if that range is no longer needed.
 */
static struct edition *range_edition(const struct sched *s, const struct sched_conn *l)
{
    const struct wanted_doc *d = plan_find_doc(s, l->range_request.rfc);

    if (d == NULL)
        return NULL;
    for (struct edition *ed = d->editions; ed != NULL; ed = ed->next)
        if (ed->pieces.epoch == l->range_request.piece_map_epoch)
            return ed;
    return NULL;
}

void endgame_end_request(struct sched *s, struct sched_conn *l, bool is_complete, int64_t now_us)
{
    if (!l->range_request.is_in_flight)
        return;

    struct edition *ed = range_edition(s, l);
    const uint64_t bit = piece_bit(l->range_request.piece_index);

    l->range_request.is_in_flight = false;
    if (ed == NULL)
        return;
    ed->pieces.requested_mask &= ~bit;
    ed->pieces.requested_twice_mask &= ~bit;
    ed->pieces.last_active_us = now_us;
    if (is_complete)
        ed->pieces.received_mask |= bit;
    else
        l->holder->no_ranges_until_us = now_us + PAUSE_US;
}

void sched_on_range_end(struct sched *s, uint32_t conn_id, uint32_t id, bool is_complete,
                        int64_t now_us)
{
    struct sched_conn *l = connection_find(s, conn_id);

    if (l != NULL && l->range_request.id == id)
        endgame_end_request(s, l, is_complete, now_us);
}

void endgame_forget_pieces(struct edition *ed)
{
    ed->pieces = (struct piece_map){0};
}

static struct edition *find_edition(const struct sched *s, uint32_t rfc, uint64_t size_bytes,
                                    const struct sha256 *sha256)
{
    const struct wanted_doc *d = plan_find_doc(s, rfc);

    if (d == NULL)
        return NULL;
    return plan_find_edition(d, size_bytes, sha256);
}

bool sched_has_ranges(const struct sched *s, uint32_t rfc, uint64_t size_bytes,
                      const struct sha256 *edition)
{
    const struct edition *ed = find_edition(s, rfc, size_bytes, edition);

    return ed != NULL && (ed->pieces.requested_mask | ed->pieces.received_mask) != 0;
}

void sched_on_ranges_lost(struct sched *s, uint32_t rfc, uint64_t size_bytes,
                          const struct sha256 *edition)
{
    struct edition *ed = find_edition(s, rfc, size_bytes, edition);

    if (ed != NULL)
        endgame_forget_pieces(ed);
}

bool endgame_is_active(const struct edition *ed, int64_t now_us)
{
    return ed->pieces.requested_mask != 0 ||
           (ed->pieces.received_mask != 0 && now_us - ed->pieces.last_active_us < STALL_US);
}

bool endgame_is_range_redundant(const struct sched *s, const struct sched_conn *l)
{
    const struct wanted_doc *d = plan_find_doc(s, l->range_request.rfc);
    const struct edition *ed = range_edition(s, l);

    if (ed == NULL || d->is_dropped ||
        (ed->pieces.received_mask & piece_bit(l->range_request.piece_index)) != 0)
        return true;
    return d->request != NULL && d->request->edition == ed &&
           d->request->stored_bytes >= l->range_request.end_offset;
}

uint64_t sched_tail_offset(const struct sched *s, uint32_t conn_id, uint32_t id)
{
    const struct request *r = connection_find_request(connection_find(s, conn_id), id);

    if (r == NULL || r->edition->pieces.received_mask == 0)
        return UINT64_MAX;

    unsigned first = piece_count(r->edition);

    while (first > 0 && (r->edition->pieces.received_mask & piece_bit(first - 1)) != 0)
        first--;
    if (first == piece_count(r->edition))
        return UINT64_MAX;
    return first * piece_bytes(r->edition);
}
