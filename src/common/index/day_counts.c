/* Counts registrations by day. Pure. */
#include "day_counts.h"

#include <stdlib.h>
#include <string.h>

#define DAY_S ((uint32_t)(PEER_WINDOW_S / STAMPS_DAYS))
#define EARLIER_DAYS (STAMPS_DAYS - 1) /* length of s->earlier_days */

static_assert(STAMPS_DAYS < PEER_STAMPS_MAX, "STAMPS_DAYS must be less than PEER_STAMPS_MAX");

void day_counts_fini(struct day_counts *s)
{
    free(s->earlier_days);
}

/* Clamps a time to 32 bits, since a stored time may have any value. */
static uint32_t clamp_time(int64_t wall_s)
{
    if (wall_s < 0)
        return 0;
    return wall_s < UINT32_MAX ? (uint32_t)wall_s : UINT32_MAX;
}

/* Days since the last registration, at most STAMPS_DAYS; 0 if the clock was set back. */
static size_t days_since_registration(const struct day_counts *s, uint32_t wall_s)
{
    uint32_t day = wall_s / DAY_S, last = s->last_registered_s / DAY_S;

    if (day <= last)
        return 0;
    return day - last < STAMPS_DAYS ? day - last : STAMPS_DAYS;
}

/* Shifts the counts for a new day, which is `days` after the day of the last registration. */
static void shift_day_counts(struct day_counts *s, size_t days)
{
    uint16_t was = s->last_day_count < UINT16_MAX ? (uint16_t)s->last_day_count : UINT16_MAX;

    s->last_day_count = 0;
    if (s->earlier_days == NULL && was > 0 && days <= EARLIER_DAYS)
        s->earlier_days = calloc(EARLIER_DAYS, sizeof(*s->earlier_days));
    if (s->earlier_days == NULL)
        return;
    if (days > EARLIER_DAYS) {
        free(s->earlier_days);
        s->earlier_days = NULL;
        return;
    }
    memmove(s->earlier_days + days, s->earlier_days,
            (EARLIER_DAYS - days) * sizeof(*s->earlier_days));
    memset(s->earlier_days, 0, days * sizeof(*s->earlier_days));
    s->earlier_days[days - 1] = was;
}

void day_counts_add(struct day_counts *s, int64_t wall_s, uint32_t count)
{
    uint32_t now_s = clamp_time(wall_s);
    size_t days = days_since_registration(s, now_s);

    if (days > 0)
        shift_day_counts(s, days);
    s->last_registered_s = now_s;
    s->last_day_count =
        count < UINT32_MAX - s->last_day_count ? s->last_day_count + count : UINT32_MAX;
}

uint32_t day_counts_total(const struct day_counts *s, int64_t wall_s)
{
    size_t days = days_since_registration(s, clamp_time(wall_s));
    uint64_t n = days < STAMPS_DAYS ? s->last_day_count : 0;

    for (size_t i = 0; s->earlier_days != NULL && i + days < EARLIER_DAYS; i++)
        n += s->earlier_days[i];
    return n < UINT32_MAX ? (uint32_t)n : UINT32_MAX;
}

size_t day_counts_copy(const struct day_counts *s, struct registration_stamp out[PEER_STAMPS_MAX])
{
    size_t n = 0;

    for (size_t i = s->earlier_days != NULL ? EARLIER_DAYS : 0; i-- > 0;)
        if (s->earlier_days[i] > 0)
            out[n++] = (struct registration_stamp){s->last_registered_s - (int64_t)(i + 1) * DAY_S,
                                                   s->earlier_days[i]};
    if (s->last_day_count > 0)
        out[n++] = (struct registration_stamp){s->last_registered_s, s->last_day_count};
    return n;
}
