/*
 * Downloads between peers in one process, over real sockets. tests/integration/commands/test_exit_codes.sh
 * has documents that nobody has, and holders that send wrong content.
 */
#include "../../support/test.h"

#include "../peer_world.h"

#include "../../../src/library/store/names.h"
#include "p2pdi/common/base/timeout.h"

#include <fcntl.h>
#include <poll.h>

#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

static bool was_tried(const struct seen *s, const struct addr *holder, enum sched_why why)
{
    for (size_t i = 0; i < s->ev.count && i < WORLD_TRIED; i++)
        if (addr_equal(&s->tried[i].holder, holder) && s->tried[i].why == why)
            return true;
    return false;
}

TEST_WITH(one_peer_gets_all_from_another, world_setup, world_teardown)
{
    struct node a, b;
    struct seen done, complete;
    node_init(&a, "a");
    node_init(&b, "b");
    for (uint32_t i = 0; i < 40; i++)
        node_write(&a, 8586 + i, i, 2000 + 3000 * i);
    node_write(&b, 8586, 0, 2000); /* held already */
    node_start(&a, &world);
    node_start(&b, &world);
    node_join(&a);
    assert_int_equal(peer_wait_rfcs(a.peer, 40, WORLD_WAIT_US), DI_OK);

    struct peer_result r = node_get_all(&b);
    assert_int_equal(r.done_count, 39);
    assert_int_equal(r.failed_count, 0);
    assert_int_equal(node_seen(&b, PEER_EV_REGISTERED, 0, NULL), 1); /* get does that */
    for (uint32_t i = 0; i < 40; i++)
        assert_true(node_holds(&b, 8586 + i, i, 2000 + 3000 * i));
    assert_int_equal(node_seen(&b, PEER_EV_DONE, 0, NULL), 39);
    assert_int_equal(node_seen(&b, PEER_EV_START, 8600, NULL), 1);
    assert_int_equal(node_seen(&b, PEER_EV_DONE, 8600, &done), 1);
    assert_true(addr_equal(&done.ev.addr, peer_addr(a.peer)));
    assert_int_equal(done.ev.bytes, done.ev.wire_bytes);
    assert_int_equal(node_seen(&b, PEER_EV_COMPLETE, 0, &complete), 1);
    assert_int_equal(complete.ev.files, 39);
    assert_int_equal(complete.ev.bytes, r.bytes);
    assert_int_equal(STATS_GET(peer_stats(b.peer), downloads_done_total), 39);
    /* It offers the new documents at once. */
    assert_int_equal(peer_wait_rfcs(b.peer, 40, WORLD_WAIT_US), DI_OK);
    /* There is nothing more to get, which is reported, too. */
    r = node_get_all(&b);
    assert_int_equal(r.done_count + r.failed_count, 0);
    assert_int_equal(node_seen(&b, PEER_EV_COMPLETE, 0, NULL), 2);
    node_fini(&b);
    node_fini(&a);
}

TEST_WITH(documents_are_not_given_up_while_a_plan_is_made, world_setup, world_teardown)
{
    struct node a, b;
    node_init(&a, "a");
    node_init(&b, "b");
    for (uint32_t i = 1; i <= 400; i++)
        node_write(&a, i, i, 400);
    node_start(&a, &world);
    node_start(&b, &world);
    node_join(&a);
    assert_int_equal(peer_wait_rfcs(a.peer, 400, WORLD_WAIT_US), DI_OK);
    struct peer_result r = node_get_all(&b);
    assert_int_equal(r.failed_count, 0);
    assert_int_equal(r.done_count, 400);
    node_fini(&b);
    node_fini(&a);
}

static void get_all(void *arg)
{
    node_get_all(arg);
}

