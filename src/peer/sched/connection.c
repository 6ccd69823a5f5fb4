/* Looks up connections to holders, and their requests. Pure, under the caller's lock. */
#include "connection.h"

#include "p2pdi/common/base/minmax.h"

#include <utlist.h>

struct sched_conn *connection_find(const struct sched *s, uint32_t id)
{
    struct sched_conn *l = NULL;

    HASH_FIND(hh, s->conns, &id, sizeof(id), l);
    return l;
}

struct request *connection_find_request(const struct sched_conn *l, uint32_t id)
{
    struct request *r = NULL;

    if (l != NULL)
        DL_SEARCH_SCALAR(l->requests, r, id, id);
    return r;
}

int64_t connection_request_start_us(const struct sched_conn *l, const struct request *r)
{
    return DI_MAX(l->last_response_at_us, r->sent_us);
}

void connection_set_sole_source(const struct sched_conn *l, struct request *r)
{
    r->is_sole_source = true;
    r->edition->sole_source = l->holder->addr;
}
