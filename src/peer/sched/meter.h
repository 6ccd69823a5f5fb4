/*
 * Measures the rate of one holder or of several, as a moving average. The rate is the received
 * bytes divided by the time in which an answer was due. Pure.
 */
#ifndef P2PDI_SCHED_METER_H
#define P2PDI_SCHED_METER_H

#include <stddef.h>
#include <stdint.h>

/* A number of received bytes, and the time spent waiting for them. */
struct meter_reading {
    double bytes, us;
};

/* A rate meter. A zeroed struct is a meter that has measured nothing. */
struct meter {
    struct meter_reading total;
    struct meter_reading recent; /* decaying sums that cover about the last second of waiting */
    unsigned requests;           /* requests in flight; time counts only while there are any */
    int64_t counted_us;          /* waiting time has been counted up to this moment */
};

/*
 * Counts a sent request. If the meter was idle, waiting time counts from due_us, when the answer
 * should begin.
 */
void meter_on_request(struct meter *m, int64_t due_us);
void meter_on_request_end(struct meter *m, int64_t now_us);
void meter_on_bytes(struct meter *m, size_t bytes, int64_t now_us);
/* Adds the time of waiting until now to the readings. */
void meter_advance(struct meter *m, int64_t now_us);
/* Leaves the time up to until_us out of the measured waiting time. */
void meter_skip_until(struct meter *m, int64_t until_us);
/* Clears the readings. */
void meter_forget(struct meter *m);
/* Returns the recent rate in bytes per microsecond, or 0 if no bytes have arrived. */
double meter_rate(const struct meter *m);

#endif