TEST_WITH(a_silent_neighbour_does_not_keep_back_the_news_of_others, world_setup, world_teardown)
{
    struct fake silent;
    struct node a, b;
    struct thread thread = {0};
    node_init(&a, "a");
    node_init(&b, "b");
    node_write(&a, 1, 1, 1000);
    node_start(&a, &world);
    node_start(&b, &world);
    node_join(&a);
    fake_start(&silent, &world, FAKE_HONEST, 87, 5, 5000);
    timeout_set_factor(2);
    silent.keeps_index = true;
    assert_int_equal(thread_start(&thread, "get", get_all, &b), DI_OK);
    node_wait(&b, PEER_EV_DONE, 1, 1);
    node_write(&a, 2, 2, 1000);
    node_wait(&b, PEER_EV_DONE, 2, 1);
    assert_int_equal(node_seen(&b, PEER_EV_COMPLETE, 0, NULL), 0);
    silent.keeps_index = false;
    thread_join(&thread);
    assert_int_equal(node_seen(&b, PEER_EV_DONE, 87, NULL), 1);
    node_fini(&b);
    fake_stop(&silent);
    node_fini(&a);
    assert_true(timeout_read_factor());
}

TEST_WITH(the_connection_that_brought_the_index_brings_documents, world_setup, world_teardown)
{
    struct fake holder;
    struct node b;
    node_init(&b, "b");
    fake_start(&holder, &world, FAKE_HONEST, 87, 5, 50000);
    node_start(&b, &world);
    assert_int_equal(node_get_all(&b).done_count, 1);
    assert_int_not_equal(holder.index_port, 0);
    assert_int_equal(holder.document_port, holder.index_port);
    node_fini(&b);
    fake_stop(&holder);
}

/* The index may be long, and the line slow. */
TEST_WITH(a_document_does_not_wait_for_an_index, world_setup, world_teardown)
{
    struct fake holder;
    struct node b;
    node_init(&b, "b");
    fake_start(&holder, &world, FAKE_HONEST, 88, 5, 50000);
    node_start(&b, &world);
    const struct rfc_range few = {80, 120}; /* most of them are nowhere */
    struct peer_result r;
    assert_int_equal(node_get(&b, 89, NULL).no_holder_count,
                     1); /* nor does the news that nobody has it */
    assert_int_equal(peer_get(b.peer, &(struct get_request){.ranges = &few, .range_count = 1}, &r),
                     DI_OK);
    assert_int_equal(r.done_count, 1);
    assert_int_equal(r.failed_count, 0);
    assert_int_equal(holder.index_requests, 0);
    assert_int_equal(node_get(&b, 88, &holder.addr).failed_count, 0);
    assert_int_equal(node_get_all(&b).failed_count, 0); /* this one needs it */
    assert_true(holder.index_requests > 0);
    node_fini(&b);
    fake_stop(&holder);
}

static void get_until_cancelled(void *arg)
{
    struct node *n = arg;
    struct peer_result r;
    assert_int_equal(peer_get(n->peer, &(struct get_request){.wants_all = true}, &r), DI_CANCELLED);
}

TEST_WITH(a_get_that_is_interrupted_while_it_asks_says_so, world_setup, world_teardown)
{
    struct fake holder;
    struct node b;
    struct thread thread = {0};
    node_init(&b, "b");
    fake_start(&holder, &world, FAKE_HONEST, 87, 5, 5000);
    holder.keeps_index = true;
    node_start(&b, &world);
    assert_int_equal(thread_start(&thread, "get", get_until_cancelled, &b), DI_OK);
    WAIT_UNTIL(holder.index_requests > 0);
    peer_cancel(b.peer);
    thread_join(&thread);
    holder.keeps_index = false;
    node_fini(&b);
    fake_stop(&holder);
}

TEST_WITH(serial_get_keeps_the_order, world_setup, world_teardown)
{
    struct node a, b;
    static const uint32_t order[] = {30, 10, 20, 40, 15};
    struct rfc_range ranges[5];
    node_init(&a, "a");
    node_init(&b, "b");
    for (size_t i = 0; i < 5; i++) {
        node_write(&a, order[i], i, 1000);
        ranges[i] = (struct rfc_range){order[i], order[i]};
    }
    node_start(&a, &world);
    node_start(&b, &world);
    node_join(&a);
    assert_int_equal(peer_wait_rfcs(a.peer, 5, WORLD_WAIT_US), DI_OK);
    struct get_request what = {.ranges = ranges, .range_count = 5, .is_serial = true};
    struct peer_result r;
    assert_int_equal(peer_get(b.peer, &what, &r), DI_OK);
    assert_int_equal(r.done_count, 5);
    size_t at = 0;
    for (size_t i = 0; i < b.count; i++)
        if (b.seen[i].ev.kind == PEER_EV_START)
            assert_int_equal(b.seen[i].ev.rfc, order[at++]);
    assert_int_equal(at, 5);
    node_fini(&b);
    node_fini(&a);
}

