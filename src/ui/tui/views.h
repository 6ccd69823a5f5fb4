/* The tables of the dashboards. The files view_*.c have their columns. */
#ifndef P2PDI_TUI_VIEWS_H
#define P2PDI_TUI_VIEWS_H

#include "p2pdi/ui/widget/column.h"

extern const struct table_type view_peers, view_index, view_transfers; /* a peer's tables */
extern const struct table_type view_records, view_requests;            /* the RS's tables */
extern const struct table_type view_library; /* the list of RFCs when no peer runs */
extern const struct table_type view_log;
extern const struct table_type view_rates; /* only the legend for the RS's pane of rates */
/* The tables of a remote peer or RS. They have only the columns that its answers reveal. */
extern const struct table_type view_peers_outside, view_records_outside;

struct briefs;
/* Sets where the RFC tables get years and statuses, which snapshots lack. NULL: they show none. */
void view_index_use(const struct briefs *briefs);
void view_library_title(const char *table, size_t count, char *out, size_t size);
/* The document's row in the index; NULL: it has none. */
const struct snap_rfc *view_index_row(const struct draw_context *m, uint32_t rfc);

/* Draws all fields of a record, in at most half of r. Returns how many lines that took. */
int view_draw_record(struct rect r, const struct snap_record *record, const struct draw_context *m);

#endif
