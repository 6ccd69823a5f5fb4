/* What the files of report share: sums, rounding, seconds as text. Pure. */
#ifndef P2PDI_REPORT_INTERNAL_H
#define P2PDI_REPORT_INTERNAL_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/experiment.h"

/* A value to print, returned whole: printf("%s", seconds_digits(us).s). */
struct value_text {
    char s[48];
};

/* The system that a task measures, at the start of a sentence: "The swarm". */
const char *system_name(enum experiment_task task);

/*
 * a / b with three significant digits: "0.00420", "15.2", "1230". "-" if b is 0. Nothing here uses
 * printf's %f, which follows the locale.
 */
struct value_text digits_text(int64_t a, int64_t b);
/* The same for seconds, without a unit. */
struct value_text seconds_digits(int64_t us);
/* The same with a unit: "12.3 ms", "1.05 s"; "15.1 MB". */
struct value_text seconds_text_short(int64_t us);
struct value_text bytes_text(uint64_t bytes);

/* The limit of the links, as in "each peer sends at most 4.1M/s" or "no link was limited". */
struct value_text links_text(const struct experiment *e);

/* Of one peer: its files' own times summed; those from one holder. */
struct time_sums {
    int64_t us, own_us; /* as in struct experiment_file */
};
#define ALL_HOLDERS SIZE_MAX
struct time_sums peer_sums(const struct experiment_peer *p, size_t holder);

/* The sums of a run. */
struct run_totals {
    size_t downloaders;
    size_t slowest; /* peer */
    int64_t slowest_us;
    int64_t least_us, most_us; /* the same of the fastest and the slowest run of the task */
    struct time_sums sums;
    uint64_t bytes, wire_bytes;
    uint64_t sent[EXPERIMENT_PEERS_MAX]; /* wire_bytes by holder */
    size_t files;
};
struct run_totals run_totals(const struct experiment *e, enum experiment_task task);

#endif
