/*
 * Totals the current run, a continuous period of downloading (view_impl.h). The summary line of the
 * transfers and the summary in the log both come from these totals. Any thread, under the view's
 * lock.
 */
#include "view_impl.h"

#include "p2pdi/common/base/minmax.h"

/* Do further downloads still belong to the current run? */
static bool is_run_open(const struct peer_view *v)
{
    return view_has_active_run(v) && !v->is_run_summarised;
}

void view_adjust_totals_locked(struct peer_view *v, const struct snap_transfer *t, int sign)
{
    struct snap_peer_status *s = &v->board.content.peer;
    lock_assert_held(&v->lock);
    bool failed = t->state == SNAP_TRANSFER_FAILED && !t->is_cancelled;
    bool in_run = s->job_start_us != 0 && t->end_us >= s->job_start_us;
    v->state_counts[t->state] += sign;
    v->last_ended_us = DI_MAX(v->last_ended_us, t->end_us);
    if (is_run_open(v))
        v->run_last_ended_us = DI_MAX(v->run_last_ended_us, t->end_us);
    if (snap_transfer_is_receiving(t))
        v->receiving_count += sign;
    if (t->state == SNAP_TRANSFER_ACTIVE || t->state == SNAP_TRANSFER_QUEUED)
        v->partial_received_bytes += (uint64_t)sign * t->received_bytes;
    if (failed)
        v->failed_count += sign;
    if (failed && in_run)
        v->run_failed_count += sign;
    if (t->is_cancelled && in_run)
        v->run_cancelled_count += sign;
    if (t->state != SNAP_TRANSFER_DONE || !in_run)
        return;
    v->run_done_count += sign;
    v->last_saved_us = DI_MAX(v->last_saved_us, t->end_us);
    s->download_time_sum_us += sign * t->elapsed_us;
    s->job_bytes += (uint64_t)sign * t->received_bytes;
    s->job_wire_bytes += (uint64_t)sign * t->wire_bytes;
}

/* Sets the start time of the run, and recomputes the totals of the rows that ended since. */
static void set_run_start_locked(struct peer_view *v, int64_t start_us)
{
    struct snap_content *c = &v->board.content;
    for (size_t i = 0; i < c->transfers.count; i++)
        view_adjust_totals_locked(v, rows_at(&c->transfers, i), -1);
    c->peer.job_start_us = start_us;
    for (size_t i = 0; i < c->transfers.count; i++)
        view_adjust_totals_locked(v, rows_at(&c->transfers, i), 1);
}

void view_begin_run_locked(struct peer_view *v, int64_t start_us)
{
    if (is_run_open(v))
        return;
    number_set_fini(&v->cancelled_queued_rfcs);
    v->is_run_summarised = v->is_summary_logged = false;
    v->run_logged_count = 0;
    v->run_logged_bytes = 0;
    v->board.content.peer.job_end_us = 0;
    set_run_start_locked(v, start_us);
}

int64_t view_run_end_us(const struct peer_view *v)
{
    return DI_MAX(v->last_saved_us, v->board.content.peer.job_start_us);
}

size_t view_run_cancelled_count(const struct peer_view *v)
{
    return (size_t)v->run_cancelled_count + v->cancelled_queued_rfcs.count;
}

static bool has_unfinished_downloads(const struct peer_view *v)
{
    const int64_t ended =
        v->state_counts[SNAP_TRANSFER_DONE] + v->state_counts[SNAP_TRANSFER_FAILED];
    return (size_t)ended < v->board.content.transfers.count;
}

/* Has any download completed, failed or been cancelled since this event's command began? */
static bool has_ended_downloads(const struct peer_view *v, const struct peer_event *complete)
{
    return v->last_ended_us >= complete->at_us - complete->elapsed_us;
}

void view_on_complete_locked(struct peer_view *v, const struct peer_event *ev)
{
    struct snap_content *c = &v->board.content;
    const int64_t command_start_us = ev->at_us - ev->elapsed_us;
    if (!has_ended_downloads(v, ev))
        return;
    /* If the last run was over before the command began, its downloads failed without starting. */
    if (DI_MAX(view_run_end_us(v), v->run_last_ended_us) < command_start_us)
        view_begin_run_locked(v, ev->at_us);
    int64_t start_us = c->peer.job_start_us;
    for (size_t i = 0; i < c->transfers.count; i++) {
        const struct snap_transfer *t = rows_at(&c->transfers, i);
        if (t->end_us >= command_start_us)
            start_us = DI_MIN(start_us, t->start_us);
    }
    set_run_start_locked(v, start_us);
    if (c->peer.job_end_us != 0)
        c->peer.job_end_us = view_run_end_us(v);
    v->is_run_summarised = !has_unfinished_downloads(v);
}

bool peer_view_summarise_downloads(struct peer_view *v, struct peer_event *complete)
{
    const struct snap_peer_status *s = &v->board.content.peer;
    lock_acquire(&v->lock);
    const bool is_run_over = !has_unfinished_downloads(v);
    const bool covers_run = is_run_over ? has_ended_downloads(v, complete)
                                        : complete->is_peer_stopping && is_run_open(v);
    bool is_due = is_run_over || !complete->is_another_job_due;
    /* Keep the event's own totals if the view missed downloads while no dashboard was attached. */
    const bool has_seen_all = (size_t)v->run_done_count >= complete->files;
    const size_t unlogged_count = (size_t)DI_MAX(v->run_done_count - v->run_logged_count, 0);
    const uint64_t unlogged_bytes = s->job_bytes - DI_MIN(v->run_logged_bytes, s->job_bytes);
    if (has_seen_all && covers_run) {
        /*
         * If the run completed more files than this command, ignore the command's own `ok`: it may
         * count a download as cancelled that a later command has requeued.
         */
        const bool is_part = (size_t)v->run_done_count > complete->files;
        complete->files = unlogged_count;
        complete->failed_count = (size_t)v->run_failed_count;
        complete->cancelled_count = view_run_cancelled_count(v);
        complete->bytes = unlogged_bytes;
        complete->transfer_us = view_run_end_us(v) - s->job_start_us;
        complete->ok = is_run_over && (complete->ok || is_part) &&
                       complete->failed_count + complete->cancelled_count == 0;
        /*
         * Several commands may end together. After the first summary, log another only if its
         * command has something to report about local copies.
         */
        is_due = !v->is_summary_logged ||
                 complete->voted_count + complete->replaced_count + complete->differing_count > 0;
        v->is_summary_logged = true;
    } else if (has_seen_all && is_due) {
        /* The run continues, because another command is waiting for a lost holder. */
        complete->files = DI_MIN(complete->files, unlogged_count);
        complete->bytes = DI_MIN(complete->bytes, unlogged_bytes);
        v->run_logged_count += (int64_t)complete->files;
        v->run_logged_bytes += complete->bytes;
    }
    lock_release(&v->lock);
    return is_due;
}
