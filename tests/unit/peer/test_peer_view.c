/* What a peer's screen makes of the events of downloads: rows, times, runs, and what has failed. */

#include "../../../src/peer/view/view_impl.h"
#include "../../support/test.h"

static struct peer_view *v;
static const struct snap_peer_status *s;

static void no_news(void *arg)
{
    (void)arg;
}

static int start(void **state)
{
    (void)state;
    assert_int_equal(peer_view_new(no_news, NULL, &v), DI_OK);
    s = &v->board.content.peer;
    return 0;
}

static int stop(void **state)
{
    (void)state;
    peer_view_free(v);
    return 0;
}

static void tell(enum peer_event_kind kind, uint32_t rfc, int64_t at_us)
{
    peer_view_on_event(v, &(struct peer_event){.kind = kind,
                                               .rfc = rfc,
                                               .at_us = at_us,
                                               .addr = addr_ipv4(127, 0, 0, 1, 40000),
                                               .bytes = 1000,
                                               .elapsed_us = kind == PEER_EV_DONE ? 900 : 0,
                                               .transfer_us = kind == PEER_EV_DONE ? 500 : 0});
}

static void count(size_t pending, bool over)
{
    lock_acquire(&v->lock);
    view_count_transfers_locked(v, pending, over);
    lock_release(&v->lock);
}

static void update(bool over)
{
    count(0, over);
}

static const struct snap_transfer *row(uint32_t rfc)
{
    const struct rows *rows = &v->board.content.transfers;
    for (size_t i = 0; i < rows->count; i++) {
        const struct snap_transfer *t = rows_at(rows, i);
        if (t->rfc == rfc)
            return t;
    }
    return NULL;
}

#define VIEW_TEST(f) TEST_WITH(f, start, stop)

VIEW_TEST(a_run_ends_with_its_last_document)
{
    tell(PEER_EV_START, 1, 1000);
    tell(PEER_EV_START, 2, 1100);
    tell(PEER_EV_DONE, 1, 2000);
    update(false); /* the second one is being written to the disk */
    assert_int_equal(s->job_end_us, 0);
    tell(PEER_EV_DONE, 2, 5000);
    update(true);
    assert_int_equal(s->job_start_us, 1000);
    assert_int_equal(s->job_end_us, 5000);
    assert_int_equal(s->download_time_sum_us,
                     500 + 500); /* without the wait, and the time for saving */
    assert_int_equal(row(2)->elapsed_us, 500);
    assert_int_equal(s->done_count, 2);

    /* The next download begins another run. */
    tell(PEER_EV_START, 3, 9000);
    assert_int_equal(s->job_start_us, 9000);
    assert_int_equal(s->job_end_us, 0);
}

VIEW_TEST(a_late_document_corrects_the_end_of_a_run)
{
    tell(PEER_EV_START, 1, 1000);
    tell(PEER_EV_START, 2, 1100);
    tell(PEER_EV_DONE, 1, 2000);
    update(true);
    assert_int_equal(s->failed_count, 0); /* the other one looks cancelled */
    assert_int_equal(s->active_count, 0);
    tell(PEER_EV_DONE, 2, 5000);
    update(true);
    assert_int_equal(s->job_end_us, 5000);
    assert_int_equal(s->done_count, 2);
    assert_int_equal(s->failed_count, 0);
}

VIEW_TEST(a_cancelled_download_counts_neither_as_done_nor_as_failed)
{
    for (uint32_t rfc = 1; rfc <= 3; rfc++)
        tell(PEER_EV_START, rfc, 1000);
    tell(PEER_EV_DONE, 1, 2000);
    tell(PEER_EV_DROPPED, 2, 3000);
    tell(PEER_EV_DROPPED, 4, 3000); /* had not begun: it gets no row, as there may be thousands */
    tell(PEER_EV_FAILED, 3, 4000);
    update(true);
    assert_int_equal(s->done_count, 1);
    assert_int_equal(s->failed_count, 1);
    assert_int_equal(v->board.content.transfers.count, 3);
    const struct snap_transfer *failed = rows_at(&v->board.content.transfers, 1);
    assert_string_equal(shared_text_str(failed->failure_keyword), "cancelled");

    /* The user wants them again: one fails, the other one comes. */
    tell(PEER_EV_START, 2, 5000);
    tell(PEER_EV_FAILED, 2, 6000);
    tell(PEER_EV_DONE, 4, 6000);
    update(true);
    assert_int_equal(s->done_count, 2);
    assert_int_equal(s->failed_count, 2);
}

static void tell_complete(size_t files, int64_t begin_us, int64_t end_us)
{
    peer_view_on_event(v, &(struct peer_event){.kind = PEER_EV_COMPLETE,
                                               .files = files,
                                               .at_us = end_us,
                                               .elapsed_us = end_us - begin_us});
}

