/* The tables of the dashboards. The files view_*.c have their columns. */
#ifndef P2PDI_TUI_VIEWS_H
#define P2PDI_TUI_VIEWS_H

#include "p2pdi/ui/widget/column.h"

extern const struct table_type view_peers, view_index, view_transfers; /* of a peer */
extern const struct table_type view_records, view_requests;            /* of the RS */
extern const struct table_type view_library; /* the index, without a peer */
extern const struct table_type view_log;
extern const struct table_type view_rates; /* of the RS: only a legend, the pane has curves */
/* With only the columns that a peer or RS tells others. */
extern const struct table_type view_peers_outside, view_records_outside;

struct briefs;
/* The index takes years and statuses from there, since snapshots have none. NULL: from nowhere. */
void view_index_use(const struct briefs *briefs);
void view_library_title(const char *table, size_t count, char *out, size_t size);
/* The document's row in the index; NULL: it has none. */
const struct snap_rfc *view_index_row(const struct moment *m, uint32_t rfc);

/* Draws all fields of a record, in at most half of r. Returns how many lines that took. */
int view_draw_record(struct rect r, const struct snap_record *record, const struct moment *m);

#endif
