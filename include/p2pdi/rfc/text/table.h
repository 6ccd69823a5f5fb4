/* Reads the tables that are drawn with "+---+". In doubt a drawing is no table. Pure. */
#ifndef P2PDI_RFC_TABLE_H
#define P2PDI_RFC_TABLE_H

#include "p2pdi/rfc/text/text.h"

struct rfc_table {
    const struct rfc_line *top, *middle, *bottom; /* the rules; the middle one is below the head */
    const struct rfc_line *end; /* behind the bottom, or behind an empty line and the caption */
    size_t columns;
    /* What stands between the rows of the body: nothing, a line of empty cells, or a rule. */
    enum { RFC_ROWS_COMPACT, RFC_ROWS_SPACED, RFC_ROWS_RULED } rows;
    bool is_modern; /* the head has rules of "=", as xml2rfc draws them */
};

/* Does a table begin at top, and end before end? */
bool rfc_table_read(const struct rfc_line *top, const struct rfc_line *end, struct rfc_table *t);
/* Returns how many lines the row has that begins at l; 0: that line only parts two rows. */
size_t rfc_table_row(const struct rfc_table *t, const struct rfc_line *l);
/* Returns the words that a line of a row has in a column. */
struct slice rfc_table_cell(const struct rfc_line *l, size_t column);
/* Did the first word that l has in a column lack room in the line before? */
bool rfc_table_wraps(const struct rfc_line *l, size_t column);
/* Does a column begin at the same place in this line and the next two, and not behind a sentence? */
bool rfc_table_has_column(const struct rfc_line *l);

#endif
