/*
 * Adds up the downloads from each holder since the peer started, as pane 1 of the dashboard does.
 * An empty table is NULL. Any thread; the caller serialises the calls.
 */
#ifndef P2PDI_CONSOLE_HOLDER_TOTALS_H
#define P2PDI_CONSOLE_HOLDER_TOTALS_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/peer/peer.h"

struct holder_entry;

struct holder_total {
    struct addr addr;
    uint32_t peer_id;          /* 0: no server has listed the holder */
    char name[WIRE_NAME_SIZE]; /* empty unless it tells the holder from others */
    uint64_t files, bytes;
    int64_t transfer_us; /* the sum of the files' timers */
};

/* Counts a finished download, or notes the IDs in a list of peers. Ignores other events. */
void holder_totals_on_event(struct holder_entry **table, const struct peer_event *ev);
/*
 * Appends a line for each holder that has sent files since the last call, in the order of the IDs.
 * Text omits a holder that has sent only one file in all, because that file has a line of its own.
 */
void holder_totals_report(struct holder_entry **table, bool json, int64_t since_start_us,
                          struct buf *out);
/* Makes the next report list every holder again. */
void holder_totals_rewind(struct holder_entry *table);
void holder_totals_free(struct holder_entry **table);

#endif
