/*
 * The set of a table's marked rows, stored by row ID. A mark is dropped if memory runs out. Pure.
 */
#ifndef P2PDI_WIDGET_MARKS_H
#define P2PDI_WIDGET_MARKS_H

#include <stddef.h>
#include <stdint.h>

struct marks {
    uint64_t *ids; /* ascending */
    size_t count, cap;
};

void marks_fini(struct marks *m);
bool marks_has(const struct marks *m, uint64_t id);
void marks_toggle(struct marks *m, uint64_t id);
/* Adds a mark without sorting the set. Call marks_sort before using the set again. */
void marks_append(struct marks *m, uint64_t id);
void marks_sort(struct marks *m);
/* Removes all marks that are in `others`. */
void marks_remove_all(struct marks *m, const struct marks *others);
/* Replaces the marks of *to with those of *from. */
void marks_copy(struct marks *to, const struct marks *from);

#endif
