/* The timing wheel that expires entries of the peer index and of the RFC index. Pure. */
#include "expiry.h"

#include "p2pdi/common/base/clock.h"

static_assert((EXPIRY_SLOTS & (EXPIRY_SLOTS - 1)) == 0,
              "the number of slots must be a power of two");
static_assert(EXPIRY_SLOTS > EXPIRY_TTL_MAX_S,
              "the timer wheel must have a separate slot for each second");

static struct expiry_node **slot_for_time(struct expiry_wheel *x, int64_t at_s)
{
    return &x->slots[(uint64_t)at_s & (EXPIRY_SLOTS - 1)];
}

void expiry_clear(struct expiry_wheel *x, struct expiry_node *n)
{
    if (n->pprev == NULL)
        return;
    *n->pprev = n->next;
    if (n->next != NULL)
        n->next->pprev = n->pprev;
    n->pprev = NULL;
    x->count--;
}

void expiry_set(struct expiry_wheel *x, struct expiry_node *n, uint32_t ttl_s, int64_t now_us)
{
    int64_t at_s = now_us / CLOCK_US_PER_S + (ttl_s < EXPIRY_TTL_MAX_S ? ttl_s : EXPIRY_TTL_MAX_S);

    expiry_clear(x, n);
    n->expires_at_s = at_s;
    if (x->count == 0 || n->expires_at_s < x->next_expiry_s)
        x->next_expiry_s = n->expires_at_s;

    struct expiry_node **slot = slot_for_time(x, n->expires_at_s);

    n->next = *slot;
    n->pprev = slot;
    if (n->next != NULL)
        n->next->pprev = &n->next;
    *slot = n;
    x->count++;
}

struct expiry_node *expiry_pop(struct expiry_wheel *x, int64_t now_us)
{
    int64_t now_s = now_us / CLOCK_US_PER_S;

    for (; x->count > 0 && x->next_expiry_s <= now_s; x->next_expiry_s++) {
        struct expiry_node *n = *slot_for_time(x, x->next_expiry_s);

        /*
         * If nothing was popped for a full rotation of the wheel, a slot also holds nodes of later
         * rotations.
         */
        while (n != NULL && n->expires_at_s > now_s)
            n = n->next;
        if (n != NULL) {
            expiry_clear(x, n);
            return n;
        }
    }
    return NULL;
}

uint32_t expiry_left_s(const struct expiry_node *n, int64_t now_us)
{
    int64_t left_s = n->expires_at_s - now_us / CLOCK_US_PER_S;

    if (n->pprev == NULL || left_s <= 0)
        return 0;
    return left_s < EXPIRY_TTL_MAX_S ? (uint32_t)left_s : EXPIRY_TTL_MAX_S;
}
