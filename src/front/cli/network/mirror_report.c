/*
 * The "report" thread checks the mirror after each event, and keeps polling while RFCs are missing.
 * It reports a result only after seeing it twice in a row, because an offered document appears to
 * be missing until its download begins.
 */
#include "p2pdi/front/cli/network/mirror_report.h"

#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/setup/user_library.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json_write.h"
#include "p2pdi/library/companion/sums.h"
#include "p2pdi/peer/mirror_status.h"

#include <stdio.h>
#include <string.h>

#define POLL_INTERVAL_US (300 * CLOCK_US_PER_MS)
/* Interval between progress messages, and between checks while RFCs remain missing. */
#define PROGRESS_INTERVAL_US (10 * CLOCK_US_PER_S)

enum mirror_phase { PHASE_WORKING, PHASE_INCOMPLETE, PHASE_COMPLETE };

static const char *plural_suffix(size_t count)
{
    return count == 1 ? "" : "s";
}

static void append_missing(struct buf *out, const struct mirror_status *s)
{
    const char *gap = " ";
    if (s->missing_count > 0) {
        buf_printf(out, " %zu RFC%s (", s->missing_count, plural_suffix(s->missing_count));
        for (size_t i = 0; i < s->range_count && i < MIRROR_RANGES_MAX; i++) {
            buf_printf(out, "%s%u", i > 0 ? ", " : "", s->missing_ranges[i].first);
            if (s->missing_ranges[i].last != s->missing_ranges[i].first)
                buf_printf(out, "-%u", s->missing_ranges[i].last);
        }
        buf_append_str(out, s->range_count > MIRROR_RANGES_MAX ? " and more)" : ")");
        gap = " and ";
    }
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        if ((s->missing_companions & 1U << c) != 0) {
            buf_printf(out, "%s%s", gap, companion_name(c));
            gap = " and ";
        }
    }
}

static void append_skipped(struct buf *out, const struct mirror_status *s)
{
    if (s->skipped_demo_count > 0)
        buf_printf(out, "; skipped %zu generated sample document%s", s->skipped_demo_count,
                   plural_suffix(s->skipped_demo_count));
}

/*
 * Describes the mirror's state by completing a sentence that begins with "the mirror". With --trust
 * and without --unlisted, only the signed list determines which RFCs the mirror should have.
 */
static enum mirror_phase describe_mirror(const struct mirror_status *s, bool accepts_unlisted,
                                         struct buf *out)
{
    const bool needs_peers = !s->uses_signed_list || accepts_unlisted;
    char date[SUMS_DATE_SIZE];

    if (s->is_library_away) {
        buf_append_str(out, "is waiting for its library to become available");
        return PHASE_INCOMPLETE;
    }
    if (s->is_paused && s->pending_count > 0) {
        buf_printf(out, "still has %zu RFC%s to download, but is paused", s->pending_count,
                   plural_suffix(s->pending_count));
        return PHASE_INCOMPLETE;
    }
    if (s->is_busy || (s->has_unqueried_peers && (needs_peers || s->list_serial == 0))) {
        if (s->pending_count > 0)
            buf_printf(out, "still has %zu RFC%s to download", s->pending_count,
                       plural_suffix(s->pending_count));
        else
            buf_append_str(out, "is checking which RFCs are available");
        return PHASE_WORKING;
    }
    sums_format_date(s->list_serial, date);
    if (s->uses_signed_list && s->list_serial == 0) {
        buf_append_str(out, "is waiting for a signed list, but no reachable peer has one");
    } else if (s->missing_count > 0 || s->missing_companions != 0) {
        buf_append_str(out, "is still missing");
        append_missing(out, s);
        if (!needs_peers)
            buf_printf(out, " from the signed list dated %s", date);
    } else if (needs_peers && s->silent_peer_count > 0) {
        buf_printf(out, "may be missing RFCs: no response from %zu peer%s%s", s->silent_peer_count,
                   plural_suffix(s->silent_peer_count), s->needs_tunnel ? "; " DI_TUNNEL_HINT : "");
    } else if (needs_peers && (!s->has_response || s->held_count == 0)) {
        buf_printf(out, "has %zu RFC%s and is waiting for a peer that offers RFCs as text files",
                   s->held_count, plural_suffix(s->held_count));
        append_skipped(out, s);
    } else {
        if (needs_peers)
            buf_append_str(out, "has everything that the peers offer");
        else
            buf_printf(out, "has everything in the signed list dated %s", date);
        buf_printf(out, ": %zu RFC%s", s->held_count, plural_suffix(s->held_count));
        append_skipped(out, s);
        return PHASE_COMPLETE;
    }
    return PHASE_INCOMPLETE;
}

static void print_status(const struct mirror_report *r, const struct mirror_status *s,
                         enum mirror_phase phase, const char *sentence)
{
    struct buf line;

    (void)user_library_remember(r->context);
    if (!r->events->json) {
        events_info(r->events, "the mirror %s", sentence);
        return;
    }
    buf_init(&line, EVENTS_RESULT_MAX);
    event_json_begin(&line, "mirror", events_since_start_us(r->events));
    json_write_bool(&line, "has_all", phase == PHASE_COMPLETE);
    json_write_u64(&line, "held", s->held_count);
    json_write_u64(&line, "lacking", s->pending_count + s->missing_count);
    json_write_text(&line, "what", sentence);
    event_json_end(&line);
    events_print_result(r->events, &line);
    buf_fini(&line);
}

