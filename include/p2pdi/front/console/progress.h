/*
 * Draws the progress bar of `p2pdi get`: one line, at most ten times a second. Without a terminal
 * it only reports a stalled download.
 */
#ifndef P2PDI_CONSOLE_PROGRESS_H
#define P2PDI_CONSOLE_PROGRESS_H

#include "p2pdi/front/console/events.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/peer/peer.h"

#include <stddef.h>
#include <stdint.h>

/* Is standard error a terminal that can redraw a line? */
bool progress_is_supported(void);
/* Gets the size of the terminal on standard error, or 80 x 24 if it is unknown. */
void progress_terminal_size(size_t *columns, size_t *rows);

struct progress_amount {
    uint64_t bytes;
    double documents; /* a partly downloaded document counts as a fraction */
};

struct progress {
    struct thread thread;
    struct lock lock; /* guards the fields below */
    struct cond wake;
    bool should_stop;
    size_t finished_count; /* downloads that have succeeded or failed */
    uint64_t finished_bytes;
    /* Only the drawing thread uses the fields from here to has_bar. */
    size_t total_count;
    uint64_t shown_bytes;           /* the highest byte count shown so far */
    struct progress_amount resumed; /* largest amount resumed from earlier attempts */
    uint64_t activity_count;        /* a counter that changes whenever data arrives */
    int64_t last_data_us;           /* when data last arrived */
    bool is_stall_reported;         /* the current stall has been reported */
    bool has_bar;
    struct events *events; /* this field and those below are constant */
    struct peer *peer;
    int64_t start_us;
};

void progress_init(struct progress *p, struct events *e);
/* Starts the drawing thread. */
enum di_err progress_start(struct progress *p, struct peer *peer, bool has_bar);
/* Removes the bar. Must be called before peer_stop. */
void progress_stop(struct progress *p);
void progress_fini(struct progress *p);
/* Counts finished documents. Any thread. */
void progress_on_event(struct progress *p, const struct peer_event *ev);
/*
 * Returns the byte count to show; `running` is the number of bytes received for unfinished
 * documents. The result never decreases, even if a partial download fails. Drawing thread only.
 */
uint64_t progress_update_shown_bytes(struct progress *p, uint64_t running);

struct progress_state {
    size_t finished_count, total_count;
    /* `received` includes `resumed`, the part from earlier attempts. */
    struct progress_amount received, resumed;
    int64_t elapsed_us;
    struct queue_growth growth;
    char stalled_holder[ADDR_TEXT_SIZE]; /* address of the stalled holder; empty if not stalled */
    int64_t stalled_us;
};
#define PROGRESS_LINE_SIZE 256
/* Formats the progress line, narrower than `columns`. Any thread. */
void progress_format(char out[PROGRESS_LINE_SIZE], size_t columns, const struct progress_state *s);

#endif
