/*
 * Caches the lists that a server sends to many clients. Any thread.
 *
 * The full lists and the deltas of each kind have separate groups of cache slots, so that a short
 * delta need not wait while a long list is written.
 */
#include "p2pdi/common/service/list_cache.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"

#include <stdlib.h>
#include <string.h>

/*
 * A few slots suffice: nearly all long polls request the same version, and a server has few
 * addresses.
 */
#define GROUP_SLOTS 8
#define GROUP_COUNT ((size_t)2 * LIST_KINDS_MAX)
#define TEXT_MAX ((size_t)256 << 20)
#define LIFETIME_US CLOCK_US_PER_S
#define HUGE_FACTOR 10

struct cache_slot {
    struct list_key key;
    struct shared_body *page; /* NULL: this cache slot is free */
    int64_t write_start_us;   /* when building the list began; 0 in a free slot */
    int64_t expires_at_us;
};

struct cache_group {
    bool is_writing;
    struct cache_slot slots[GROUP_SLOTS];
    /* Uncompressed bytes of all full lists that are cached or still being read. */
    _Atomic(uint64_t) live_bytes;
};

struct list_cache {
    const struct list_source *source;
    void *ctx;
    uint64_t stale_bytes_max;

    struct lock lock;
    struct cond write_done;
    /* `lock` guards what follows, except each group's atomic live_bytes. */
    struct cache_group groups[GROUP_COUNT];
    bool is_writing_huge;
};

static bool is_delta(const struct list_key *key)
{
    return key->since_version[0] != '\0';
}

static struct cache_group *find_group(struct list_cache *c, const struct list_key *key)
{
    const unsigned full_index = 2 * key->kind;

    return &c->groups[is_delta(key) ? full_index + 1 : full_index];
}

static struct cache_slot *find_slot_locked(struct list_cache *c, const struct list_key *key)
{
    struct cache_group *s = find_group(c, key);
    lock_assert_held(&c->lock);
    for (struct cache_slot *p = s->slots; p < s->slots + GROUP_SLOTS; p++)
        if (p->page != NULL && addr_equal(&p->key.local_addr, &key->local_addr) &&
            strcmp(p->key.since_version, key->since_version) == 0)
            return p;
    return NULL;
}

/* Do clients still hold so many bytes of stale lists that no new list may be built? */
static bool is_stale_limit_reached_locked(struct list_cache *c, struct cache_group *s)
{
    uint64_t cached_bytes = 0;
    lock_assert_held(&c->lock);
    for (size_t i = 0; i < GROUP_SLOTS; i++)
        if (s->slots[i].page != NULL)
            cached_bytes += shared_body_text(s->slots[i].page)->len;
    return atomic_load(&s->live_bytes) >= cached_bytes + c->stale_bytes_max;
}

static bool is_fresh(const struct cache_slot *p, enum list_lifetime life, const char *version,
                     int64_t requested_us)
{
    if (p->write_start_us > requested_us)
        return true;
    return clock_mono_us() < p->expires_at_us &&
           (life >= LIST_ONE_SECOND ||
            strcmp(shared_body_get_meta(p->page)->version, version) == 0);
}

static enum di_err build_list_body(struct list_cache *c, const struct list_key *key,
                                   struct shared_body **out)
{
    struct shared_body_meta meta = {.is_delta = is_delta(key)};
    struct buf text;
    buf_init(&text, TEXT_MAX);
    enum di_err err = c->source->write(c->ctx, key, &text, &meta);
    if (err == DI_OK)
        err = buf_status(&text);
    if (err == DI_OK) {
        *out = shared_body_new(&text, meta.is_delta ? NULL : &find_group(c, key)->live_bytes);
        err = *out != NULL ? DI_OK : DI_NOMEM;
    }
    if (err == DI_OK)
        *shared_body_get_meta(*out) = meta;
    else
        free(meta.writer_data);
    buf_fini(&text);
    return err;
}

static int64_t lifetime_us(enum list_lifetime life, int64_t elapsed_us)
{
    if (life == LIST_UNTIL_CHANGE)
        return INT64_MAX / 2;
    if (life == LIST_HUGE && HUGE_FACTOR * elapsed_us > LIFETIME_US)
        return elapsed_us + HUGE_FACTOR * elapsed_us;
    return LIFETIME_US;
}

