/*
 * Measures the rate of a holder, or of several together: the bytes on the wire, over the time in which
 * an answer was due. Pure.
 */
#ifndef P2PDI_SCHED_METER_H
#define P2PDI_SCHED_METER_H

#include <stddef.h>
#include <stdint.h>

/* So many bytes have come, in so much time of waiting for them. */
struct meter_reading {
    double bytes, us;
};

/* Zeroed: nothing has been measured. */
struct meter {
    struct meter_reading total;
    struct meter_reading recent; /* about the last second of waiting */
    unsigned requests;           /* in flight */
    int64_t counted_us;          /* the readings include the time until then */
};

/* A request goes out. The time counts from due_us on, when its answer should begin. */
void meter_on_request(struct meter *m, int64_t due_us);
void meter_on_request_end(struct meter *m, int64_t now_us);
void meter_on_bytes(struct meter *m, size_t bytes, int64_t now_us);
/* Adds the time of waiting until now to the readings. */
void meter_advance(struct meter *m, int64_t now_us);
/* The time until then does not count. */
void meter_skip_until(struct meter *m, int64_t until_us);
/* Clears the readings. */
void meter_forget(struct meter *m);
/* Returns the recent rate in bytes a microsecond; 0: nothing has come. */
double meter_rate(const struct meter *m);

#endif
