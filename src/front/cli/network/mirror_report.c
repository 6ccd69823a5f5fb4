/*
 * The thread "report" checks the mirror after each event, and keeps checking while RFCs are
 * missing. It reports a result only after seeing it twice in a row, because an offered document
 * seems to be missing until its download begins.
 */
#include "p2pdi/front/cli/network/mirror_report.h"

#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/setup/user_library.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/library/companion/sums.h"
#include "p2pdi/peer/mirror_status.h"

#include <stdio.h>
#include <string.h>

#define LOOK_US (300 * CLOCK_US_PER_MS)
/* The interval of progress messages, and of the checks while RFCs stay missing. */
#define PROGRESS_US (10 * CLOCK_US_PER_S)

enum phase { PHASE_WORKING, PHASE_LACKING, PHASE_COMPLETE };

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

static void append_lacking(struct buf *out, const struct mirror_status *s)
{
    const char *gap = " ";
    if (s->lacking > 0) {
        buf_printf(out, " %zu RFC%s (", s->lacking, plural(s->lacking));
        for (size_t i = 0; i < s->range_count && i < MIRROR_RANGES_MAX; i++) {
            buf_printf(out, "%s%u", i > 0 ? ", " : "", s->ranges[i].first);
            if (s->ranges[i].last != s->ranges[i].first)
                buf_printf(out, "-%u", s->ranges[i].last);
        }
        buf_append_str(out, s->range_count > MIRROR_RANGES_MAX ? " and more)" : ")");
        gap = " and ";
    }
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        if ((s->companions & 1U << c) != 0) {
            buf_printf(out, "%s%s", gap, companion_name(c));
            gap = " and ";
        }
    }
}

static void append_skipped(struct buf *out, const struct mirror_status *s)
{
    if (s->skipped > 0)
        buf_printf(out, "; skipped %zu generated sample document%s", s->skipped,
                   plural(s->skipped));
}

/*
 * Appends the rest of a sentence that begins with "the mirror". With --trust and without
 * --unlisted, only the signed list decides what the mirror should have.
 */
static enum phase describe(const struct mirror_status *s, bool takes_unlisted, struct buf *out)
{
    const bool needs_peers = !s->is_trusting || takes_unlisted;
    char date[SUMS_DATE_SIZE];

    if (s->is_library_away) {
        buf_append_str(out, "is waiting for its library to become available");
        return PHASE_LACKING;
    }
    if (s->is_paused && s->pending > 0) {
        buf_printf(out, "still has %zu RFC%s to download, but is paused", s->pending,
                   plural(s->pending));
        return PHASE_LACKING;
    }
    if (s->is_busy || (s->has_unasked && (needs_peers || s->serial == 0))) {
        if (s->pending > 0)
            buf_printf(out, "still has %zu RFC%s to download", s->pending, plural(s->pending));
        else
            buf_append_str(out, "is checking which RFCs are available");
        return PHASE_WORKING;
    }
    sums_format_date(s->serial, date);
    if (s->is_trusting && s->serial == 0) {
        buf_append_str(out, "is waiting for a signed list, but no reachable peer has one");
    } else if (s->lacking > 0 || s->companions != 0) {
        buf_append_str(out, "is still missing");
        append_lacking(out, s);
        if (!needs_peers)
            buf_printf(out, " from the signed list dated %s", date);
    } else if (needs_peers && s->silent > 0) {
        buf_printf(out, "may be missing RFCs: no response from %zu peer%s%s", s->silent,
                   plural(s->silent), s->needs_tunnel ? "; " DI_TUNNEL_HINT : "");
    } else if (needs_peers && (!s->has_heard || s->held == 0)) {
        buf_printf(out, "has %zu RFC%s and is waiting for a peer that offers RFCs as text files",
                   s->held, plural(s->held));
        append_skipped(out, s);
    } else {
        if (needs_peers)
            buf_append_str(out, "has everything that the peers offer");
        else
            buf_printf(out, "has everything in the signed list dated %s", date);
        buf_printf(out, ": %zu RFC%s", s->held, plural(s->held));
        append_skipped(out, s);
        return PHASE_COMPLETE;
    }
    return PHASE_LACKING;
}

static void tell(const struct mirror_report *r, const struct mirror_status *s, enum phase phase,
                 const char *sentence)
{
    struct buf line;

    (void)user_library_remember(r->where);
    if (!r->events->json) {
        events_say(r->events, "the mirror %s", sentence);
        return;
    }
    buf_init(&line, EVENTS_RESULT_MAX);
    event_json_begin(&line, "mirror", events_since_start_us(r->events));
    json_bool(&line, "has_all", phase == PHASE_COMPLETE);
    json_u64(&line, "held", s->held);
    json_u64(&line, "lacking", s->pending + s->lacking);
    json_text(&line, "what", sentence);
    event_json_end(&line);
    events_result(r->events, &line);
    buf_fini(&line);
}

