/* Keeps the marked rows of a table as a sorted array of their identities. Pure. */
#include "p2pdi/ui/widget/marks.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>

void marks_fini(struct marks *m)
{
    free(m->id);
    *m = (struct marks){0};
}

static int compare(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;

    if (*x == *y)
        return 0;
    return *x < *y ? -1 : 1;
}

bool marks_has(const struct marks *m, uint64_t id)
{
    return m->count > 0 && bsearch(&id, m->id, m->count, sizeof(id), compare) != NULL;
}

void marks_put(struct marks *m, uint64_t id)
{
    if (ARRAY_ROOM(m->id, m->count, m->cap))
        m->id[m->count++] = id;
}

void marks_settle(struct marks *m)
{
    size_t kept = 0;

    if (m->count == 0)
        return;
    qsort(m->id, m->count, sizeof(*m->id), compare);
    for (size_t i = 0; i < m->count; i++)
        if (kept == 0 || m->id[kept - 1] != m->id[i])
            m->id[kept++] = m->id[i];
    m->count = kept;
}

void marks_drop(struct marks *m, const struct marks *others)
{
    size_t kept = 0;

    for (size_t i = 0; i < m->count; i++)
        if (!marks_has(others, m->id[i]))
            m->id[kept++] = m->id[i];
    m->count = kept;
}

void marks_toggle(struct marks *m, uint64_t id)
{
    if (marks_has(m, id)) {
        marks_drop(m, &(struct marks){.id = &id, .count = 1});
    } else {
        marks_put(m, id);
        marks_settle(m);
    }
}

void marks_copy(struct marks *to, const struct marks *from)
{
    to->count = 0;
    for (size_t i = 0; i < from->count; i++)
        marks_put(to, from->id[i]);
}
