/* Counts registrations by day. Pure. */
#include "day_counts.h"

#include <stdlib.h>
#include <string.h>

#define DAY_S ((uint32_t)(PEER_WINDOW_S / STAMPS_DAYS))
#define BEFORE (STAMPS_DAYS - 1) /* days in s->before */

_Static_assert(STAMPS_DAYS < PEER_STAMPS_MAX, "STAMPS_DAYS must be less than PEER_STAMPS_MAX");

void day_counts_fini(struct day_counts *s)
{
    free(s->before);
}

/* Clamps a time to 32 bits, since a stored time may have any value. */
static uint32_t clamp(int64_t wall_s)
{
    if (wall_s < 0)
        return 0;
    return wall_s < UINT32_MAX ? (uint32_t)wall_s : UINT32_MAX;
}

/* Days since the last registration, at most STAMPS_DAYS; 0 if the clock was set back. */
static size_t days_since(const struct day_counts *s, uint32_t wall_s)
{
    uint32_t day = wall_s / DAY_S, last = s->last_s / DAY_S;

    if (day <= last)
        return 0;
    return day - last < STAMPS_DAYS ? day - last : STAMPS_DAYS;
}

/* Shifts the counts for a new day, which is `days` after the day of the last registration. */
static void begin_day(struct day_counts *s, size_t days)
{
    uint16_t was = s->count < UINT16_MAX ? (uint16_t)s->count : UINT16_MAX;

    s->count = 0;
    if (s->before == NULL && was > 0 && days <= BEFORE)
        s->before = calloc(BEFORE, sizeof(*s->before));
    if (s->before == NULL)
        return;
    if (days > BEFORE) {
        free(s->before);
        s->before = NULL;
        return;
    }
    memmove(s->before + days, s->before, (BEFORE - days) * sizeof(*s->before));
    memset(s->before, 0, days * sizeof(*s->before));
    s->before[days - 1] = was;
}

void day_counts_add(struct day_counts *s, int64_t wall_s, uint32_t count)
{
    uint32_t now_s = clamp(wall_s);
    size_t days = days_since(s, now_s);

    if (days > 0)
        begin_day(s, days);
    s->last_s = now_s;
    s->count = count < UINT32_MAX - s->count ? s->count + count : UINT32_MAX;
}

uint32_t day_counts_count(const struct day_counts *s, int64_t wall_s)
{
    size_t days = days_since(s, clamp(wall_s));
    uint64_t n = days < STAMPS_DAYS ? s->count : 0;

    for (size_t i = 0; s->before != NULL && i + days < BEFORE; i++)
        n += s->before[i];
    return n < UINT32_MAX ? (uint32_t)n : UINT32_MAX;
}

size_t day_counts_copy(const struct day_counts *s, struct peer_stamp out[PEER_STAMPS_MAX])
{
    size_t n = 0;

    for (size_t i = s->before != NULL ? BEFORE : 0; i-- > 0;)
        if (s->before[i] > 0)
            out[n++] = (struct peer_stamp){s->last_s - (int64_t)(i + 1) * DAY_S, s->before[i]};
    if (s->count > 0)
        out[n++] = (struct peer_stamp){s->last_s, s->count};
    return n;
}
