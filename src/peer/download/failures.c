/*
 * Remembers which documents have failed or were cancelled. Sync repeatedly requests all documents,
 * but must report each failure only once, and skip cancelled documents and corrupt copies. Any
 * thread.
 */
#include "download_state.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>
#include <utlist.h>

/*
 * A corrupt copy is retried with backoff: it may have been damaged in transit, or may be repaired.
 */
#define REJECTED_FIRST_US (60 * CLOCK_US_PER_S)
#define REJECTED_MAX_US (3600 * CLOCK_US_PER_S)

static struct failure_record *find_record_locked(struct downloads *d, uint32_t rfc)
{
    struct failure_record *m = NULL;
    lock_assert_held(&d->lock);
    HASH_FIND(hh, d->failure_records, &rfc, sizeof(rfc), m);
    return m;
}

/* Returns the record of the RFC, and adds it if it is new. Returns NULL if out of memory. */
static struct failure_record *find_or_add_record_locked(struct downloads *d, uint32_t rfc)
{
    struct failure_record *m = find_record_locked(d, rfc);
    if (m != NULL)
        return m;
    m = calloc(1, sizeof(*m));
    if (m == NULL)
        return NULL;
    m->rfc = rfc;
    HASH_ADD(hh, d->failure_records, rfc, sizeof(m->rfc), m);
    if (hash_was_added(m))
        return m;
    free(m);
    return NULL;
}

static void remove_record_locked(struct downloads *d, struct failure_record *m)
{
    struct rejected_copy *copy = NULL, *next = NULL;
    LL_FOREACH_SAFE (m->rejected_copies, copy, next)
        free(copy);
    HASH_DEL(d->failure_records, m);
    free(m);
}

void failures_free_all(struct downloads *d)
{
    struct failure_record *m = NULL, *next = NULL;
    HASH_ITER (hh, d->failure_records, m, next)
        remove_record_locked(d, m);
}

bool failures_record_give_up(struct downloads *d, uint32_t rfc, bool has_store_error)
{
    lock_acquire(&d->lock);
    struct failure_record *m = find_or_add_record_locked(d, rfc);
    bool first = m == NULL || !m->has_failed;
    if (m != NULL) {
        m->has_failed = true;
        m->has_store_error = has_store_error;
        m->failed_at_us = clock_mono_us();
        m->first_request_at_us = m->transfer_duration_us = 0;
        m->wire_bytes = 0;
    }
    lock_release(&d->lock);
    return first;
}

static struct rejected_copy *find_rejected_copy(const struct failure_record *m,
                                                const struct addr *holder)
{
    struct rejected_copy *copy = m->rejected_copies;
    while (copy != NULL && !addr_equal(&copy->holder, holder))
        copy = copy->next;
    return copy;
}

/*
 * Returns the record of the holder's copy, and adds it if it is new. Returns NULL if out of memory.
 */
static struct rejected_copy *find_or_add_rejected_copy(struct failure_record *m,
                                                       const struct addr *holder)
{
    struct rejected_copy *copy = find_rejected_copy(m, holder);
    if (copy != NULL)
        return copy;
    copy = calloc(1, sizeof(*copy));
    if (copy == NULL)
        return NULL;
    copy->holder = *holder;
    LL_PREPEND(m->rejected_copies, copy);
    return copy;
}

void failures_reject_copy(struct downloads *d, uint32_t rfc, const struct addr *holder,
                          const struct sha256 *announced)
{
    lock_acquire(&d->lock);
    struct failure_record *m = find_or_add_record_locked(d, rfc);
    struct rejected_copy *copy = m != NULL ? find_or_add_rejected_copy(m, holder) : NULL;
    if (copy != NULL) {
        copy->announced_sha256 = *announced;
        copy->backoff_us = DI_MAX(2 * copy->backoff_us, REJECTED_FIRST_US);
        copy->backoff_us = DI_MIN(copy->backoff_us, REJECTED_MAX_US);
        copy->retry_at_us = clock_mono_us() + copy->backoff_us;
    }
    lock_release(&d->lock);
}

bool failures_is_copy_rejected_locked(struct downloads *d, const struct holding *offer)
{
    const struct rejected_copy *copy =
        find_rejected_copy(failures_totals_locked(d, offer->rfc), &offer->holder);
    return copy != NULL && sha256_equal(&copy->announced_sha256, &offer->sha256) &&
           clock_mono_us() < copy->retry_at_us;
}

void failures_forget_holder_locked(struct downloads *d, const struct addr *holder)
{
    lock_assert_held(&d->lock);
    for (struct failure_record *m = d->failure_records; m != NULL; m = m->hh.next) {
        struct rejected_copy *copy = find_rejected_copy(m, holder);
        if (copy != NULL)
            LL_DELETE(m->rejected_copies, copy);
        free(copy);
    }
}

