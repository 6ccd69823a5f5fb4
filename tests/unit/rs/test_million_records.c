/* The server's limit of a million records. The test pretends that all but three of them exist. */
/* ld: -Wl,--wrap=peer_index_new,--wrap=record_store_load */
#include "rs_fixture.h"

#include "p2pdi/common/index/peer_index.h"
#include "p2pdi/rs/records/records.h"

#define PRETENDED ((size_t)1000000 - 3)

typedef enum di_err new_fn(uint64_t run, size_t records_max, struct peer_index **out);
typedef enum di_err visit_fn(void *arg, const struct stored_record *r);
typedef enum di_err load_fn(struct record_store *s, int64_t wall_s, size_t keep_max,
                            visit_fn *visit, void *arg);
new_fn real_new __asm__("__real_peer_index_new"), filled_new __asm__("__wrap_peer_index_new");
load_fn real_load __asm__("__real_record_store_load");
load_fn filled_load __asm__("__wrap_record_store_load");

enum di_err filled_new(uint64_t run, size_t records_max, struct peer_index **out)
{
    assert_true(records_max > PRETENDED);
    return real_new(run, records_max - PRETENDED, out);
}

enum di_err filled_load(struct record_store *s, int64_t wall_s, size_t keep_max, visit_fn *visit,
                        void *arg)
{
    assert_true(keep_max > PRETENDED);
    return real_load(s, wall_s, keep_max - PRETENDED, visit, arg);
}

TEST_RS(beyond_a_million_records_the_longest_inactive_one_goes)
{
    struct caller c;

    caller_open(&c, rs_addr(rs));
    const uint64_t active = enter(&c, 20001), later = enter(&c, 20002), sooner = enter(&c, 20003);
    assert_int_equal(ask(&c, "LEAVE", sooner, ""), 200);
    assert_int_equal(ask(&c, "LEAVE", later, ""), 200);
    assert_int_equal(ask(&c, "KEEP-ALIVE", sooner, ""), 404);

    (void)enter(&c, 20004);
    assert_int_equal(c.r.peer_id, 4);
    for (int start = 0; start < 2; start++) {
        assert_int_equal(ask(&c, "KEEP-ALIVE", sooner, ""), 401);
        assert_int_equal(ask(&c, "KEEP-ALIVE", later, ""), 404);
        assert_int_equal(ask(&c, "KEEP-ALIVE", active, ""), 200);
        caller_close(&c);
        restart(0);
        caller_open(&c, rs_addr(rs));
    }
    caller_close(&c);
}
