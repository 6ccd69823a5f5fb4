/*
 * Protects the index of documents and holders with a lock, and expires its rows by TTL. The
 * library's thread adds this peer's documents, and the query threads add those of other peers. Any
 * thread.
 */
#include "p2pdi/peer/catalog/catalog.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/random.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CATALOG_ENTRIES_MAX 1000000
#define CATALOG_LARGE 25000

struct catalog {
    struct peer_env *env;
    struct catalog_events events;
    _Atomic(bool) is_scanned;
    /* The index had at least CATALOG_LARGE entries at the last expiry check. */
    _Atomic(bool) is_large;
    _Atomic(bool) has_warned_full;

    struct lock lock;
    struct cond held_changed;
    /* `lock` guards the fields below. */
    struct rfc_index *index;
    /* The lowest count of local documents that any thread is waiting for, or SIZE_MAX if none. */
    size_t awaited_count;
};

enum di_err catalog_new(struct peer_env *env, const struct catalog_events *events,
                        struct catalog **out)
{
    struct catalog *c = calloc(1, sizeof(*c));
    if (c == NULL)
        return DI_NOMEM;
    uint64_t run = 0;
    random_secret(&run, sizeof(run));
    enum di_err err = rfc_index_new(run, CATALOG_ENTRIES_MAX, &c->index);
    if (err != DI_OK) {
        free(c);
        return err;
    }
    c->awaited_count = SIZE_MAX;
    c->env = env;
    c->events = *events;
    lock_init(&c->lock);
    cond_init(&c->held_changed);
    *out = c;
    return DI_OK;
}

void catalog_free(struct catalog *c)
{
    if (c == NULL)
        return;
    rfc_index_free(c->index);
    cond_fini(&c->held_changed);
    lock_fini(&c->lock);
    free(c);
}

/* Acquires the lock, and drops expired entries. Returns the current monotonic time. */
static int64_t lock_and_expire(struct catalog *c)
{
    int64_t now_us = clock_mono_us();
    lock_acquire(&c->lock);
    rfc_index_expire(c->index, now_us);
    c->is_large = rfc_index_entry_count(c->index) >= CATALOG_LARGE;
    return now_us;
}

bool catalog_is_large(const struct catalog *c)
{
    return c->is_large;
}

void catalog_count(struct catalog *c, struct catalog_counts *out)
{
    (void)lock_and_expire(c);
    *out = (struct catalog_counts){
        .document_count = rfc_index_document_count(c->index),
        .entry_count = rfc_index_entry_count(c->index),
        .held_count = rfc_index_own_count(c->index),
    };
    lock_release(&c->lock);
}

bool catalog_is_held(struct catalog *c, uint32_t rfc)
{
    lock_acquire(&c->lock);
    bool has = rfc_index_has_own(c->index, rfc);
    lock_release(&c->lock);
    return has;
}

static void on_held_count_changed_locked(struct catalog *c)
{
    lock_assert_held(&c->lock);
    size_t owned = rfc_index_own_count(c->index);
    STATS_SET(&c->env->stats, documents_held, (int64_t)owned);
    /* Wake a waiting thread only when its count is reached, not for each document of a scan. */
    if (owned < c->awaited_count)
        return;
    c->awaited_count = SIZE_MAX;
    cond_broadcast(&c->held_changed);
}

void catalog_put_own(struct catalog *c, const struct rfc_entry *e)
{
    (void)lock_and_expire(c);
    enum di_err err = rfc_index_put_own(c->index, e);
    on_held_count_changed_locked(c);
    lock_release(&c->lock);
    if (err != DI_OK) {
        char what[40];
        snprintf(what, sizeof(what), "cannot share RFC %" PRIu32, e->rfc);
        emit_local_error(c->env, what, err);
    }
    c->events.changed(c->events.arg);
}

void catalog_drop_own(struct catalog *c, uint32_t rfc)
{
    lock_acquire(&c->lock);
    rfc_index_drop_own(c->index, rfc);
    on_held_count_changed_locked(c);
    lock_release(&c->lock);
    c->events.changed(c->events.arg);
}