bool failures_should_request(struct downloads *d, const struct holding *offer, bool is_retry)
{
    lock_acquire(&d->lock);
    const struct failure_record *m = failures_totals_locked(d, offer->rfc);
    const bool may_help = offer->is_newly_acquired && !m->has_store_error;
    const bool is_due =
        (!m->has_failed || is_retry || may_help) && !failures_is_copy_rejected_locked(d, offer);
    lock_release(&d->lock);
    return is_due;
}

void failures_record_request_locked(struct downloads *d, const struct peer_transfer *t)
{
    struct failure_record *m = find_or_add_record_locked(d, t->rfc);
    if (m == NULL)
        return;
    m->first_request_at_us = t->snapshot_at_us - t->elapsed_us;
    m->transfer_duration_us = t->transfer_duration_us;
    m->wire_bytes += t->wire_bytes;
}

const struct failure_record *failures_totals_locked(struct downloads *d, uint32_t rfc)
{
    static const struct failure_record none;
    const struct failure_record *m = find_record_locked(d, rfc);
    return m != NULL ? m : &none;
}

void failures_forget_locked(struct downloads *d, const struct rfc_numbers *rfcs)
{
    struct rfc_numbers sorted = {0};
    bool has_cancelled = false;
    for (size_t i = 0; i < rfcs->count; i++) {
        struct failure_record *m = find_record_locked(d, rfcs->items[i]);
        if (m != NULL)
            remove_record_locked(d, m);
        if (numbers_contains(&d->cancelled_rfcs, rfcs->items[i]))
            has_cancelled = true;
    }
    /* Skip the sort in the common case that none of the documents was cancelled. */
    if (has_cancelled && numbers_copy_sorted(rfcs, &sorted) == DI_OK)
        numbers_remove(&d->cancelled_rfcs, &sorted);
    numbers_fini(&sorted);
}

void failures_mark_cancelled_locked(struct downloads *d, const struct rfc_numbers *rfcs)
{
    failures_forget_locked(d, rfcs);
    for (size_t i = 0; i < rfcs->count; i++)
        numbers_add(&d->cancelled_rfcs, rfcs->items[i]);
    /* If out of memory, some cancellations are lost, and sync requests those documents again. */
    if (numbers_sort(&d->cancelled_rfcs) != DI_OK)
        d->cancelled_rfcs.err = DI_OK;
}

void downloads_list_failed(struct downloads *d, struct rfc_numbers *out)
{
    /* A failure expires with the offers' TTL, since the holders may have deleted the document. */
    const int64_t since_us = clock_mono_us() - RFC_TTL_S * CLOCK_US_PER_S;
    lock_acquire(&d->lock);
    for (const struct failure_record *m = d->failure_records; m != NULL; m = m->hh.next)
        if (m->has_failed && m->failed_at_us > since_us)
            numbers_add(out, m->rfc);
    lock_release(&d->lock);
}

bool downloads_is_cancelled(struct downloads *d, uint32_t rfc)
{
    lock_acquire(&d->lock);
    const bool is_cancelled = numbers_contains(&d->cancelled_rfcs, rfc);
    lock_release(&d->lock);
    return is_cancelled;
}

void downloads_reset_failures(struct downloads *d, const struct rfc_numbers *rfcs)
{
    struct rfc_numbers ended = {0}; /* `rfcs` minus running downloads, whose start times are kept */
    lock_acquire(&d->lock);
    for (size_t i = 0; i < rfcs->count; i++)
        if (failures_totals_locked(d, rfcs->items[i])->first_request_at_us == 0)
            numbers_add(&ended, rfcs->items[i]);
    failures_forget_locked(d, ended.err == DI_OK ? &ended : rfcs);
    lock_release(&d->lock);
    numbers_fini(&ended);
}

void downloads_set_sync_max_rfc(struct downloads *d, uint32_t last)
{
    d->sync_max_rfc = last;
}

uint32_t downloads_sync_max_rfc(const struct downloads *d)
{
    return d->sync_max_rfc != 0 ? d->sync_max_rfc : UINT32_MAX;
}

void downloads_remove_cancelled(struct downloads *d, struct rfc_numbers *rfcs)
{
    size_t kept = 0;
    uint32_t last = downloads_sync_max_rfc(d);
    for (size_t i = 0; i < rfcs->count; i++)
        if (rfcs->items[i] <= last)
            rfcs->items[kept++] = rfcs->items[i];
    rfcs->count = kept;
    lock_acquire(&d->lock);
    numbers_remove(rfcs, &d->cancelled_rfcs);
    lock_release(&d->lock);
}