VIEW_TEST(a_run_lasts_from_its_first_download_to_its_last_saved_rfc)
{
    /* The screen may see the end of the run before or after the end of the get. */
    for (uint32_t looks = 0; looks < 2; looks++) {
        int64_t at_us = 10000 * (int64_t)looks;

        tell(PEER_EV_FAILED, 10 + looks, at_us + 900); /* before the first request */
        tell(PEER_EV_START, 1 + looks, at_us + 1000);
        tell(PEER_EV_DONE, 1 + looks, at_us + 2000);
        update(looks == 1);
        tell_complete(1, at_us + 800, at_us + 2100);
        update(true);
        assert_int_equal(s->job_start_us, at_us + 900);
        assert_int_equal(s->job_end_us, at_us + 2000);
        assert_int_equal(s->job_done_count, 1);
        assert_int_equal(s->job_failed_count, 1);
    }
}

VIEW_TEST(gets_that_overlap_count_together_from_the_first_request_to_the_last_saved_rfc)
{
    /* A get waits for a holder, while a shorter one begins and ends. The screen may see that end. */
    for (uint32_t looks = 0; looks < 2; looks++) {
        int64_t at_us = 10000 * (int64_t)looks;

        tell(PEER_EV_START, 1 + looks, at_us + 1000);
        tell(PEER_EV_DONE, 1 + looks, at_us + 2000);
        tell_complete(1, at_us + 900, at_us + 2100);
        update(looks == 1);
        tell(PEER_EV_START, 3 + looks, at_us + 3000);
        tell(PEER_EV_DONE, 3 + looks, at_us + 4000);
        tell_complete(1, at_us + 500, at_us + 4100);
        update(true);
        assert_int_equal(s->job_start_us, at_us + 1000);
        assert_int_equal(s->job_end_us, at_us + 4000);
        assert_int_equal(s->job_done_count, 2);
        assert_int_equal(s->job_bytes, 2 * 1000);
        assert_int_equal(s->download_time_sum_us, 2 * 500);
    }

    /* The get that began later ends later. */
    tell(PEER_EV_START, 5, 21000);
    tell(PEER_EV_START, 6, 21600);
    tell(PEER_EV_DONE, 5, 22000);
    tell_complete(1, 20500, 22100);
    tell(PEER_EV_DONE, 6, 23000);
    update(true);
    tell_complete(1, 21500, 23100);
    assert_int_equal(s->job_start_us, 21000);
    assert_int_equal(s->job_end_us, 23000);
    assert_int_equal(s->job_done_count, 2);
}

VIEW_TEST(a_get_that_brings_nothing_is_not_counted_with_the_one_before)
{
    tell(PEER_EV_START, 1, 1000);
    tell(PEER_EV_DONE, 1, 2000);
    tell_complete(1, 900, 2100);
    update(true);
    tell(PEER_EV_FAILED, 2, 6000);
    tell_complete(0, 5000, 6100);
    update(true);
    assert_int_equal(s->job_start_us, 6000);
    assert_int_equal(s->job_end_us, 6000);
    assert_int_equal(s->job_total_count, 1);
    assert_int_equal(s->job_failed_count, 1);
    assert_int_equal(s->job_bytes, 0);
}

VIEW_TEST(a_timer_runs_from_the_first_request_whichever_holder_brings_the_document)
{
    tell(PEER_EV_START, 1, 1000);
    tell(PEER_EV_START, 1, 4000); /* the first holder has failed */
    tell(PEER_EV_DONE, 1, 6000);
    assert_int_equal(row(1)->start_us, 1000);
    assert_int_equal(row(1)->end_us, 6000);

    /* A document that failed for good is asked for anew. */
    tell(PEER_EV_START, 2, 7000);
    tell(PEER_EV_FAILED, 2, 8000);
    tell(PEER_EV_START, 2, 9000);
    assert_int_equal(row(2)->start_us, 9000);
    assert_int_equal(row(2)->end_us, 0);
    assert_null(row(2)->failure_text);
}

VIEW_TEST(a_document_whose_holder_failed_waits_and_its_timer_goes_on)
{
    tell(PEER_EV_START, 1, 1000);
    lock_acquire(&v->lock);
    v->update_count++; /* finds no download */
    view_requeue_stalled_locked(v);
    lock_release(&v->lock);
    count(1, false);
    assert_int_equal(row(1)->state, SNAP_TRANSFER_QUEUED);
    assert_int_equal(s->active_count, 0);
    assert_int_equal(s->queued_count, 1);
    tell(PEER_EV_START, 1, 5000);
    assert_int_equal(row(1)->state, SNAP_TRANSFER_ACTIVE);
    assert_int_equal(row(1)->start_us, 1000);
}