/*
 * Saves the sentence for `p2pdi status` if it differs from the last one saved. Errors are ignored.
 */
static void save_status(const struct mirror_report *r, const char *sentence,
                        char saved[MIRROR_SENTENCE_SIZE])
{
    if (strcmp(sentence, saved) != 0)
        (void)state_file_save(r->own_peer->state.path,
                              r->is_mirror ? MIRROR_STATE_FILE : QUEUE_STATE_FILE, sentence);
    (void)snprintf(saved, MIRROR_SENTENCE_SIZE, "%s", sentence);
}

/*
 * Sleeps for POLL_INTERVAL_US, then waits for an event or for the deadline `until_us`. Returns
 * false if the thread must exit.
 */
static bool wait_for_event(struct mirror_report *r, int64_t until_us)
{
    const int64_t soonest_us = clock_mono_us() + POLL_INTERVAL_US;

    lock_acquire(&r->lock);
    while (!r->should_stop && cond_wait_until(&r->wake_cond, &r->lock, soonest_us))
        continue;
    while (!r->should_stop && !r->has_event && until_us == INT64_MAX)
        cond_wait(&r->wake_cond, &r->lock);
    while (!r->should_stop && !r->has_event && cond_wait_until(&r->wake_cond, &r->lock, until_us))
        continue;
    r->has_event = false;
    const bool should_continue = !r->should_stop;
    lock_release(&r->lock);
    return should_continue;
}

static void queue_report_main(void *arg)
{
    struct mirror_report *r = arg;
    char saved[MIRROR_SENTENCE_SIZE] = "";
    struct peer_status s;

    while (wait_for_event(r, INT64_MAX)) {
        char sentence[MIRROR_SENTENCE_SIZE] = "";

        peer_status(r->own_peer->peer, &s);
        if (s.is_library_away)
            (void)snprintf(sentence, sizeof(sentence),
                           "waiting for the library to become available");
        else if (s.pending_count > 0)
            (void)snprintf(sentence, sizeof(sentence), "%zu RFC%s left to download%s",
                           s.pending_count, plural_suffix(s.pending_count),
                           s.load.paused != 0 ? "; downloads are paused" : "");
        save_status(r, sentence, saved);
    }
}

static void mirror_report_main(void *arg)
{
    struct mirror_report *r = arg;
    char seen[MIRROR_SENTENCE_SIZE] = "", reported[MIRROR_SENTENCE_SIZE] = "",
         saved[MIRROR_SENTENCE_SIZE] = "";
    int64_t until_us = 0, progress_us = clock_mono_us() + PROGRESS_INTERVAL_US;
    struct mirror_status s;
    struct buf text;

    buf_init(&text, MIRROR_SENTENCE_SIZE);
    while (wait_for_event(r, until_us)) {
        const int64_t now_us = clock_mono_us();
        peer_mirror_status(r->own_peer->peer, &s);
        buf_clear(&text);
        const enum mirror_phase phase =
            describe_mirror(&s, options_flag(r->context->options, OPT_UNLISTED), &text);
        const struct slice sentence = buf_slice(&text);
        const bool is_steady = phase != PHASE_WORKING && slice_equal(sentence, slice_of(seen));
        const bool is_due = now_us >= progress_us;
        const bool should_report = is_steady || (phase == PHASE_WORKING && is_due);

        (void)text_sanitise(seen, sizeof(seen), sentence);
        if (is_steady || s.pending_count > 0 || is_due)
            save_status(r, seen, saved);
        if (buf_status(&text) == DI_OK && strcmp(seen, reported) != 0 && should_report) {
            print_status(r, &s, phase, seen);
            memcpy(reported, seen, sizeof(reported));
        }
        if (is_due || is_steady)
            progress_us = now_us + PROGRESS_INTERVAL_US;
        if (!is_steady)
            until_us = 0;
        else if (phase == PHASE_COMPLETE)
            until_us = INT64_MAX;
        else
            until_us = progress_us;
    }
    buf_fini(&text);
}

void mirror_report_init(struct mirror_report *r, const struct cmd_context *w, struct events *e)
{
    *r = (struct mirror_report){.context = w, .events = e};
    lock_init(&r->lock);
    cond_init(&r->wake_cond);
}

void mirror_report_start(struct mirror_report *r, const struct setup_peer *own, bool is_mirror)
{
    r->is_mirror = is_mirror;
    r->own_peer = own;
    if (thread_start(&r->thread, "report", is_mirror ? mirror_report_main : queue_report_main, r) !=
        DI_OK)
        log_write(LOG_WARN, "cannot report progress: failed to start a thread");
}

void mirror_report_notify(struct mirror_report *r)
{
    lock_acquire(&r->lock);
    if (!r->has_event)
        cond_signal(&r->wake_cond);
    r->has_event = true;
    lock_release(&r->lock);
}

void mirror_report_stop(struct mirror_report *r)
{
    lock_acquire(&r->lock);
    r->should_stop = true;
    cond_signal(&r->wake_cond);
    lock_release(&r->lock);
    thread_join(&r->thread);
    if (r->is_mirror)
        (void)user_library_remember(r->context);
}

void mirror_report_fini(struct mirror_report *r)
{
    cond_fini(&r->wake_cond);
    lock_fini(&r->lock);
}
