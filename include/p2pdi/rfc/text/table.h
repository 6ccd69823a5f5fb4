/* Parses ASCII tables drawn with "+---+". Ambiguous drawings are not treated as tables. Pure. */
#ifndef P2PDI_RFC_TABLE_H
#define P2PDI_RFC_TABLE_H

#include "p2pdi/rfc/text/text.h"

struct rfc_table {
    /* The horizontal borders; `header_border` is below the header row. */
    const struct rfc_line *top_border, *header_border, *bottom_border;
    const struct rfc_line *end; /* the first line after the table and its caption, if any */
    size_t column_count;
    /* What separates the body's rows: nothing, a line of empty cells, or a rule. */
    enum { RFC_ROWS_COMPACT, RFC_ROWS_SPACED, RFC_ROWS_RULED } row_style;
    bool is_xml2rfc_style; /* the header row has borders of "=", as xml2rfc draws them */
};

/* Parses a table that begins at `top` and ends before `end`. Returns false if there is none. */
bool rfc_table_read(const struct rfc_line *top, const struct rfc_line *end, struct rfc_table *t);
/* Returns the number of lines in the row that begins at l, or 0 if l only separates two rows. */
size_t rfc_table_row_height(const struct rfc_table *t, const struct rfc_line *l);
/* Returns the text in one column of a row's line. */
struct slice rfc_table_cell(const struct rfc_line *l, size_t column);
/* Was the cell wrapped, because its first word on line l did not fit on the line above? */
bool rfc_table_cell_is_wrapped(const struct rfc_line *l, size_t column);
/*
 * Do this line and the next two each have a run of spaces that ends at the same column? Spaces
 * after a full stop do not count.
 */
bool rfc_table_has_column(const struct rfc_line *l);

#endif