VIEW_TEST(the_whole_of_a_run_counts_each_document_once)
{
    count(4, false);
    assert_int_equal(s->job_total_count, 4);
    assert_int_equal(s->job_done_count, 0);
    for (uint32_t rfc = 1; rfc <= 3; rfc++)
        tell(PEER_EV_START, rfc, 1000);
    tell(PEER_EV_DONE, 1, 2000);
    tell(PEER_EV_FAILED, 2, 2000);
    count(2, false);
    assert_int_equal(s->job_total_count, 4);
    assert_int_equal(s->job_done_count, 1);
    assert_int_equal(s->job_failed_count, 1);

    /* The one that failed is tried again. */
    tell(PEER_EV_START, 2, 3000);
    count(3, false);
    assert_int_equal(s->job_total_count, 4);
    assert_int_equal(s->job_failed_count, 0);

    for (uint32_t rfc = 2; rfc <= 4; rfc++)
        tell(PEER_EV_DONE, rfc, 5000);
    update(true);
    assert_int_equal(s->job_done_count, 4);
    assert_int_equal(s->job_total_count, 4);
    /* The next run counts anew, also before its first request. */
    count(7, false);
    assert_int_equal(s->job_done_count, 0);
    assert_int_equal(s->job_total_count, 7);
}

VIEW_TEST(the_queue_has_rows_until_its_documents_start_or_are_cancelled)
{
    const struct rows *rows = &v->board.content.transfers;
    tell(PEER_EV_START, 9, 1000);
    tell(PEER_EV_FAILED, 9, 5000);
    tell(PEER_EV_START, 8, 1000);
    lock_acquire(&v->lock);
    for (uint32_t rfc = 1; rfc <= 9; rfc++)
        view_mark_queued_locked(v, rfc, 4000); /* 9 was still wanted then */
    lock_release(&v->lock);
    assert_int_equal(rows->count, 9);
    assert_int_equal(row(1)->state, SNAP_TRANSFER_QUEUED);
    assert_int_equal(row(8)->state, SNAP_TRANSFER_ACTIVE);
    assert_int_equal(row(9)->state, SNAP_TRANSFER_FAILED);

    tell(PEER_EV_DROPPED, 2, 6000);
    tell(PEER_EV_DROPPED, 1, 6000);
    assert_int_equal(rows->count, 7);
    assert_null(row(1));
    tell(PEER_EV_START, 7, 7000);
    tell(PEER_EV_DONE, 7, 8000);
    tell(PEER_EV_DONE, 8, 8000);
    update(false);
    assert_int_equal(rows->count, 7);
    assert_int_equal(row(7)->state, SNAP_TRANSFER_DONE);
    assert_int_equal(row(3)->state, SNAP_TRANSFER_QUEUED);
    assert_int_equal(s->done_count, 2);
    assert_int_equal(s->active_count, 0);

    lock_acquire(&v->lock);
    view_mark_queued_locked(v, 9, 9000); /* the user wants it again */
    lock_release(&v->lock);
    assert_int_equal(row(9)->state, SNAP_TRANSFER_QUEUED);
    update(false);
    assert_int_equal(s->failed_count, 0);
}

VIEW_TEST(nothing_is_kept_for_a_screen_that_nobody_opens)
{
    int64_t later_us = clock_mono_us() + 3600 * CLOCK_US_PER_S;
    tell(PEER_EV_START, 1, 1000);
    assert_int_equal(v->board.content.transfers.count, 1);
    tell(PEER_EV_DONE, 1, later_us);
    tell(PEER_EV_START, 2, later_us);
    update(false);
    assert_int_equal(v->board.content.transfers.count, 0);
    assert_int_equal(s->done_count, 0);
}

VIEW_TEST(the_log_names_peers_as_the_peer_index_does)
{
    static const char *const lines[][2] = {
        {"RFC 1 from 127.0.0.1:40000: 71K in 1.2s", "RFC 1 from peer 7: 71K in 1.2s"},
        {"127.0.0.1:40000: connection refused", "peer 7: connection refused"},
        {"RFC 2 from 127.0.0.1:40001: 5K", "RFC 2 from 127.0.0.1:40001: 5K"},
        {"at 12:30: peers, and : nothing", "at 12:30: peers, and : nothing"},
    };
    struct addr a = addr_ipv4(127, 0, 0, 1, 40000);
    view_get_holder(v, &a)->peer_id = 7;
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        peer_view_log(v, SNAP_INFO, slice_of(lines[i][0]));
    for (int again = 0; again < 2; again++) {
        lock_acquire(&v->lock);
        view_label_log_locked(v);
        lock_release(&v->lock);
        for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
            const struct snap_log_line *line = rows_at(&v->board.content.log, i);
            assert_string_equal(shared_text_str(line->text), lines[i][1]);
        }
    }
}