static void part_path(const struct node *n, const struct fake *f, char out[400])
{
    char name[NAME_PART_SIZE];
    name_format_part(f->rfc, &f->sha256, name);
    snprintf(out, 400, "%s/%s", n->dir, name);
}

/* Another process owns the part. So the download is tried again and again, and does not start. */
TEST_WITH(a_download_of_another_process_is_not_started, world_setup, world_teardown)
{
    struct fake honest;
    struct node b;
    char path[400];
    node_init(&b, "b");
    fake_start(&honest, &world, FAKE_HONEST, 91, 5, 20000);
    part_path(&b, &honest, path);
    int other = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_true(other >= 0);
    assert_int_equal(flock(other, LOCK_EX | LOCK_NB), 0);
    node_start(&b, &world);
    assert_int_equal(peer_sync(b.peer), DI_OK);
    WAIT_UNTIL(honest.index_requests > 0);
    (void)poll(NULL, 0, 1500); /* long enough for another try */
    assert_int_equal(node_seen(&b, PEER_EV_START, 91, NULL), 0);
    assert_int_equal(honest.document_requests, 0);
    (void)close(other);
    node_wait(&b, PEER_EV_DONE, 91, 1);
    assert_int_equal(node_seen(&b, PEER_EV_START, 91, NULL), 1);
    node_fini(&b);
    fake_stop(&honest);
}

TEST_WITH(a_document_that_cannot_be_stored_is_not_started, world_setup, world_teardown)
{
    struct fake honest;
    struct node b;
    struct seen failed;
    char path[400];
    node_init(&b, "b");
    fake_start(&honest, &world, FAKE_HONEST, 92, 5, 20000);
    part_path(&b, &honest, path);
    assert_int_equal(mkdir(path, 0700), 0); /* no file can be made there */
    node_start(&b, &world);
    assert_int_equal(node_get(&b, 92, NULL).failed_count, 1);
    assert_int_equal(node_seen(&b, PEER_EV_START, 92, NULL), 0);
    assert_int_equal(node_seen(&b, PEER_EV_FAILED, 92, &failed), 1);
    assert_true(was_tried(&failed, &honest.addr, SCHED_LOCAL));
    assert_int_equal(honest.document_requests, 0);
    node_fini(&b);
    fake_stop(&honest);
}

TEST_WITH(a_failure_names_holders_with_wrong_answers, world_setup, world_teardown)
{
    struct fake rows, status;
    struct node b;
    struct seen failed;
    node_init(&b, "b");
    fake_start(&rows, &world, FAKE_WRONG_ROWS, 82, 5, 1000);
    fake_start(&status, &world, FAKE_WRONG_STATUS, 82, 5, 1000);
    node_start(&b, &world);
    struct peer_result r = node_get(&b, 82, NULL);
    assert_int_equal(r.failed_count, 1);
    assert_int_equal(node_seen(&b, PEER_EV_FAILED, 82, &failed), 1);
    assert_true(was_tried(&failed, &status.addr, SCHED_PROTOCOL));
    assert_int_equal(rows.document_requests, 0);
    node_fini(&b);
    fake_stop(&rows);
    fake_stop(&status);
}

TEST_WITH(only_the_named_holder_is_asked, world_setup, world_teardown)
{
    struct fake one, two;
    struct node b;
    node_init(&b, "b");
    fake_start(&one, &world, FAKE_HONEST, 83, 5, 1000);
    fake_start(&two, &world, FAKE_HONEST, 83, 5, 1000);
    node_start(&b, &world);
    struct peer_result r = node_get(&b, 83, &two.addr);
    assert_int_equal(r.done_count, 1);
    assert_int_equal(one.document_requests, 0);
    assert_int_equal(two.document_requests, 1);
    node_fini(&b);
    fake_stop(&one);
    fake_stop(&two);
}