/* Saves the sentence for `p2pdi status` if it differs from `noted`, the last one. Ignores a failure. */
static void note(const struct mirror_report *r, const char *sentence,
                 char noted[MIRROR_SENTENCE_SIZE])
{
    if (strcmp(sentence, noted) != 0)
        (void)!state_file_save(r->own->state.path, r->mirrors ? MIRROR_NOTE : QUEUE_NOTE, sentence);
    (void)snprintf(noted, MIRROR_SENTENCE_SIZE, "%s", sentence);
}

/* Sleeps for LOOK_US, and then until an event or until_us. Returns false if the thread must end. */
static bool rest(struct mirror_report *r, int64_t until_us)
{
    const int64_t soonest_us = clock_mono_us() + LOOK_US;

    lock_acquire(&r->lock);
    while (!r->stop && cond_wait_until(&r->wake, &r->lock, soonest_us))
        continue;
    while (!r->stop && !r->has_news && until_us == INT64_MAX)
        cond_wait(&r->wake, &r->lock);
    while (!r->stop && !r->has_news && cond_wait_until(&r->wake, &r->lock, until_us))
        continue;
    r->has_news = false;
    const bool goes_on = !r->stop;
    lock_release(&r->lock);
    return goes_on;
}

static void follow_queue(void *arg)
{
    struct mirror_report *r = arg;
    char noted[MIRROR_SENTENCE_SIZE] = "";
    struct peer_status s;

    while (rest(r, INT64_MAX)) {
        char sentence[MIRROR_SENTENCE_SIZE] = "";

        peer_status(r->own->peer, &s);
        if (s.is_library_away)
            (void)snprintf(sentence, sizeof(sentence),
                           "waiting for the library to become available");
        else if (s.pending > 0)
            (void)snprintf(sentence, sizeof(sentence), "%zu RFC%s left to download%s", s.pending,
                           plural(s.pending), s.load.paused != 0 ? "; downloads are paused" : "");
        note(r, sentence, noted);
    }
}

static void run(void *arg)
{
    struct mirror_report *r = arg;
    char seen[MIRROR_SENTENCE_SIZE] = "", told[MIRROR_SENTENCE_SIZE] = "",
         noted[MIRROR_SENTENCE_SIZE] = "";
    int64_t until_us = 0, progress_us = clock_mono_us() + PROGRESS_US;
    struct mirror_status s;
    struct buf text;

    buf_init(&text, MIRROR_SENTENCE_SIZE);
    while (rest(r, until_us)) {
        const int64_t now_us = clock_mono_us();
        peer_mirror_status(r->own->peer, &s);
        buf_clear(&text);
        const enum phase phase = describe(&s, options_flag(r->where->options, OPT_UNLISTED), &text);
        const struct slice sentence = buf_slice(&text);
        const bool is_steady = phase != PHASE_WORKING && slice_equal(sentence, slice_of(seen));
        const bool is_due = now_us >= progress_us;
        const bool is_worth_telling = is_steady || (phase == PHASE_WORKING && is_due);

        (void)text_clean(seen, sizeof(seen), sentence);
        if (is_steady || s.pending > 0 || is_due)
            note(r, seen, noted);
        if (buf_status(&text) == DI_OK && strcmp(seen, told) != 0 && is_worth_telling) {
            tell(r, &s, phase, seen);
            memcpy(told, seen, sizeof(told));
        }
        if (is_due || is_steady)
            progress_us = now_us + PROGRESS_US;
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
    *r = (struct mirror_report){.where = w, .events = e};
    lock_init(&r->lock);
    cond_init(&r->wake);
}

void mirror_report_start(struct mirror_report *r, const struct setup_peer *own, bool mirrors)
{
    r->mirrors = mirrors;
    r->own = own;
    if (thread_start(&r->thread, "report", mirrors ? run : follow_queue, r) != DI_OK)
        log_write(LOG_WARN, "cannot report progress: failed to start a thread");
}

void mirror_report_on_news(struct mirror_report *r)
{
    lock_acquire(&r->lock);
    if (!r->has_news)
        cond_signal(&r->wake);
    r->has_news = true;
    lock_release(&r->lock);
}

void mirror_report_stop(struct mirror_report *r)
{
    lock_acquire(&r->lock);
    r->stop = true;
    cond_signal(&r->wake);
    lock_release(&r->lock);
    thread_join(&r->thread);
    if (r->mirrors)
        (void)user_library_remember(r->where);
}

void mirror_report_fini(struct mirror_report *r)
{
    cond_fini(&r->wake);
    lock_fini(&r->lock);
}
