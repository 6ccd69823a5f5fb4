/* A text whose lines can be looked up by prefix. Pure. */
#ifndef P2PDI_CLI_SORTED_LINES_H
#define P2PDI_CLI_SORTED_LINES_H

#include "p2pdi/common/base/text.h"

/* The lines of a text in sorted order. A zeroed struct has no lines. */
struct sorted_lines {
    char *text;
    char **items;
    size_t count;
};

/*
 * Splits the text at each `delimiter`, and sorts the lines. Takes ownership of the text, even on
 * failure. text[len] must be NUL.
 */
enum di_err sorted_lines_init(struct sorted_lines *l, char *text, size_t len, char delimiter);
void sorted_lines_fini(struct sorted_lines *l);
/*
 * Returns the index of the first line that is not less than `prefix`, or l->count if there is none.
 */
size_t sorted_lines_find(const struct sorted_lines *l, struct slice prefix);
/* Does the line with this index exist, and start with `prefix`? */
bool sorted_lines_starts_with(const struct sorted_lines *l, size_t line, struct slice prefix);

#endif
