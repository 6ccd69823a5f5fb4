/* Keeps the identities of a table's marked rows. If memory runs out, a mark is lost. Pure. */
#ifndef P2PDI_WIDGET_MARKS_H
#define P2PDI_WIDGET_MARKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct marks {
    uint64_t *id; /* ascending */
    size_t count, cap;
};

void marks_fini(struct marks *m);
bool marks_has(const struct marks *m, uint64_t id);
/* Marks the row, or takes its mark off. */
void marks_toggle(struct marks *m, uint64_t id);
/* Adds a mark without sorting the set. After the last marks_put, call marks_settle first. */
void marks_put(struct marks *m, uint64_t id);
void marks_settle(struct marks *m);
/* Takes off the marks of all rows in others. */
void marks_drop(struct marks *m, const struct marks *others);
/* Replaces the marks of *to by those of *from. */
void marks_copy(struct marks *to, const struct marks *from);

#endif
