/* Stores the marked rows of a table as a sorted array of row IDs. Pure. */
#include "p2pdi/ui/widget/marks.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>

void marks_fini(struct marks *m)
{
    free(m->ids);
    *m = (struct marks){0};
}

static int compare_ids(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;

    if (*x == *y)
        return 0;
    return *x < *y ? -1 : 1;
}

bool marks_has(const struct marks *m, uint64_t id)
{
    return m->count > 0 && bsearch(&id, m->ids, m->count, sizeof(id), compare_ids) != NULL;
}

void marks_append(struct marks *m, uint64_t id)
{
    if (ARRAY_ROOM(m->ids, m->count, m->cap))
        m->ids[m->count++] = id;
}

void marks_sort(struct marks *m)
{
    size_t kept = 0;

    if (m->count == 0)
        return;
    qsort(m->ids, m->count, sizeof(*m->ids), compare_ids);
    for (size_t i = 0; i < m->count; i++)
        if (kept == 0 || m->ids[kept - 1] != m->ids[i])
            m->ids[kept++] = m->ids[i];
    m->count = kept;
}

void marks_remove_all(struct marks *m, const struct marks *others)
{
    size_t kept = 0;

    for (size_t i = 0; i < m->count; i++)
        if (!marks_has(others, m->ids[i]))
            m->ids[kept++] = m->ids[i];
    m->count = kept;
}

void marks_toggle(struct marks *m, uint64_t id)
{
    if (marks_has(m, id)) {
        marks_remove_all(m, &(struct marks){.ids = &id, .count = 1});
    } else {
        marks_append(m, id);
        marks_sort(m);
    }
}

void marks_copy(struct marks *to, const struct marks *from)
{
    to->count = 0;
    for (size_t i = 0; i < from->count; i++)
        marks_append(to, from->ids[i]);
}
