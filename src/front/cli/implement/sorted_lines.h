/* A text whose lines can be looked up by their beginnings. Pure. */
#ifndef P2PDI_CLI_SORTED_LINES_H
#define P2PDI_CLI_SORTED_LINES_H

#include "p2pdi/common/base/text.h"

/* The lines of a text in sorted order. A zeroed struct has no lines. */
struct sorted_lines {
    char *text;
    char **at;
    size_t count;
};

/*
 * Splits the text at each byte `end`, and sorts the lines. Takes the text, also on failure.
 * text[len] must be NUL.
 */
enum di_err sorted_lines_init(struct sorted_lines *l, char *text, size_t len, char end)
    DI_MUST_CHECK;
void sorted_lines_fini(struct sorted_lines *l);
/* Returns the first line that is not less than start; count if there is none. */
size_t sorted_lines_find(const struct sorted_lines *l, struct slice start);
/* Does the line with this index exist, and begin with `start`? */
bool sorted_lines_begin(const struct sorted_lines *l, size_t line, struct slice start);

#endif
