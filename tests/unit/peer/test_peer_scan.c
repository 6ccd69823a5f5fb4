/* What a peer answers while it reads its library for the first time. */
#include "../../support/test.h"

#include "../../../src/library/store/hash_file.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ld: -Wl,--wrap=hash_file */

enum di_err __real_hash_file(int dir_fd, const char *name, bool is_link, enum library_format format,
                             enum file_arrival arrival, struct hash_result *out);
enum di_err __wrap_hash_file(int dir_fd, const char *name, bool is_link, enum library_format format,
                             enum file_arrival arrival, struct hash_result *out);

static _Atomic(bool) is_held; /* the disk is slow: no file can be read */

enum di_err __wrap_hash_file(int dir_fd, const char *name, bool is_link, enum library_format format,
                             enum file_arrival arrival, struct hash_result *out)
{
    while (is_held)
        usleep(1000);
    return __real_hash_file(dir_fd, name, is_link, format, arrival, out);
}

/* Lets the disk answer once somebody waits for the peer. */
static void release(void *arg)
{
    const struct node *n = arg;
    WAIT_UNTIL(STATS_GET(peer_stats(n->peer), connections_parked) > 0);
    is_held = false;
}

static void start_held(struct node *n, struct thread *t)
{
    is_held = true;
    node_init(n, "slow");
    node_write(n, 88, 1, 500);
    node_start(n, &world);
    node_join(n);
    assert_int_equal(thread_start(t, "release", release, n), DI_OK);
}

TEST_WITH(a_browser_gets_a_document_that_is_found_late, world_setup, world_teardown)
{
    static const char *const says[][2] = {
        {"GET /rfc/88.txt HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", " 200 OK"},
        {"GET RFC 88 P2P-DI/1.0\r\nConnection: close\r\n\r\n", " 200 OK"},
        {"GET /rfc/89.txt HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", " 404 "},
    };
    for (size_t i = 0; i < sizeof(says) / sizeof(says[0]); i++) {
        struct node n;
        struct thread t = {0};
        size_t len = 0;
        start_held(&n, &t);
        char *got = raw_exchange(peer_addr(n.peer), says[i][0], &len);
        if (strstr(got, says[i][1]) == NULL)
            fail_msg("%s is answered with %.40s", says[i][0], got);
        free(got);
        thread_join(&t);
        node_fini(&n);
    }
}

TEST_WITH(a_peer_gets_a_document_that_is_found_late, world_setup, world_teardown)
{
    struct node n, b;
    struct thread t = {0};
    start_held(&n, &t);
    node_init(&b, "b");
    node_start(&b, &world);
    assert_int_equal(node_get(&b, 88, NULL).done_count, 1);
    thread_join(&t);
    node_fini(&b);
    node_fini(&n);
}