enum di_err catalog_wait_held_count(struct catalog *c, size_t n, int64_t deadline_us)
{
    enum di_err err = DI_OK;
    lock_acquire(&c->lock);
    while (err == DI_OK && rfc_index_own_count(c->index) < n) {
        c->awaited_count = DI_MIN(c->awaited_count, n);
        if (stop_is_requested(&c->env->stop))
            err = DI_CANCELLED;
        else if (!cond_wait_until(&c->held_changed, &c->lock, deadline_us) &&
                 rfc_index_own_count(c->index) < n)
            err = DI_TIMEOUT;
    }
    lock_release(&c->lock);
    return err;
}

void catalog_on_scanned(struct catalog *c)
{
    c->is_scanned = true;
    catalog_wake(c);
    c->events.changed(c->events.arg);
}

bool catalog_is_scanned(const struct catalog *c)
{
    return c->is_scanned;
}

enum di_err catalog_wait_scanned(struct catalog *c)
{
    lock_acquire(&c->lock);
    while (!c->is_scanned && !stop_is_requested(&c->env->stop))
        cond_wait(&c->held_changed, &c->lock);
    lock_release(&c->lock);
    return stop_is_requested(&c->env->stop) ? DI_CANCELLED : DI_OK;
}

void catalog_wake(struct catalog *c)
{
    lock_acquire(&c->lock);
    cond_broadcast(&c->held_changed);
    lock_release(&c->lock);
}

/* ---- other peers' rows ----------------------------------------------------------------------- */

void catalog_merge_begin(struct catalog *c, const struct addr *holder, bool full)
{
    (void)lock_and_expire(c);
    if (full)
        rfc_index_begin_full_update(c->index, holder);
    lock_release(&c->lock);
}

static void warn_index_full(struct catalog *c)
{
    if (!atomic_exchange(&c->has_warned_full, true))
        log_write(LOG_WARN, "RFC index limit reached; ignoring some entries from other peers "
                            "(limits: 100,000 entries per holder, 500,000 entries reported by "
                            "third parties, 1,000,000 distinct entries in total)");
}

enum di_err catalog_merge_add(struct catalog *c, const struct rfc_entry *rows, size_t count,
                              const struct addr *holder, bool *accepted)
{
    enum di_err err = DI_OK;
    bool is_full = false, has_dropped_own_row = false;
    int64_t now_us = lock_and_expire(c);
    for (size_t i = 0; i < count && err == DI_OK; i++) {
        bool own = addr_equal(&rows[i].holder, holder);
        err = rfc_index_merge_row(c->index, &rows[i], own, now_us);
        accepted[i] = own || rfc_index_has_row(c->index, &rows[i]);
        if (err == DI_LIMIT) {
            is_full = true;
            has_dropped_own_row = has_dropped_own_row || own;
            err = DI_OK; /* skip the row, and continue the merge */
        }
    }
    lock_release(&c->lock);
    if (is_full)
        warn_index_full(c);
    return err == DI_OK && has_dropped_own_row ? DI_LIMIT : err;
}

void catalog_merge_end(struct catalog *c, const struct addr *holder, bool full)
{
    int64_t now_us = lock_and_expire(c);
    if (full)
        rfc_index_end_full_update(c->index, holder);
    else
        rfc_index_end_delta_update(c->index, holder, now_us);
    lock_release(&c->lock);
    c->events.changed(c->events.arg);
}

enum di_err catalog_put_full_index(struct catalog *c, const struct rfc_full_index *whole)
{
    const int64_t now_us = lock_and_expire(c);
    const enum di_err err = rfc_index_put_full(c->index, whole, now_us);
    lock_release(&c->lock);
    if (err == DI_LIMIT)
        warn_index_full(c);
    c->events.changed(c->events.arg);
    return err;
}

bool catalog_has_digest(struct catalog *c, const struct sha256 *digest)
{
    (void)lock_and_expire(c);
    const bool has = rfc_index_has_digest(c->index, digest);
    lock_release(&c->lock);
    return has;
}

