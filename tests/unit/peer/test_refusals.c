/* Rules of PROTOCOL.md that need a slow or full disk, or that a request cannot show. */
/* ld: -Wl,--wrap=hash_file,--wrap=record_store_put,--wrap=getrlimit,--wrap=getrlimit64,--wrap=relay_announce */
#include "../../support/test.h"

#include "../../../src/library/store/hash_file.h"
#include "../../../src/peer/serve/internal.h"
#include "../caller.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/lookup/results/search_json.h"
#include "p2pdi/rs/records/records.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

static _Atomic(bool) is_slow, is_full;
static _Atomic(unsigned) descriptors; /* 0: the real limit */
static _Atomic(size_t) body_size;     /* of a body that may be relayed; 0: the real one */

typedef enum di_err hash_fn(int dir_fd, const char *name, bool is_link, enum library_format format,
                            enum file_arrival arrival, struct hash_result *out);
typedef enum di_err put_fn(struct record_store *s, const struct stored_record *records,
                           size_t count, int64_t now_s, void (*durable)(void *arg, enum di_err err),
                           void *arg);
hash_fn real_hash __asm__("__real_hash_file"), slow_hash __asm__("__wrap_hash_file");
put_fn real_put __asm__("__real_record_store_put"), failing_put __asm__("__wrap_record_store_put");

enum di_err slow_hash(int dir_fd, const char *name, bool is_link, enum library_format format,
                      enum file_arrival arrival, struct hash_result *out)
{
    while (is_slow)
        clock_retry_sleep();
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

typedef bool announce_fn(struct serve *s, const struct addr *peer, struct slice body, size_t max,
                         struct buf *head);
announce_fn real_announce __asm__("__real_relay_announce");
announce_fn padded_announce __asm__("__wrap_relay_announce");

/* A real index of 2 MiB needs some 50,000 documents. */
bool padded_announce(struct serve *s, const struct addr *peer, struct slice body, size_t max,
                     struct buf *head)
{
    const size_t size = body_size;
    char *zeros = size > 0 ? calloc(1, size) : NULL;
    const bool is_relayed =
        real_announce(s, peer, zeros != NULL ? (struct slice){zeros, size} : body, max, head);
    free(zeros);
    return is_relayed;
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

TEST_WITH(a_holder_relays_2_mib_of_an_index_and_16_mib_of_a_companion, world_setup, world_teardown)
{
    static const struct {
        const char *document;
        size_t most;
    } rows[] = {{"RFC-Index", (size_t)2 << 20}, {"Companion errata.json", (size_t)16 << 20}};
    char errata[1000];
    struct node n;

    node_init(&n, "holder");
    n.compress = PEER_COMPRESS_ALWAYS;
    for (uint32_t rfc = 1; rfc <= 20; rfc++)
        node_write(&n, rfc, rfc, 300);
    (void)snprintf(errata, sizeof(errata),
                   "[{\"errata_id\":\"5\",\"doc-id\":\"RFC1\",\"notes\":\"%900s\"}]", "");
    help_write_file(n.dir, "errata.json", errata, strlen(errata));
    node_start(&n, &world);
    assert_int_equal(peer_wait_scanned(n.peer), DI_OK);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        for (size_t size = rows[i].most; size <= rows[i].most + 1; size++) {
            char request[160];
            size_t len = 0;

            (void)snprintf(request, sizeof(request),
                           "GET %s P2P-DI/1.0\r\nPort: 2000\r\nAccept-Encoding: zstd\r\n"
                           "Connection: close\r\n\r\n",
                           rows[i].document);
            body_size = size;
            char *answer = raw_exchange(peer_addr(n.peer), request, &len);
            body_size = 0;
            assert_non_null(strstr(answer, " 200 OK\r\n"));
            assert_int_equal(strstr(answer, "\r\nRelay: ") != NULL, size == rows[i].most);
            free(answer);
        }
    node_fini(&n);
}

TEST(a_server_has_at_most_4096_tunnels)
{
    descriptors = 100000;
    const size_t most = server_tunnels_max();
    descriptors = 0;
    assert_int_equal(most, 4096);
}

TEST(http_has_no_dictionaries)
{
    const struct slice head = SLICE("GET /rfc/1 HTTP/1.1\r\nShared-Dictionary: none\r\n\r\n");
    struct wire_request request;
    struct wire_fault fault;

    assert_int_equal(wire_request_parse(head.p, head.n, &request, &fault), 0);
    assert_int_equal(request.accepted_encodings, 0);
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
    buf_append_str(&json, "{\"terms\":[],\"scores\":[],\"definitions\":[[1,1,0]");
    for (unsigned rfc = 2; rfc <= 201; rfc++)
        buf_printf(&json, ",[%u,100,0]", rfc);
    buf_append_str(&json, "]}");
    assert_true(search_json_read_scores(buf_slice(&json), &scores));
    assert_int_equal(scores.definition_count, 200);
    scores_fini(&scores);
    buf_fini(&json);
}
