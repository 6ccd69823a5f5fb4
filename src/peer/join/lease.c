/* Decides when to register, renew and leave with one server. Pure, under the caller's lock. */
#include "lease.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/peer/join/registrar.h"

/* The average delay before a first retry, or before a check of the registration. */
#define SOON_US CLOCK_US_PER_S
/* The average delay before reconnecting after the tether (the persistent connection) has closed. */
#define TETHER_LOST_US (10 * CLOCK_US_PER_S)

void lease_init(struct lease *l, uint64_t seed)
{
    *l = (struct lease){
        .renew_at_us = INT64_MAX, .recheck_at_us = INT64_MAX, .update_at_us = INT64_MAX};
    prng_seed(&l->prng, seed);
}

/*
 * Returns a random duration between us / 2 and us * 3 / 2, so that peers that lost the server
 * together do not all reconnect at once.
 */
static int64_t jitter(struct lease *l, int64_t us)
{
    return us / 2 + (int64_t)prng_below(&l->prng, (uint64_t)us);
}

/*
 * Does `source` differ from the address that the server lists? A switch between IPv4 and IPv6 does
 * not count, since a machine may have an address of each family.
 */
static bool has_moved(const struct lease *l, const struct addr *source)
{
    if (addr_is_any(source) || addr_same_host(source, &l->source))
        return false;
    return addr_is_any(&l->source) || addr_is_ipv4(source) == addr_is_ipv4(&l->source);
}

/* ---- events ---------------------------------------------------------------------------------- */

void lease_on_user_choice(struct lease *l, bool is_wanted)
{
    l->is_wanted = is_wanted;
}

void lease_on_caller(struct lease *l, enum lease_target target)
{
    l->target = (enum lease_target)DI_MAX(l->target, target);
}

void lease_on_update(struct lease *l, int64_t at_us)
{
    if (l->is_registered) /* otherwise the KEEP-ALIVE after the next REGISTER carries the change */
        l->update_at_us = DI_MIN(l->update_at_us, at_us);
}

bool lease_on_network_changed(struct lease *l, const struct addr *source, bool woke, int64_t now_us)
{
    const bool may_be_unlisted = woke || has_moved(l, source) || l->backoff_us > 0;
    if (!may_be_unlisted || addr_is_any(source))
        return false;
    l->owed_at_us = DI_MIN(l->owed_at_us, now_us + jitter(l, SOON_US));
    l->backoff_us = 0;
    l->has_network_changed = true;
    return true;
}

void lease_on_silence(struct lease *l, int64_t now_us)
{
    l->recheck_at_us = DI_MIN(l->recheck_at_us, now_us + jitter(l, SOON_US));
}

void lease_on_tether_lost(struct lease *l, bool needs_tunnels, int64_t now_us)
{
    const int64_t delay_us = jitter(l, needs_tunnels ? SOON_US : TETHER_LOST_US);
    l->owed_at_us = DI_MIN(l->owed_at_us, now_us + delay_us);
}

/* Plans the next renewal after about a third of the TTL. */
static void renew(struct lease *l, uint32_t ttl_s, int64_t now_us)
{
    const int64_t ttl_us = ttl_s * CLOCK_US_PER_S;
    l->ttl_s = ttl_s;
    l->renewed_at_us = now_us;
    l->renew_at_us = now_us + ttl_us / 4 + jitter(l, ttl_us / 12 + 1);
    l->recheck_at_us = INT64_MAX;
    l->backoff_us = 0;
    l->last_error = DI_OK;
}

void lease_on_registered(struct lease *l, uint32_t ttl_s, int64_t now_us)
{
    l->is_registered = true;
    renew(l, ttl_s, now_us);
    l->owed_at_us = now_us + jitter(l, REGISTRAR_TETHER_US); /* a KEEP-ALIVE opens the tether */
}

bool lease_on_ttl(struct lease *l, uint32_t ttl_s, int64_t asked_us, int64_t now_us)
{
    if (l->is_registered && ttl_s > 0)
        renew(l, ttl_s, now_us);
    else if (l->is_registered && l->renewed_at_us < asked_us)
        lease_on_unlisted(l);
    return l->is_registered && ttl_s > 0;
}

void lease_on_unlisted(struct lease *l)
{
    l->is_registered = false;
    l->owed_at_us = 0;
}

/* ---- requests -------------------------------------------------------------------------------- */

static int64_t planned_us(const struct lease *l)
{
    const int64_t due_us = DI_MIN(l->owed_at_us, DI_MIN(l->renew_at_us, l->recheck_at_us));
    /* An update does not cut the backoff short, since the retry carries it anyway. */
    return l->is_registered && l->backoff_us == 0 ? DI_MIN(due_us, l->update_at_us) : due_us;
}

int64_t lease_due_us(const struct lease *l)
{
    if (l->target != TARGET_NONE)
        return 0;
    return l->is_wanted ? planned_us(l) : INT64_MAX;
}

static enum lease_method choose_method(const struct lease *l, const struct addr *source,
                                       int64_t now_us)
{
    if (!l->is_wanted)
        return l->is_registered ? LEASE_LEAVE : LEASE_NOTHING;
    if (!l->is_registered || has_moved(l, source) || l->target == TARGET_REREGISTER)
        return LEASE_REGISTER;
    if (l->target == TARGET_RENEWED || now_us >= planned_us(l))
        return LEASE_KEEP_ALIVE;
    return LEASE_NOTHING;
}

struct lease_request lease_begin_request(struct lease *l, const struct addr *source, int64_t now_us)
{
    const struct lease_request q = {choose_method(l, source, now_us), l->target, *source};
    l->target = TARGET_NONE;
    l->has_network_changed = false;
    if (q.method != LEASE_NOTHING)
        l->owed_at_us = l->renew_at_us = INT64_MAX;
    if (q.method == LEASE_KEEP_ALIVE)
        l->update_at_us = INT64_MAX;
    if (q.method == LEASE_REGISTER)
        l->source = *source;
    return q;
}

bool lease_end_request(struct lease *l, const struct lease_request *q, enum di_err err,
                       bool is_urgent, int64_t now_us)
{
    if (err == DI_OK) {
        if (q->method == LEASE_KEEP_ALIVE)
            l->source = q->source;
        return true;
    }
    l->recheck_at_us = INT64_MAX;
    if (q->method == LEASE_REGISTER)
        l->source = (struct addr){0}; /* the server may or may not have applied the request */
    if (l->has_network_changed) {
        lease_on_caller(l, q->target);
        return false;
    }
    if (q->method == LEASE_LEAVE || err == DI_CANCELLED) {
        l->owed_at_us = 0;
        return true;
    }
    /*
     * Grow the backoff by a quarter. With doubling, the retries of peers with different delays
     * would coincide, and the peak per second would exceed three times the average.
     */
    if (l->backoff_us == 0 || is_urgent)
        l->backoff_us = SOON_US;
    else
        l->backoff_us = DI_MIN(l->backoff_us + l->backoff_us / 4, LEASE_BACKOFF_MAX_US);
    l->owed_at_us = now_us + jitter(l, l->backoff_us);
    l->last_error = err;
    return true;
}
