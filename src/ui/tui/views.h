/* The tables of the dashboards. Their columns are defined in view_*.c. */
#ifndef P2PDI_TUI_VIEWS_H
#define P2PDI_TUI_VIEWS_H

#include "p2pdi/ui/widget/column.h"

/* The legend's entry for "542 polls hidden". */
#define POLLS_LEGEND "automatic requests for new peers and RFCs, which are counted but not listed"

extern const struct table_type view_peers, view_index, view_transfers; /* a peer's tables */
extern const struct table_type view_records, view_requests;            /* the RS's tables */
extern const struct table_type view_library; /* the list of RFCs when no peer is running */
extern const struct table_type view_log;
extern const struct table_type view_rates; /* no rows; only the legend of the RS's rates pane */
/* The tables of a remote peer or RS, limited to the columns that its responses reveal. */
extern const struct table_type view_remote_peers, view_remote_records;

struct briefs;
/*
 * Sets the source of the years and statuses in RFC tables, which snapshots do not contain. If NULL,
 * none are shown.
 */
void view_index_set_briefs(const struct briefs *briefs);
void view_format_library_title(const char *table, size_t count, char *out, size_t size);
/* Returns the document's row in the index, or NULL if it has none. */
const struct snap_rfc *view_find_index_row(const struct draw_context *m, uint32_t rfc);

/* Draws all fields of a record, in at most half of `r`. Returns the number of lines used. */
int view_draw_record(struct rect r, const struct snap_record *record, const struct draw_context *m);

/* Is there anything to show on the page of messages? */
static inline bool view_has_messages(const struct snap_log_line *line)
{
    return line->heads.request != NULL || line->heads.response != NULL;
}

#endif
