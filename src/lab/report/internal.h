/* What the files of report share: sums, rounding, seconds as text. Pure. */
#ifndef P2PDI_REPORT_INTERNAL_H
#define P2PDI_REPORT_INTERNAL_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/experiment.h"

/* A value to print, returned whole: printf("%s", seconds_text(us, 6).s). */
struct value_text {
    char s[48];
};

/* The system that a task measures, at the start of a sentence: "The swarm". */
const char *system_name(enum experiment_task task);

/* us to the nearest unit that so many decimals of a second show; 0 to 6. */
int64_t seconds_round(int64_t us, unsigned decimals);
/* Rounded, with so many decimals: "1.051502". */
struct value_text seconds_text(int64_t us, unsigned decimals);
/* With about three digits and the unit: "12.3 ms", "1.05 s". */
struct value_text seconds_text_short(int64_t us);

/* a / b with two decimals; b > 0. Nothing here uses printf's %f, which follows the locale. */
struct value_text ratio_text(int64_t a, int64_t b);

/* The limit of the links, as in "each peer sends at most 4.1M/s" or "no link was limited". */
struct value_text links_text(const struct experiment *e);

/* Of one peer: its files' own times summed; those from one holder. */
int64_t peer_sum_us(const struct experiment_peer *p);
int64_t peer_sum_from_us(const struct experiment_peer *p, size_t holder);

/* The sums of a run. */
struct run_totals {
    size_t downloaders;
    size_t slowest; /* peer */
    int64_t slowest_us;
    int64_t sum_us; /* of all files' own times */
    uint64_t bytes, wire_bytes;
    size_t files;
};
struct run_totals run_totals(const struct experiment *e, enum experiment_task task);

#endif
