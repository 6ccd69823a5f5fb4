/* The list of changes. Pure, under its owner's lock. */
#include "p2pdi/common/index/changes.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <utlist.h>

void changes_init(struct changes *c, uint64_t run)
{
    *c = (struct changes){.run = run};
}

void changes_touch(struct changes *c, struct change *e)
{
    if (e->sequence != 0)
        DL_DELETE(c->oldest, e);
    e->sequence = ++c->sequence;
    DL_APPEND(c->oldest, e);
}

void changes_forget(struct changes *c, struct change *e)
{
    if (e->sequence == 0)
        return;
    DL_DELETE(c->oldest, e);
    if (e->sequence > c->forgotten)
        c->forgotten = e->sequence;
    e->sequence = 0;
}

void changes_touch_all(struct changes *c)
{
    c->forgotten = ++c->sequence;
}

void changes_version(const struct changes *c, char out[CHANGES_VERSION_SIZE])
{
    (void)snprintf(out, CHANGES_VERSION_SIZE, "%016" PRIx64 ".%" PRIu64, c->run, c->sequence);
}

void changes_copy_version(char out[CHANGES_VERSION_SIZE], struct slice version)
{
    size_t len = version.n < CHANGES_VERSION_SIZE ? version.n : 0;

    if (len > 0)
        memcpy(out, version.p, len);
    out[len] = '\0';
}

bool changes_parse_version(const struct changes *c, struct slice version, uint64_t *after)
{
    char run[17];
    struct slice rest;

    (void)snprintf(run, sizeof(run), "%016" PRIx64, c->run);
    if (!slice_equal(slice_split(version, '.', &rest), slice_of(run)) || rest.p == NULL)
        return false;
    /*
     * Allow only one spelling per version, so that clients with the same version share a response.
     */
    if (rest.n > 1 && rest.p[0] == '0')
        return false;
    return text_parse_u64(rest, c->sequence, after) && *after >= c->forgotten;
}

struct change *changes_first_after(const struct changes *c, uint64_t after)
{
    struct change *e = c->oldest;

    if (e == NULL || e->prev->sequence <= after)
        return NULL;
    for (e = e->prev; e != c->oldest && e->prev->sequence > after; e = e->prev)
        continue;
    return e;
}
