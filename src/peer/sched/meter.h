/*
 * Measures the rate of one or several holders, as a moving average. The rate is the received bytes
 * divided by the time spent waiting for responses. Pure.
 */
#ifndef P2PDI_SCHED_METER_H
#define P2PDI_SCHED_METER_H

#include <stddef.h>
#include <stdint.h>

/* A number of received bytes, and the time spent waiting for them. */
struct meter_reading {
    double bytes, wait_us;
};

/* A rate meter. Zero-initialise it before use. */
struct meter {
    struct meter_reading total;
    struct meter_reading recent; /* decaying sums that cover about the last second of waiting */
    unsigned in_flight_count;    /* requests in flight; time counts only while there are any */
    int64_t counted_until_us;
};

/*
 * Counts a sent request. If the meter was idle, waiting time counts from due_us, when the response
 * should start.
 */
void meter_on_request(struct meter *m, int64_t due_us);
void meter_on_request_end(struct meter *m, int64_t now_us);
void meter_on_bytes(struct meter *m, size_t bytes, int64_t now_us);
/* Adds the waiting time up to now_us to the readings. */
void meter_advance(struct meter *m, int64_t now_us);
/* Excludes the time up to until_us from the measured waiting time. */
void meter_skip_until(struct meter *m, int64_t until_us);
/* Clears the readings. */
void meter_reset(struct meter *m);
/* Returns the recent rate in bytes per microsecond, or 0 if no bytes have arrived. */
double meter_rate(const struct meter *m);

#endif
