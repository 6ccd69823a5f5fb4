/* The owner of a guarded directory reads a withheld text, which the peer does not count as offered. */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/library/store/foreign.h"

#include <stdlib.h>

TEST_WITH(the_owner_reads_a_withheld_text, world_setup, world_teardown)
{
    static struct node n; /* the guard keeps its directory's name */
    struct peer_status status;
    char *bytes = NULL;
    size_t len = 0;

    node_init(&n, "guarded");
    node_write(&n, 14, 1, 500);
    foreign_guard(n.dir, GUARD_ALL);
    node_start(&n, &world);
    assert_int_equal(peer_wait_scanned(n.peer), DI_OK);
    peer_status(n.peer, &status);
    assert_int_equal(status.held_count, 0);
    assert_int_equal(peer_read(n.peer, 14, &bytes, &len), DI_OK);
    assert_int_equal(len, 500);
    free(bytes);
    node_fini(&n);
}