/*
 * Caches a list, replacing the one with the same key, or else the oldest. Returns the evicted page.
 */
static struct shared_body *store_list_locked(struct list_cache *c, const struct cache_slot *new)
{
    struct cache_slot *to = find_slot_locked(c, &new->key);
    struct cache_group *s = find_group(c, &new->key);
    if (to == NULL) {
        to = s->slots;
        for (struct cache_slot *p = s->slots; p < s->slots + GROUP_SLOTS; p++)
            if (p->write_start_us < to->write_start_us)
                to = p;
    }
    struct shared_body *old = to->page;
    *to = *new;
    shared_body_ref(to->page);
    return old;
}

static enum di_err build_and_cache_list(struct list_cache *c, const struct list_key *key,
                                        enum list_lifetime life, bool *is_writing,
                                        struct shared_body **out)
{
    struct cache_slot new = {.key = *key, .write_start_us = clock_mono_us()};
    struct shared_body *old = NULL;
    enum di_err err = build_list_body(c, key, &new.page);
    new.expires_at_us =
        new.write_start_us + lifetime_us(life, clock_mono_us() - new.write_start_us);
    lock_acquire(&c->lock);
    if (err == DI_OK)
        old = store_list_locked(c, &new);
    *is_writing = false;
    cond_broadcast(&c->write_done);
    lock_release(&c->lock);
    shared_body_unref(old);
    *out = new.page;
    return err;
}

enum di_err list_cache_get(struct list_cache *c, const struct list_key *key, int64_t requested_us,
                           struct shared_body **out)
{
    for (;;) {
        char version[PAGE_VERSION_SIZE];
        enum list_lifetime life = c->source->read_version(c->ctx, key, version);
        lock_acquire(&c->lock);
        struct cache_group *s = find_group(c, key);
        struct cache_slot *p = find_slot_locked(c, key);
        bool *is_writing = life == LIST_HUGE ? &c->is_writing_huge : &s->is_writing;
        /* If no new list can be built, serve the cached one even if it is stale. */
        bool is_blocked = is_stale_limit_reached_locked(c, s) || (*is_writing && life == LIST_HUGE);
        if (p != NULL && (is_blocked || is_fresh(p, life, version, requested_us))) {
            *out = shared_body_ref(p->page);
            lock_release(&c->lock);
            return DI_OK;
        }
        if (is_blocked) {
            *out = NULL;
            lock_release(&c->lock);
            return DI_BUSY;
        }
        if (!*is_writing) {
            *is_writing = true;
            lock_release(&c->lock);
            return build_and_cache_list(c, key, life, is_writing, out);
        }
        cond_wait(&c->write_done, &c->lock);
        lock_release(&c->lock);
    }
}

void list_cache_evict_stale(struct list_cache *c, int64_t now_us)
{
    for (struct cache_group *s = c->groups; s < c->groups + GROUP_COUNT; s++) {
        for (struct cache_slot *p = s->slots; p < s->slots + GROUP_SLOTS; p++) {
            struct shared_body *old = NULL;
            lock_acquire(&c->lock);
            if (p->page != NULL && now_us >= p->expires_at_us &&
                !is_stale_limit_reached_locked(c, s)) {
                old = p->page;
                *p = (struct cache_slot){0};
            }
            lock_release(&c->lock);
            shared_body_unref(old);
        }
    }
}

enum di_err list_cache_new(const struct list_source *source, void *ctx, uint64_t held_max,
                           struct list_cache **out)
{
    struct list_cache *c = calloc(1, sizeof(*c));
    if (c == NULL)
        return DI_NOMEM;
    c->source = source;
    c->ctx = ctx;
    c->stale_bytes_max = held_max;
    lock_init(&c->lock);
    cond_init(&c->write_done);
    *out = c;
    return DI_OK;
}

void list_cache_free(struct list_cache *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < GROUP_COUNT; i++)
        for (size_t k = 0; k < GROUP_SLOTS; k++)
            shared_body_unref(c->groups[i].slots[k].page);
    cond_fini(&c->write_done);
    lock_fini(&c->lock);
    free(c);
}
