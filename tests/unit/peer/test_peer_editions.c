/*
 * Holders have different documents under one number. A peer takes the one that most of them have.
 */
#include "../../support/test.h"

#include "../../../src/peer/discover/search_policy.h"
#include "../peer_world.h"

#include "p2pdi/common/client/client.h"
#include <stdio.h>

/* ld: -Wl,--wrap=policy_vote_deadline_us,--wrap=client_request */

#define RFC 8595

__typeof__(policy_vote_deadline_us) __wrap_policy_vote_deadline_us;

/* All holders get the time that they need, however slow the machine is. */
int64_t __wrap_policy_vote_deadline_us(int64_t asked_us, int64_t heard_us, int64_t start_us)
{
    (void)asked_us;
    (void)heard_us;
    return start_us + 4 * WORLD_WAIT_US;
}

TEST_WITH(the_most_common_edition_is_taken_whoever_answers_first, world_setup, world_teardown)
{
    enum { HOLDERS = 3, ODD = 0, TRIES = 15 };
    struct node holder[HOLDERS];
    for (size_t i = 0; i < HOLDERS; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "holder%zu", i);
        node_init(&holder[i], name);
        node_write(&holder[i], RFC, i == ODD ? 1 : 2, i == ODD ? 300 : 70000);
        node_start(&holder[i], &world);
        node_join(&holder[i]);
        assert_int_equal(peer_wait_rfcs(holder[i].peer, 1, WORLD_WAIT_US), DI_OK);
    }
    for (int i = 0; i < TRIES; i++) {
        struct node b;
        node_init(&b, "b");
        node_start(&b, &world);
        assert_int_equal(node_get(&b, RFC, NULL).done_count, 1);
        assert_true(node_holds(&b, RFC, 2, 70000));
        node_fini(&b);
    }
    for (size_t i = 0; i < HOLDERS; i++)
        node_fini(&holder[i]);
}

TEST_WITH(a_rare_edition_is_taken_if_the_holders_of_the_others_lie, world_setup, world_teardown)
{
    struct fake honest, liar[2];
    struct node b;
    fake_start(&honest, &world, FAKE_HONEST, RFC, 1, 5000);
    for (size_t i = 0; i < 2; i++)
        fake_start(&liar[i], &world, FAKE_LIES, RFC, 2, 70000);
    node_init(&b, "b");
    node_start(&b, &world);
    assert_int_equal(node_get(&b, RFC, NULL).done_count, 1);
    assert_true(node_holds(&b, RFC, 1, 5000));
    assert_int_equal(honest.document_requests, 1); /* its bytes were kept from the first time */
    node_fini(&b);
    for (size_t i = 0; i < 2; i++)
        fake_stop(&liar[i]);
    fake_stop(&honest);
}

TEST_WITH(a_named_holder_sends_its_own_edition, world_setup, world_teardown)
{
    struct fake odd, other[2];
    struct node b;
    fake_start(&odd, &world, FAKE_HONEST, RFC, 1, 5000);
    for (size_t i = 0; i < 2; i++)
        fake_start(&other[i], &world, FAKE_HONEST, RFC, 2, 70000);
    node_init(&b, "b");
    node_start(&b, &world);
    assert_int_equal(node_get(&b, RFC, &odd.addr).done_count, 1);
    assert_true(node_holds(&b, RFC, 1, 5000));
    node_fini(&b);
    for (size_t i = 0; i < 2; i++)
        fake_stop(&other[i]);
    fake_stop(&odd);
}

/* While `asker` is set, the first request for a document fails, after both holders have left. */
static struct {
    _Atomic(struct node *) asker;
    struct node holder[2];
    _Atomic(size_t) requests;
} leaving;

enum di_err __real_client_request(struct client *c, struct wire_request q, int64_t deadline_us);
enum di_err __wrap_client_request(struct client *c, struct wire_request q, int64_t deadline_us);

enum di_err __wrap_client_request(struct client *c, struct wire_request q, int64_t deadline_us)
{
    if (leaving.asker == NULL || q.method != WIRE_GET_RFC || leaving.requests++ > 0)
        return __real_client_request(c, q, deadline_us);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(peer_leave(leaving.holder[i].peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_pquery(leaving.asker->peer, WORLD_WAIT_US), DI_OK);
    return DI_TIMEOUT;
}

TEST_WITH(an_own_copy_is_not_compared_with_that_of_a_holder_that_has_left, world_setup,
          world_teardown)
{
    struct node b;
    for (size_t i = 0; i < 2; i++) {
        struct node *holder = &leaving.holder[i];
        node_init(holder, i == 0 ? "first" : "second");
        node_write(holder, RFC, 2, 7000);
        node_start(holder, &world);
        node_join(holder);
        assert_int_equal(peer_wait_rfcs(holder->peer, 1, WORLD_WAIT_US), DI_OK);
    }
    node_init(&b, "b");
    node_write(&b, RFC, 1, 5000);
    node_start(&b, &world);
    leaving.asker = &b;
    assert_int_equal(node_get_all(&b).done_count, 0);
    leaving.asker = NULL;
    node_fini(&b);
    for (size_t i = 0; i < 2; i++)
        node_fini(&leaving.holder[i]);
    assert_int_equal(leaving.requests, 1);
}
