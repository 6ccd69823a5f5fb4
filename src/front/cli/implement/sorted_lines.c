/* Sorts the lines of a text, and finds them by binary search. Pure. */
#include "sorted_lines.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

static int by_bytes(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

enum di_err sorted_lines_init(struct sorted_lines *l, char *text, size_t len, char end)
{
    size_t cap = 0;

    *l = (struct sorted_lines){.text = text};
    for (size_t at = 0; at < len;) {
        char *line = text + at, *line_end = line + strcspn(line, (char[]){end, '\0'});

        if (!ARRAY_ROOM(l->at, l->count, cap))
            return DI_NOMEM;
        l->at[l->count++] = line;
        *line_end = '\0';
        at = (size_t)(line_end - text) + 1;
    }
    if (l->count > 0)
        qsort((void *)l->at, l->count, sizeof(*l->at), by_bytes);
    return DI_OK;
}

void sorted_lines_fini(struct sorted_lines *l)
{
    free((void *)l->at);
    free(l->text);
    *l = (struct sorted_lines){0};
}

size_t sorted_lines_find(const struct sorted_lines *l, struct slice start)
{
    size_t low = 0;

    for (size_t high = l->count; low < high;) {
        const size_t middle = low + (high - low) / 2;

        if (strncmp(l->at[middle], start.p, start.n) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool sorted_lines_begin(const struct sorted_lines *l, size_t line, struct slice start)
{
    return line < l->count && strncmp(l->at[line], start.p, start.n) == 0;
}
