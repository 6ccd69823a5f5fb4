/*
 * What a table is made of: a type with its columns. A column shows a field of the row, so a new one
 * is a line in the list of its table (view_*.c). In the thread of tui_run.
 */
#ifndef P2PDI_WIDGET_COLUMN_H
#define P2PDI_WIDGET_COLUMN_H

#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/ui/widget/cells.h"

#define CELL_SIZE 512        /* the text of a cell */
#define ROW_TEXT_SIZE 1024   /* what search and filter look at */
#define COLUMN_FLEX_MIN 12   /* the width of a text that may be cut */
#define COLUMN_ALL 10000     /* as `most`: takes all that is left over */
#define COLUMN_TITLE 100     /* as `most`: the eye can still follow the row */
#define COLUMN_NONE SIZE_MAX /* as `sort`: as the rows came */
#define COLUMNS_MAX 16

/* The snapshot that is drawn, and when. */
struct moment {
    int64_t now_us;
    int64_t wall_s;
    const struct snap_content *content;
};

enum column_kind {
    KIND_NUMBER,
    KIND_PEER,  /* the id of a peer; "-" for 0 */
    KIND_BYTES, /* "3.1 MB"; nothing for 0 */
    KIND_RATE,  /* bytes a second: "3.1 MB/s"; nothing for 0 */
    KIND_TEXT,  /* struct shared_text * */
    KIND_ADDR,  /* struct addr */
    KIND_TIME,  /* wall clock in seconds: "14:13:20", or another day's date */
    KIND_DATE,  /* the same with the date */
    KIND_LEFT,  /* a point on the monotonic clock, as what is left until then; nothing for 0 */
    KIND_WORD   /* an enum or bool, as one of the column's words */
};

struct column {
    const char *title;
    int width; /* in cells */
    int most;  /* grows to this width if there is room; 0: does not grow */
    int rank;  /* where it is narrow, the column of the lowest rank goes first */
    bool right;
    bool falling; /* sorting by it puts the largest first */
    bool whole;   /* in the selected row its text is broken into lines, not cut */
    /* The field that it shows; FIELD sets all three. */
    enum column_kind kind;
    size_t offset, size;
    const char *const *words;
    /* In place of the field; NULL: the field. */
    void (*format)(const struct moment *m, const void *row, char out[CELL_SIZE]); /* out is "" */
    uint64_t (*key)(const void *row);   /* sorts by this number */
    unsigned (*style)(const void *row); /* NULL: the row's */
    void (*draw)(const struct moment *m, const void *row, struct rect cell, unsigned style);
    bool (*is_unused)(void); /* is it left out, since no row has anything for it? NULL: never */
    const char *about;       /* for the help; NULL: its title says enough */
};
#define FIELD(kind_, row_, field_)                                                                 \
    .kind = KIND_##kind_, .offset = offsetof(struct row_, field_),                                 \
    .size = sizeof(((struct row_ *)0)->field_)

/* Explains a state that a table shows by a word, or by a sign: a member of struct glyphs. */
struct legend {
    const char *word; /* NULL: the sign */
    size_t glyph;
    const char *what;
};

struct table_type {
    const struct column *columns;
    size_t column_count;
    size_t sort; /* the column at the start, or COLUMN_NONE */
    /* Its number names a row for good; NULL: the order of arrival does. */
    const struct column *identity;
    bool of_rfcs;     /* that number is an RFC's, so a search for it goes to this row first */
    const char *hint; /* says why there are no rows */
    bool needs_rs;    /* it may be that the RS does not answer */
    bool headless;    /* has no row of titles */
    int rows_first;   /* so many rows get a line before the titles do */
    bool at_bottom;   /* starts at the end, and stays there */
    /* Writes what search and filter look at. */
    void (*describe)(const void *row, char out[ROW_TEXT_SIZE]);
    /* Does the row fit the filter in another way? NULL: no. */
    bool (*fits)(const void *row, struct slice filter);
    /* Is the row shown for this argument (a peer)? NULL: always. */
    bool (*wanted)(const void *row, uint64_t argument);
    unsigned (*style)(const void *row); /* NULL: plain */
    /* Writes a line that the selected row has below its text; NULL: none. */
    void (*detail)(const struct moment *m, const void *row, char out[CELL_SIZE]);
    const struct legend *legend; /* for the help; ends with a zeroed one; NULL: none */
};

/* Sets the columns of a table and their number. */
#define TABLE_COLUMNS(list) (list), .column_count = sizeof(list) / sizeof((list)[0])

bool column_is_unused(const struct column *c);
/* Writes the cell's text. */
void column_format(const struct column *c, const struct moment *m, const void *row,
                   char out[CELL_SIZE]);
/* The number that the column is sorted by. */
uint64_t column_key(const struct column *c, const void *row);
/* The text that it is sorted by; NULL: a number is. */
const char *column_text(const struct column *c, const void *row);
/*
 * Finds the widths of the columns that fit into w cells; 0: left out. The `shift` columns after the
 * first are scrolled away. Returns whether any was left out because it is narrow.
 */
bool columns_fit(const struct table_type *type, int shift, int w, int widths[COLUMNS_MAX]);

/* ---- how cells and headers write values ------------------------------------------------------ */

#define FORMAT_SIZE 64

extern const char *const reachable_words[]; /* of enum snap_reachable */
/* "1:59:48", rounded up to a second. */
void format_left(char out[FORMAT_SIZE], int64_t left_us);
/* "3.1 MB/s"; nothing for 0. */
void format_rate(char out[FORMAT_SIZE], uint64_t bytes_per_s);
/* "14:13:20", with or without the date; nothing for 0. */
void format_clock(char out[FORMAT_SIZE], int64_t wall_s, bool date);
/* Writes the time of day, or "Jan 2" if that is on another day than the moment. */
void format_time_or_day(char out[FORMAT_SIZE], int64_t wall_s, const struct moment *m);
/*
 * Writes the longest name of a machine that fits into w cells: "thinkpad 192.168.1.47:40007", with
 * less of the address, or the address alone. Without a port it is no peer but a browser, for example.
 */
void host_format(const struct shared_text *name, const struct addr *a, int w, char out[CELL_SIZE]);
/* Names a peer as the peer index does: "peer 2", with its machine if that fits. id 0: by its address. */
void peer_format(uint32_t id, const struct shared_text *name, const struct addr *a, int w,
                 char out[CELL_SIZE]);

#endif
