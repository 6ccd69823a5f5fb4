/*
 * Tracks which parked connections wait for changes, and until when. Workers add long polls; only
 * the listener thread visits and drops them.
 */
#include "p2pdi/common/service/waiters.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/thread.h"

#include <stdatomic.h>
#include <stdlib.h>

struct waiter {
    void *request; /* NULL: the slot is free */
    int64_t deadline_us;
    uint32_t generation;
};

struct waiters {
    _Atomic(size_t) count; /* waiting requests, including the one that is being visited */
    struct lock lock;      /* guards all below */
    struct waiter *slots;  /* indexed by the connection's slot; grows on demand */
    size_t slot_count, cap;
};

enum di_err waiters_new(struct waiters **out)
{
    struct waiters *w = calloc(1, sizeof(*w));
    if (w == NULL)
        return DI_NOMEM;
    lock_init(&w->lock);
    *out = w;
    return DI_OK;
}

void waiters_free(struct waiters *w)
{
    if (w == NULL)
        return;
    for (size_t i = 0; i < w->slot_count; i++)
        free(w->slots[i].request);
    free(w->slots);
    lock_fini(&w->lock);
    free(w);
}

bool waiters_is_empty(const struct waiters *w)
{
    return atomic_load(&w->count) == 0;
}

static enum di_err grow_slots_locked(struct waiters *w, size_t slot)
{
    lock_assert_held(&w->lock);
    while (w->slot_count <= slot) {
        if (!ARRAY_ROOM(w->slots, w->slot_count, w->cap))
            return DI_NOMEM;
        w->slots[w->slot_count++] = (struct waiter){0};
    }
    return DI_OK;
}

enum di_err waiters_add(struct waiters *w, struct server_token token, int64_t deadline_us,
                        void *request)
{
    lock_acquire(&w->lock);
    enum di_err err = grow_slots_locked(w, token.slot);
    if (err == DI_OK && w->slots[token.slot].request != NULL)
        err = DI_LIMIT;
    if (err == DI_OK) {
        w->slots[token.slot] = (struct waiter){request, deadline_us, token.generation};
        atomic_fetch_add(&w->count, 1);
    }
    lock_release(&w->lock);
    return err;
}

void waiters_drop(struct waiters *w, struct server_token token)
{
    lock_acquire(&w->lock);
    struct waiter *e = token.slot < w->slot_count ? &w->slots[token.slot] : NULL;
    if (e != NULL && e->request != NULL && e->generation == token.generation) {
        free(e->request);
        e->request = NULL;
        atomic_fetch_sub(&w->count, 1);
    }
    lock_release(&w->lock);
}

void waiters_walk(struct waiters *w, int64_t now_us,
                  bool (*visit)(void *arg, struct server_token token, void *request, bool expired),
                  void *arg)
{
    lock_acquire(&w->lock);
    for (size_t i = 0; i < w->slot_count && !waiters_is_empty(w); i++) {
        struct waiter e = w->slots[i];
        if (e.request == NULL)
            continue;
        /*
         * Call visit() without the lock and with the slot free: once it has responded, the
         * connection's next request may need the slot.
         */
        w->slots[i].request = NULL;
        lock_release(&w->lock);
        struct server_token token = {.slot = (uint32_t)i, .generation = e.generation};
        bool has_responded = visit(arg, token, e.request, now_us >= e.deadline_us);
        if (has_responded)
            free(e.request);
        lock_acquire(&w->lock);
        if (has_responded)
            atomic_fetch_sub(&w->count, 1);
        else
            w->slots[i] = e;
    }
    lock_release(&w->lock);
}
