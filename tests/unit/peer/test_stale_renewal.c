/* A response to KEEP-ALIVE may reach the peer after it has learnt that it is no longer listed. */
/* ld: -Wl,--wrap=rs_call */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/peer/join/rs_client.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

static struct node node;
static atomic_bool should_unlist;

/* Sends a LEAVE in the peer's name, as an earlier run might have, and lets the peer notice it. */
static void unlist_and_query(uint64_t cookie)
{
    char request[200];
    size_t len = 0;

    snprintf(request, sizeof(request),
             "LEAVE P2P-DI/1.0\r\nCookie: %ju\r\nConnection: close\r\n\r\n", (uintmax_t)cookie);
    free(raw_exchange(&world.rs_addr, request, &len));
    (void)peer_pquery(node.peer, WORLD_WAIT_US);
}

typeof(rs_call) __real_rs_call, __wrap_rs_call;

enum di_err __wrap_rs_call(struct rs_client *rs, size_t server, struct wire_request *request,
                           const struct call_limits *limits, struct reply *out)
{
    const enum di_err err = __real_rs_call(rs, server, request, limits, out);

    if (request->method == WIRE_KEEP_ALIVE && atomic_exchange(&should_unlist, false))
        unlist_and_query(request->cookie);
    return err;
}

static int start(void **state)
{
    (void)state;
    world_start(&world);
    node_init(&node, "a");
    node_start(&node, &world);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    node_fini(&node);
    world_stop(&world);
    return 0;
}

TEST_WITH(a_stale_renewal_does_not_postpone_the_new_registration, start, stop)
{
    assert_int_equal(peer_register(node.peer, WORLD_WAIT_US), DI_OK);
    should_unlist = true;
    assert_int_equal(peer_keepalive(node.peer, WORLD_WAIT_US), DI_OK);
    node_wait(&node, PEER_EV_REGISTERED, 0, 2);
    assert_true(peer_is_registered(node.peer));
}
