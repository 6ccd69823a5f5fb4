/* Chooses the neighbours that are asked next for their index. Any thread. */
#include "neighbours_impl.h"

#include <stdlib.h>

#define PARTNERS_MAX 8

static bool is_failed(const struct neighbour *e)
{
    return e->asked && e->outcome != DI_OK;
}

static bool may_be_partner(const struct neighbour *e)
{
    return neighbour_is_usable(e) && !is_failed(e);
}

/* Partners stay while they answer. Draws the missing ones from the others. */
static void choose_partners_locked(struct neighbours *n)
{
    size_t missing = PARTNERS_MAX, others = 0;
    struct neighbour *e = NULL, *next = NULL;
    lock_assert_held(&n->lock);
    HASH_ITER (hh, n->table, e, next) {
        e->partner = e->partner && may_be_partner(e);
        if (e->partner)
            missing--;
        else if (may_be_partner(e))
            others++;
    }
    HASH_ITER (hh, n->table, e, next) {
        if (missing == 0)
            break;
        if (e->partner || !may_be_partner(e))
            continue;
        if (prng_below(&n->prng, others--) < missing) {
            e->partner = true;
            missing--;
        }
    }
}

struct candidate {
    struct addr addr;
    int64_t asked_us; /* ALWAYS: it is asked each time */
};
#define ALWAYS INT64_MIN

static int by_time_asked(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;
    return (x->asked_us > y->asked_us) - (x->asked_us < y->asked_us);
}

typedef bool question_fn(const struct neighbour *e, int64_t since_us);

/* Lists those that fit: partners and those that the user named, then at most that many others. */
static enum di_err list(struct neighbours *n, question_fn *fits, int64_t since_us, size_t others,
                        struct addr **out, size_t *count)
{
    size_t found = 0;
    struct neighbour *e = NULL, *next = NULL;
    lock_acquire(&n->lock);
    struct candidate *all = malloc((HASH_COUNT(n->table) + 1) * sizeof(*all));
    if (all != NULL)
        choose_partners_locked(n);
    HASH_ITER (hh, n->table, e, next) {
        bool always = e->partner || e->named;
        if (all != NULL && neighbour_is_usable(e) && fits(e, since_us))
            all[found++] =
                (struct candidate){.addr = e->addr, .asked_us = always ? ALWAYS : e->asked_us};
    }
    lock_release(&n->lock);
    struct addr *addresses = malloc((found + 1) * sizeof(*addresses));
    *out = addresses;
    *count = 0;
    if (all != NULL && addresses != NULL) {
        qsort(all, found, sizeof(*all), by_time_asked);
        while (*count < found && (all[*count].asked_us == ALWAYS || others-- > 0)) {
            addresses[*count] = all[*count].addr;
            (*count)++;
        }
        free(all);
        return DI_OK;
    }
    free(all);
    free(addresses);
    *out = NULL;
    return DI_NOMEM;
}

static bool is_any(const struct neighbour *e, int64_t since_us)
{
    (void)since_us;
    return e != NULL;
}

static bool is_not_polled(const struct neighbour *e, int64_t since_us)
{
    (void)since_us;
    return !e->polled;
}

static bool has_failed(const struct neighbour *e, int64_t since_us)
{
    (void)since_us;
    return is_failed(e);
}

static bool is_unheard(const struct neighbour *e, int64_t since_us)
{
    return e->heard_us < since_us;
}

enum di_err neighbours_list(struct neighbours *n, size_t others, bool polled_too, struct addr **out,
                            size_t *count)
{
    return list(n, polled_too ? is_any : is_not_polled, 0, others, out, count);
}

enum di_err neighbours_list_failed(struct neighbours *n, struct addr **out, size_t *count)
{
    return list(n, has_failed, 0, SIZE_MAX, out, count);
}

enum di_err neighbours_list_unheard(struct neighbours *n, int64_t since_us, size_t others,
                                    struct addr **out, size_t *count)
{
    return list(n, is_unheard, since_us, others, out, count);
}

/* ---- is there any? --------------------------------------------------------------------------- */

static bool has_any(struct neighbours *n, question_fn *is, int64_t since_us)
{
    bool any = false;
    struct neighbour *e = NULL, *next = NULL;
    lock_acquire(&n->lock);
    HASH_ITER (hh, n->table, e, next)
        any = any || (neighbour_is_usable(e) && is(e, since_us));
    lock_release(&n->lock);
    return any;
}

static bool has_told(const struct neighbour *e, int64_t since_us)
{
    (void)since_us;
    return e->told;
}

static bool is_known_in_part(const struct neighbour *e, int64_t since_us)
{
    (void)since_us;
    return !e->told && e->heard_us != 0;
}

static bool is_asked_first(const struct neighbour *e, int64_t since_us)
{
    (void)since_us;
    return e->asking && !e->asked;
}

static bool is_not_asked(const struct neighbour *e, int64_t since_us)
{
    return e->asked_us < since_us && e->heard_us < since_us && !e->asking;
}

bool neighbours_any_failed(struct neighbours *n)
{
    return has_any(n, has_failed, 0);
}

bool neighbours_have_told(struct neighbours *n)
{
    return has_any(n, has_told, 0) && !has_any(n, is_known_in_part, 0);
}

bool neighbours_any_asked_first(struct neighbours *n)
{
    return has_any(n, is_asked_first, 0);
}

bool neighbours_all_asked(struct neighbours *n, int64_t since_us)
{
    return !has_any(n, is_not_asked, since_us);
}
