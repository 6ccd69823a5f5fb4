/*
 * The progress bar of `p2pdi get`: one line, redrawn at most ten times a second. Without a terminal
 * it only says when nothing comes.
 */
#ifndef P2PDI_CONSOLE_PROGRESS_H
#define P2PDI_CONSOLE_PROGRESS_H

#include "p2pdi/front/console/events.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/peer/peer.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Is standard error a terminal that can redraw a line? */
bool progress_is_wanted(void);
/* The size of that terminal, or 80 x 24 if it is unknown. */
void progress_terminal_size(size_t *columns, size_t *rows);

struct progress_sum {
    uint64_t bytes;
    double documents; /* with fractions */
};

struct progress {
    struct thread thread;
    struct lock lock; /* guards what follows */
    struct cond wake;
    bool stop;
    size_t finished; /* done or failed */
    uint64_t bytes;
    size_t total;               /* this and the next ones: only for the thread that draws */
    uint64_t shown;             /* bytes */
    struct progress_sum before; /* the most that unfinished documents had from earlier tries */
    uint64_t came;              /* changes when anything comes, */
    int64_t moved_us;           /* the last time then */
    bool is_told;               /* that nothing has come since */
    bool has_bar;
    struct events *events; /* the rest is constant */
    struct peer *peer;
    int64_t start_us;
};

void progress_init(struct progress *p, struct events *e);
/* Starts the thread that draws. */
enum di_err progress_start(struct progress *p, struct peer *peer, bool has_bar) DI_MUST_CHECK;
/* Takes the bar away. Call it before peer_stop. */
void progress_stop(struct progress *p);
void progress_fini(struct progress *p);
/* Counts finished documents. Any thread. */
void progress_on_event(struct progress *p, const struct peer_event *ev);
/*
 * Returns the bytes to show if unfinished documents have so many. It never falls, even if a
 * document fails after a part has come. Only for the thread that draws.
 */
uint64_t progress_bytes(struct progress *p, uint64_t running);

struct progress_state {
    size_t finished, total;
    struct progress_sum here, before; /* before: the part of here from earlier tries */
    int64_t elapsed_us;
    struct outlook outlook;
    char awaited[ADDR_TEXT_SIZE]; /* the holder that keeps everything waiting; empty: none does */
    int64_t silent_us;
};
/* Formats the line, which gets narrower than columns. Any thread. */
#define PROGRESS_LINE_SIZE 256
void progress_format(char out[PROGRESS_LINE_SIZE], size_t columns, const struct progress_state *s);

#endif
