/* Looks up connections to holders, and their requests. Pure, under the caller's lock. */
#include "link.h"

#include "p2pdi/common/base/minmax.h"

#include <utlist.h>

struct sched_link *link_find(const struct sched *s, uint32_t id)
{
    struct sched_link *l = NULL;

    HASH_FIND(hh, s->links, &id, sizeof(id), l);
    return l;
}

struct request *link_request(const struct sched_link *l, uint32_t id)
{
    struct request *r = NULL;

    if (l != NULL)
        DL_SEARCH_SCALAR(l->requests, r, id, id);
    return r;
}

int64_t link_begun_us(const struct sched_link *l, const struct request *r)
{
    return DI_MAX(l->answered_us, r->asked_us);
}

void link_answer_for_all(const struct sched_link *l, struct request *r)
{
    r->is_answerable = true;
    r->edition->kept_holder = l->holder->addr;
}
