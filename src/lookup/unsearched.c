/*
 * Reads the indexes of the peers that cannot search, and keeps the RFCs that nobody else has
 * searched. The calling thread waits for the threads "fanout N".
 */
#include "unsearched.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/wire/patch.h"

struct unsearched_round {
    struct lookup_round base;
    const struct lookup *lookup;
    _Atomic(size_t) late_count;
    struct lock lock; /* guards the fields below */
    struct number_set rfcs;
    struct sha256 digests[PEER_SAMPLE_MAX]; /* of the indexes that have been read */
    size_t digest_count;
};

static bool has_digest(void *arg, const struct sha256 *digest)
{
    struct unsearched_round *r = arg;
    bool is_known = false;
    lock_acquire(&r->lock);
    for (size_t i = 0; i < r->digest_count && !is_known; i++)
        is_known = sha256_equal(&r->digests[i], digest);
    lock_release(&r->lock);
    return is_known;
}

static bool on_row(void *arg, const struct wire_index_row *row)
{
    struct unsearched_round *r = arg;
    lock_acquire(&r->lock);
    if (row->ttl_s > 0) /* only texts are listed with a TTL */
        (void)number_set_add(&r->rfcs, row->rfc);
    const bool has_room = !r->rfcs.has_failed;
    lock_release(&r->lock);
    return has_room;
}

static void on_end(void *arg, const struct sha256 *digest, struct slice companions)
{
    struct unsearched_round *r = arg;
    (void)companions;
    lock_acquire(&r->lock);
    if (r->digest_count < PEER_SAMPLE_MAX)
        r->digests[r->digest_count++] = *digest;
    lock_release(&r->lock);
}

static void write_base(void *arg, struct buf *table)
{
    lookup_load_base_index(((struct unsearched_round *)arg)->lookup, table);
}

static void read_index(void *arg, size_t i)
{
    struct unsearched_round *r = arg;
    struct remote_peer *p = &r->base.peers->items[i];
    const struct index_reader reader = {
        .has_digest = has_digest,
        .on_row = on_row,
        .on_end = on_end,
        .write_base = wire_can_send_have(r->lookup->peers[i].version) ? write_base : NULL,
        .arg = r};
    fanout_mark_enough(&r->base.fanout); /* the result does not wait long for this */
    if (!remote_peer_cannot_search(p))
        return;
    const int64_t deadline_us = clock_mono_us() + timeout_scaled(WAIT_CALL);
    const enum di_err err = oneshot_get_index_dedup(r->base.client, &p->addr, deadline_us, &reader);
    /*
     * A peer that has no usable index offers no RFCs. A late one does not count as silent: its
     * index may just be too long for the link, and it can still send texts and notes.
     */
    if (err == DI_TIMEOUT || err == DI_CANCELLED || err == DI_BUSY)
        r->late_count++;
}

static bool is_searched(const struct lookup *c, const struct number_set *local_rfcs, uint32_t rfc)
{
    for (size_t i = 0; i < c->remote->count; i++)
        if (number_set_has(&c->remote->items[i].holdings.rfcs, rfc))
            return true;
    return number_set_has(local_rfcs, rfc);
}

static void count_unsearched(struct lookup *c)
{
    struct number_set local_rfcs = {0};
    struct unsearched_round r = {.base.fanout = {.count = c->remote->count, .query = read_index},
                                 .lookup = c};
    lock_init(&r.lock);
    (void)lookup_run_round(c, &r.base);
    c->remote->unsearched_peer_count = r.late_count;
    for (size_t i = 0; i < LOOKUP_LIBRARIES; i++)
        cards_list_texts(c->libraries[i].sources.cards, &local_rfcs);
    for (size_t i = 0; i < r.rfcs.count; i++)
        if (!is_searched(c, &local_rfcs, r.rfcs.numbers[i]))
            lookup_sample_add(&c->remote->unsearched_rfcs, r.rfcs.numbers[i]);
    number_set_fini(&local_rfcs);
    number_set_fini(&r.rfcs);
    lock_fini(&r.lock);
}

void unsearched_record(struct lookup *c)
{
    struct remote_peers *o = c->remote;
    if (o == NULL)
        return;
    for (size_t i = 0; i < o->count && !o->has_counted_unsearched; i++)
        if (remote_peer_cannot_search(&o->items[i])) {
            count_unsearched(c);
            o->has_counted_unsearched = true;
        }
    c->gap_flags->unsearched_rfcs = o->unsearched_rfcs;
    c->gap_flags->unsearched_peer_count = o->unsearched_peer_count;
}
