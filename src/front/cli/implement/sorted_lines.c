/* Sorts the lines of a text, and finds them by binary search. Pure. */
#include "sorted_lines.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

static int compare_lines(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

enum di_err sorted_lines_init(struct sorted_lines *l, char *text, size_t len, char delimiter)
{
    size_t cap = 0;

    *l = (struct sorted_lines){.text = text};
    for (size_t at = 0; at < len;) {
        char *line = text + at, *line_end = line + strcspn(line, (char[]){delimiter, '\0'});

        if (!ARRAY_ROOM(l->items, l->count, cap))
            return DI_NOMEM;
        l->items[l->count++] = line;
        *line_end = '\0';
        at = (size_t)(line_end - text) + 1;
    }
    if (l->count > 0)
        qsort((void *)l->items, l->count, sizeof(*l->items), compare_lines);
    return DI_OK;
}

void sorted_lines_fini(struct sorted_lines *l)
{
    free((void *)l->items);
    free(l->text);
    *l = (struct sorted_lines){0};
}

size_t sorted_lines_find(const struct sorted_lines *l, struct slice prefix)
{
    size_t low = 0;

    for (size_t high = l->count; low < high;) {
        const size_t middle = low + (high - low) / 2;

        if (strncmp(l->items[middle], prefix.p, prefix.n) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool sorted_lines_starts_with(const struct sorted_lines *l, size_t line, struct slice prefix)
{
    return line < l->count && strncmp(l->items[line], prefix.p, prefix.n) == 0;
}
