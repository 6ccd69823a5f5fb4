/* Rules of PROTOCOL.md that need a slow or full disk, or that a request cannot show. */
/* ld: -Wl,--wrap=hash_file,--wrap=record_store_put,--wrap=getrlimit,--wrap=getrlimit64 */
#include "../../support/test.h"

#include "../../../src/library/store/hash_file.h"
#include "../caller.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/tunnel.h"
#include "p2pdi/lookup/answer/search_json.h"
#include "p2pdi/rs/records/records.h"

#include <stdio.h>
#include <sys/resource.h>

static _Atomic(bool) is_slow, is_full;
static _Atomic(unsigned) descriptors; /* 0: the real limit */

typedef enum di_err hash_fn(int dir_fd, const char *name, bool is_link, enum library_format format,
                            enum arrival arrival, struct hashed *out);
typedef enum di_err put_fn(struct record_store *s, const struct stored_record *records,
                           size_t count, int64_t now_s, void (*durable)(void *arg, enum di_err err),
                           void *arg);
hash_fn real_hash __asm__("__real_hash_file"), slow_hash __asm__("__wrap_hash_file");
put_fn real_put __asm__("__real_record_store_put"), failing_put __asm__("__wrap_record_store_put");

enum di_err slow_hash(int dir_fd, const char *name, bool is_link, enum library_format format,
                      enum arrival arrival, struct hashed *out)
{
    while (is_slow)
        clock_nap();
    return real_hash(dir_fd, name, is_link, format, arrival, out);
}

enum di_err failing_put(struct record_store *s, const struct stored_record *records, size_t count,
                        int64_t now_s, void (*durable)(void *arg, enum di_err err), void *arg)
{
    if (is_full)
        return DI_IO;
    return real_put(s, records, count, now_s, durable, arg);
}

int feigned_limit(int resource, struct rlimit *out) __asm__("__wrap_getrlimit");
int feigned_limit64(int resource, struct rlimit *out) __asm__("__wrap_getrlimit64")
    __attribute__((alias("__wrap_getrlimit")));

int feigned_limit(int resource, struct rlimit *out)
{
    if (descriptors == 0)
        return prlimit(0, (unsigned)resource, NULL, out);
    *out = (struct rlimit){descriptors, descriptors};
    return 0;
}

static int status_of(const struct addr *to, const char *request)
{
    struct caller c;

    caller_open(&c, to);
    caller_send(&c, "%s\r\n\r\n", request);
    const int status = caller_wait(&c);
    caller_close(&c);
    return status;
}

TEST_WITH(a_peer_that_still_reads_its_library_refuses_any_limit, world_setup, world_teardown)
{
    struct node n;

    node_init(&n, "slow");
    node_write(&n, 88, 1, 500);
    is_slow = true;
    node_start(&n, &world);
    const int status =
        status_of(peer_addr(n.peer), "GET RFC-Index P2P-DI/1.0\r\nScope: own\r\nLimit: 100");
    is_slow = false;
    node_fini(&n);
    assert_int_equal(status, 416);
}

TEST_WITH(a_registration_that_cannot_be_stored_gets_500, world_setup, world_teardown)
{
    char request[64];

    (void)snprintf(request, sizeof(request), "REGISTER P2P-DI/1.0\r\nPort: %u", world.rs_addr.port);
    is_full = true;
    const int status = status_of(&world.rs_addr, request);
    is_full = false;
    assert_int_equal(status, 500);
}

TEST(a_server_has_at_most_4096_tunnels)
{
    descriptors = 100000;
    const size_t most = net_tunnels_max();
    descriptors = 0;
    assert_int_equal(most, 4096);
}

TEST(http_has_no_dictionaries)
{
    const struct slice head = SLICE("GET /rfc/1 HTTP/1.1\r\nShared-Dictionary: none\r\n\r\n");
    struct wire_request request;
    struct wire_fault fault;

    assert_int_equal(wire_request_parse(head.p, head.n, &request, &fault), 0);
    assert_int_equal(request.accept, 0);
}

TEST(a_second_peer_at_one_address_gets_a_port_of_61000_or_more)
{
    for (uint64_t tag = 0; tag <= UINT16_MAX; tag++)
        assert_true(net_route_alias_port(tag) >= 61000);
}

TEST(at_most_200_definitions_count)
{
    struct scores scores = {0};
    struct buf json;

    buf_init(&json, 10000);
    buf_append_str(&json, "{\"scores\":[],\"definitions\":[[1,1,0]");
    for (unsigned rfc = 2; rfc <= 201; rfc++)
        buf_printf(&json, ",[%u,100,0]", rfc);
    buf_append_str(&json, "]}");
    assert_true(search_json_read_scores(buf_slice(&json), &scores));
    assert_int_equal(scores.defined_count, 200);
    scores_fini(&scores);
    buf_fini(&json);
}
