/* A text whose lines can be looked up by their beginnings. Pure. */
#ifndef P2PDI_CLI_SORTED_LINES_H
#define P2PDI_CLI_SORTED_LINES_H

#include "p2pdi/common/base/text.h"

/* Zeroed, it has no lines. */
struct sorted_lines {
    char *text;
    char **at;
    size_t count;
};

/* Takes the text, also if it fails. A NUL follows its len bytes. end: the byte between the lines. */
enum di_err sorted_lines_init(struct sorted_lines *l, char *text, size_t len, char end)
    DI_MUST_CHECK;
void sorted_lines_fini(struct sorted_lines *l);
/* Returns the first line that is not less than start; count if there is none. */
size_t sorted_lines_find(const struct sorted_lines *l, struct slice start);
/* Is there such a line, and does it begin so? */
bool sorted_lines_begin(const struct sorted_lines *l, size_t line, struct slice start);

#endif
