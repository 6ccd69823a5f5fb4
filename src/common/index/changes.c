/* The change log from which deltas are built. Pure; called under its owner's lock. */
#include "p2pdi/common/index/changes.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <utlist.h>

void changes_init(struct change_log *c, uint64_t run)
{
    *c = (struct change_log){.run_id = run};
}

void changes_record(struct change_log *c, struct change_node *e)
{
    if (e->sequence != 0)
        DL_DELETE(c->oldest, e);
    e->sequence = ++c->last_sequence;
    DL_APPEND(c->oldest, e);
}

void changes_remove(struct change_log *c, struct change_node *e)
{
    if (e->sequence == 0)
        return;
    DL_DELETE(c->oldest, e);
    if (e->sequence > c->min_delta_sequence)
        c->min_delta_sequence = e->sequence;
    e->sequence = 0;
}

void changes_invalidate_deltas(struct change_log *c)
{
    c->min_delta_sequence = ++c->last_sequence;
}

void changes_format_version(const struct change_log *c, char out[CHANGES_VERSION_SIZE])
{
    (void)snprintf(out, CHANGES_VERSION_SIZE, "%016" PRIx64 ".%" PRIu64, c->run_id,
                   c->last_sequence);
}

void changes_copy_version(char out[CHANGES_VERSION_SIZE], struct slice version)
{
    size_t len = version.n < CHANGES_VERSION_SIZE ? version.n : 0;

    if (len > 0)
        memcpy(out, version.p, len);
    out[len] = '\0';
}

bool changes_parse_version(const struct change_log *c, struct slice version, uint64_t *after)
{
    char run[17];
    struct slice rest;

    (void)snprintf(run, sizeof(run), "%016" PRIx64, c->run_id);
    if (!slice_equal(slice_split(version, '.', &rest), slice_of(run)) || rest.p == NULL)
        return false;
    /*
     * Allow only one spelling per version, so that clients with the same version share a response.
     */
    if (rest.n > 1 && rest.p[0] == '0')
        return false;
    return text_parse_u64(rest, c->last_sequence, after) && *after >= c->min_delta_sequence;
}

struct change_node *changes_first_after(const struct change_log *c, uint64_t after)
{
    struct change_node *e = c->oldest;

    if (e == NULL || e->prev->sequence <= after)
        return NULL;
    for (e = e->prev; e != c->oldest && e->prev->sequence > after; e = e->prev)
        continue;
    return e;
}
