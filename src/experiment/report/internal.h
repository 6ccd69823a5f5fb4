/* Internal helpers of the report module: sums, rounding and number formatting. Pure. */
#ifndef P2PDI_REPORT_INTERNAL_H
#define P2PDI_REPORT_INTERNAL_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/experiment.h"

/* A formatted number, returned by value: printf("%s", seconds_text_no_unit(us).s). */
struct value_text {
    char s[48];
};

/* Returns the name of a task's arrangement, capitalised to start a sentence: "The swarm". */
const char *arrangement_name(enum experiment_task task);

/*
 * Formats a / b with three significant digits: "0.00420", "15.2", "1230"; "-" if b is 0. These
 * helpers avoid printf's %f, which depends on the locale.
 */
struct value_text ratio_text(int64_t a, int64_t b);
/* Formats a time as seconds with three significant digits, without a unit. */
struct value_text seconds_text_no_unit(int64_t us);
/* Format a value with three significant digits and a unit: "12.3 ms", "1.05 s"; "15.1 MB". */
struct value_text seconds_text_short(int64_t us);
struct value_text bytes_text(uint64_t bytes);

/* Describes the links, as in "each peer sends at most 4.1M/s" or "no link is rate-limited". */
struct value_text link_limits_text(const struct experiment *e);

/* The summed download times of a peer's files, from one holder or from ALL_HOLDERS. */
struct time_sums {
    int64_t duration_us, own_us; /* sums of the files' duration_us and individual_us */
};
#define ALL_HOLDERS SIZE_MAX
struct time_sums peer_time_sums(const struct experiment_peer *p, size_t holder);

struct run_totals {
    size_t downloader_count;
    size_t slowest_peer;
    int64_t slowest_us;
    int64_t fastest_repeat_us,
        slowest_repeat_us; /* slowest_us of the fastest and of the slowest repeat of the task */
    struct time_sums sums;
    uint64_t bytes, wire_bytes;
    uint64_t sent_bytes[EXPERIMENT_PEERS_MAX]; /* bytes on the wire that each peer has sent */
    size_t file_count;
};
struct run_totals run_totals(const struct experiment *e, enum experiment_task task);

#endif
