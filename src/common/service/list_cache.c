/*
 * Caches the lists that a server sends to many clients. Any thread.
 *
 * Whole lists and deltas of each kind have their own group of cache slots, called a shelf, so that
 * a short delta does not wait until a long list is written.
 */
#include "p2pdi/common/service/list_cache.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"

#include <stdlib.h>
#include <string.h>

/*
 * Few cache slots suffice: nearly all long polls name the same version, and a server has few
 * addresses.
 */
#define SHELF_PLACES 8
#define SHELVES ((size_t)2 * LIST_KINDS_MAX)
#define TEXT_MAX ((size_t)256 << 20)
#define LIFE_US CLOCK_US_PER_S
#define HUGE_FACTOR 10

struct list_place {
    struct list_key key;
    struct service_page *page; /* NULL: this cache slot is free */
    int64_t begun_us;          /* when writing the list began; 0 in a free slot */
    int64_t until_us;
};

struct shelf {
    bool is_writing;
    struct list_place place[SHELF_PLACES];
    /* Uncompressed bytes of all whole lists that are cached or still being read. */
    _Atomic(uint64_t) alive;
};

struct list_cache {
    const struct list_source *source;
    void *ctx;
    uint64_t held_max;

    struct lock lock;
    struct cond written;
    /* `lock` guards what follows, except each shelf's atomic `alive`. */
    struct shelf shelf[SHELVES];
    bool is_writing_huge;
};

static bool is_delta(const struct list_key *key)
{
    return key->since[0] != '\0';
}

static struct shelf *shelf_of(struct list_cache *c, const struct list_key *key)
{
    const unsigned whole = 2 * key->kind;

    return &c->shelf[is_delta(key) ? whole + 1 : whole];
}

static struct list_place *find_locked(struct list_cache *c, const struct list_key *key)
{
    struct shelf *s = shelf_of(c, key);
    lock_assert_held(&c->lock);
    for (struct list_place *p = s->place; p < s->place + SHELF_PLACES; p++)
        if (p->page != NULL && addr_equal(&p->key.local, &key->local) &&
            strcmp(p->key.since, key->since) == 0)
            return p;
    return NULL;
}

/* Are clients still reading so much of older lists that no further one may be written? */
static bool is_full_locked(struct list_cache *c, struct shelf *s)
{
    uint64_t kept = 0;
    lock_assert_held(&c->lock);
    for (size_t i = 0; i < SHELF_PLACES; i++)
        if (s->place[i].page != NULL)
            kept += shared_body_text(s->place[i].page)->len;
    return atomic_load(&s->alive) >= kept + c->held_max;
}

static bool is_fresh(const struct list_place *p, enum list_life life, const char *version,
                     int64_t asked_us)
{
    if (p->begun_us > asked_us)
        return true;
    return clock_mono_us() < p->until_us &&
           (life >= LIST_LONG || strcmp(shared_body_about(p->page)->version, version) == 0);
}

static enum di_err write_page(struct list_cache *c, const struct list_key *key,
                              struct service_page **out)
{
    struct shared_body_meta about = {.delta = is_delta(key)};
    struct buf text;
    buf_init(&text, TEXT_MAX);
    enum di_err err = c->source->write(c->ctx, key, &text, &about);
    if (err == DI_OK)
        err = buf_status(&text);
    if (err == DI_OK) {
        *out = shared_body_new(&text, about.delta ? NULL : &shelf_of(c, key)->alive);
        err = *out != NULL ? DI_OK : DI_NOMEM;
    }
    if (err == DI_OK)
        *shared_body_about(*out) = about;
    else
        free(about.index);
    buf_fini(&text);
    return err;
}

static int64_t life_us(enum list_life life, int64_t took_us)
{
    if (life == LIST_EXACT)
        return INT64_MAX / 2;
    if (life == LIST_HUGE && HUGE_FACTOR * took_us > LIFE_US)
        return took_us + HUGE_FACTOR * took_us;
    return LIFE_US;
}

/*
 * Caches a list in place of the one with the same key, or else of the oldest. Returns the displaced
 * page.
 */
static struct service_page *put_locked(struct list_cache *c, const struct list_place *new)
{
    struct list_place *to = find_locked(c, &new->key);
    struct shelf *s = shelf_of(c, &new->key);
    if (to == NULL) {
        to = s->place;
        for (struct list_place *p = s->place; p < s->place + SHELF_PLACES; p++)
            if (p->begun_us < to->begun_us)
                to = p;
    }
    struct service_page *old = to->page;
    *to = *new;
    shared_body_ref(to->page);
    return old;
}

static enum di_err write_and_keep(struct list_cache *c, const struct list_key *key,
                                  enum list_life life, bool *is_writing, struct service_page **out)
{
    struct list_place new = {.key = *key, .begun_us = clock_mono_us()};
    struct service_page *old = NULL;
    enum di_err err = write_page(c, key, &new.page);
    new.until_us = new.begun_us + life_us(life, clock_mono_us() - new.begun_us);
    lock_acquire(&c->lock);
    if (err == DI_OK)
        old = put_locked(c, &new);
    *is_writing = false;
    cond_broadcast(&c->written);
    lock_release(&c->lock);
    shared_body_unref(old);
    *out = new.page;
    return err;
}

enum di_err list_cache_get(struct list_cache *c, const struct list_key *key, int64_t asked_us,
                           struct service_page **out)
{
    for (;;) {
        char version[PAGE_VERSION_SIZE];
        enum list_life life = c->source->read_version(c->ctx, key, version);
        lock_acquire(&c->lock);
        struct shelf *s = shelf_of(c, key);
        struct list_place *p = find_locked(c, key);
        bool *is_writing = life == LIST_HUGE ? &c->is_writing_huge : &s->is_writing;
        /* If no list may be written, the cached one is served even if it is stale. */
        bool is_barred = is_full_locked(c, s) || (*is_writing && life == LIST_HUGE);
        if (p != NULL && (is_barred || is_fresh(p, life, version, asked_us))) {
            *out = shared_body_ref(p->page);
            lock_release(&c->lock);
            return DI_OK;
        }
        if (is_barred) {
            *out = NULL;
            lock_release(&c->lock);
            return DI_BUSY;
        }
        if (!*is_writing) {
            *is_writing = true;
            lock_release(&c->lock);
            return write_and_keep(c, key, life, is_writing, out);
        }
        cond_wait(&c->written, &c->lock);
        lock_release(&c->lock);
    }
}

void list_cache_forget_old(struct list_cache *c, int64_t now_us)
{
    for (struct shelf *s = c->shelf; s < c->shelf + SHELVES; s++) {
        for (struct list_place *p = s->place; p < s->place + SHELF_PLACES; p++) {
            struct service_page *old = NULL;
            lock_acquire(&c->lock);
            if (p->page != NULL && now_us >= p->until_us && !is_full_locked(c, s)) {
                old = p->page;
                *p = (struct list_place){0};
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
    c->held_max = held_max;
    lock_init(&c->lock);
    cond_init(&c->written);
    *out = c;
    return DI_OK;
}

void list_cache_free(struct list_cache *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < SHELVES; i++)
        for (size_t k = 0; k < SHELF_PLACES; k++)
            shared_body_unref(c->shelf[i].place[k].page);
    cond_fini(&c->written);
    lock_fini(&c->lock);
    free(c);
}
