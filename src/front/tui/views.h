/* The tables of the dashboards. The files view_*.c have their columns. */
#ifndef P2PDI_TUI_VIEWS_H
#define P2PDI_TUI_VIEWS_H

#include "p2pdi/front/widget/column.h"

extern const struct table_type view_peers, view_index, view_transfers; /* of a peer */
extern const struct table_type view_records, view_requests;            /* of the RS */
extern const struct table_type view_log;
extern const struct table_type view_rates; /* of the RS: only a legend, the pane has curves */

/* Draws all fields of a record, in at most half of r. Returns how many lines that took. */
int view_draw_record(struct rect r, const struct snap_record *record, const struct moment *m);

#endif