enum di_err catalog_put_by_digest(struct catalog *c, const struct addr *holder,
                                  const struct sha256 *digest)
{
    const int64_t now_us = lock_and_expire(c);
    const enum di_err err = rfc_index_put_by_digest(c->index, holder, digest, now_us);
    lock_release(&c->lock);
    c->events.changed(c->events.arg);
    return err;
}

size_t catalog_packed_rows(struct catalog *c, const struct addr *holder, uint32_t first,
                           struct rfc_entry *out, size_t max)
{
    (void)lock_and_expire(c);
    const size_t count = rfc_index_copy_packed_rows(c->index, holder, first, out, max);
    lock_release(&c->lock);
    return count;
}

void catalog_renew_holder(struct catalog *c, const struct addr *holder)
{
    int64_t now_us = lock_and_expire(c);
    rfc_index_renew(c->index, holder, now_us);
    lock_release(&c->lock);
}

void catalog_drop_holder(struct catalog *c, const struct addr *holder)
{
    lock_acquire(&c->lock);
    rfc_index_drop_holder(c->index, holder);
    lock_release(&c->lock);
    c->events.changed(c->events.arg);
}

enum sched_why catalog_failure_reason(enum di_err err)
{
    switch (err) {
    case DI_REFUSED:
        return SCHED_REFUSED;
    case DI_STRANGER:
        return SCHED_STRANGER;
    case DI_UNREACHABLE:
        return SCHED_UNREACHABLE;
    case DI_TIMEOUT:
        return SCHED_TIMEOUT;
    case DI_BUSY:
        return SCHED_BUSY;
    case DI_NO_TUNNEL:
        return SCHED_NO_TUNNEL;
    case DI_PROTOCOL:
        return SCHED_PROTOCOL;
    case DI_REMOTE:
        return SCHED_REMOTE;
    case DI_LONG_INDEX:
        return SCHED_LONG_INDEX;
    case DI_NOMEM:
    case DI_LIMIT:
        return SCHED_LOCAL;
    default:
        return SCHED_CLOSED;
    }
}

/* ---- reading the index ----------------------------------------------------------------------- */

void catalog_version(struct catalog *c, enum rfc_scope scope, char out[CHANGES_VERSION_SIZE])
{
    (void)lock_and_expire(c);
    rfc_index_version(c->index, scope, out);
    lock_release(&c->lock);
}

void catalog_walk(struct catalog *c, enum rfc_scope scope, char version[CHANGES_VERSION_SIZE],
                  bool (*visit)(void *arg, const struct rfc_entry *e), void *arg)
{
    int64_t now_us = lock_and_expire(c);
    if (version != NULL)
        rfc_index_version(c->index, scope, version);
    rfc_index_walk(c->index, scope, now_us, visit, arg);
    lock_release(&c->lock);
}

bool catalog_walk_since(struct catalog *c, enum rfc_scope scope, struct slice since,
                        char version[CHANGES_VERSION_SIZE],
                        bool (*visit)(void *arg, const struct rfc_entry *e), void *arg)
{
    int64_t now_us = lock_and_expire(c);
    rfc_index_version(c->index, scope, version);
    bool known = rfc_index_walk_since(c->index, scope, since, now_us, visit, arg);
    lock_release(&c->lock);
    return known;
}

void catalog_walk_rfc(struct catalog *c, uint32_t rfc,
                      bool (*visit)(void *arg, const struct rfc_entry *e), void *arg)
{
    int64_t now_us = lock_and_expire(c);
    rfc_index_find(c->index, rfc, now_us, visit, arg);
    lock_release(&c->lock);
}

static bool copy_first_title(void *arg, const struct rfc_entry *e)
{
    char *out = arg;
    size_t len = strnlen(e->title, RFC_TITLE_SIZE - 1);
    memcpy(out, e->title, len);
    out[len] = '\0';
    return len == 0;
}

void catalog_title(struct catalog *c, uint32_t rfc, char out[RFC_TITLE_SIZE])
{
    out[0] = '\0';
    catalog_walk_rfc(c, rfc, copy_first_title, out);
}
