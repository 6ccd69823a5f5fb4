/*
 * Asks the servers what all their peers hold, using a PQUERY with "Holds: all". The response does
 * not update the peer lists, where a Holds value marks a firewalled peer. Any thread.
 */
#include "registrar_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/holds_query.h"
#include "p2pdi/peer/join/rs_client.h"

static void query_server_holds(struct registrar *r, size_t server, registrar_holds_fn *visit,
                               void *arg)
{
    struct wire_request request = holds_query_request();
    const struct call_limits limits = {
        .deadline_us = clock_mono_us() + timeout_scaled(WAIT_VERDICT), .waker = r->env->stop.waker};
    struct reply reply;

    if (rs_call(r->rs, server, &request, &limits, &reply) != DI_OK)
        return;
    /* Ignore a parse error: peers left without a Holds value are assumed to hold anything. */
    (void)holds_query_read(&reply, client_remote(reply.client), visit, arg);
    reply_fini(&reply);
}

void registrar_query_holds(struct registrar *r, registrar_holds_fn *visit, void *arg)
{
    for (size_t i = 0; i < r->server_count && !r->env->cfg.uses_classic_protocol; i++) {
        lock_acquire(&r->lock);
        const bool is_overdue = r->memberships[i].roster.is_overdue;
        lock_release(&r->lock);
        if (!is_overdue && rs_client_is_responsive(r->rs, i))
            query_server_holds(r, i, visit, arg);
    }
}
