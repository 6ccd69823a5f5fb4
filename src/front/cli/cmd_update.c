/* `p2pdi update`: fills or refreshes a library, and says what is new. Main thread. */
#include "commands.h"
#include "p2pdi/front/setup/setup.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/progress.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/peer/update/update.h"

#include <stdio.h>

#define LISTED_MAX 50 /* new RFCs; if there are more, only -v lists them */
#define BAR_EVERY_US (100 * CLOCK_US_PER_MS)
#define LINE_EVERY_US (10 * CLOCK_US_PER_S) /* without a terminal */

struct telling {
    struct events *events;
    const char *library;
    bool has_bar;
    int64_t shown_us;
    size_t counts[UPDATE_CHANGE_KINDS];
    size_t new_count;            /* of RFCs */
    struct buf new_rfcs, others; /* lines for standard output */
};

static void on_progress(void *arg, size_t done, size_t total)
{
    struct telling *t = arg;
    char line[64];
    if (clock_mono_us() < t->shown_us + (t->has_bar ? BAR_EVERY_US : LINE_EVERY_US))
        return;
    t->shown_us = clock_mono_us();
    if (total >= done)
        (void)snprintf(line, sizeof line, "%zu of %zu files, %zu%%", done, total,
                       100 * done / total);
    else
        (void)snprintf(line, sizeof line, "%zu files", done);
    if (t->has_bar)
        events_bar(t->events, slice_of(line));
    else
        events_say(t->events, "%s", line);
}

static void format_json(struct telling *t, const struct update_change *c)
{
    static const char *const words[] = {
#define X(name, word) word,
        UPDATE_CHANGE_MAP(X)
#undef X
    };
    struct buf *out = &t->others;
    event_json_begin(out, "change", events_since_start_us(t->events));
    json_text(out, "change", words[c->kind]);
    json_text(out, "file", c->file);
    if (c->rfc != 0)
        json_u64(out, "rfc", c->rfc);
    if (c->title[0] != '\0')
        json_text(out, "title", c->title);
    if (c->kind != UPDATE_NEW)
        json_text(out, c->kind == UPDATE_REPLACED ? "kept" : "why",
                  c->kind == UPDATE_REPLACED ? c->kept : c->why);
    event_json_end(out);
}

static void on_changed(void *arg, const struct update_change *c)
{
    struct telling *t = arg;
    t->counts[c->kind]++;
    if (t->events->json) {
        format_json(t, c);
    } else if (c->kind == UPDATE_REFUSED) {
        log_write(LOG_WARN, "%s is not taken: %s", c->file, c->why);
    } else if (c->kind == UPDATE_REPLACED) {
        buf_printf(&t->others, "replaced: %s; the old one is ", c->file);
        event_append_clean(&t->others, slice_of(t->library));
        buf_printf(&t->others, "/%s\n", c->kept);
    } else if (c->rfc == 0) {
        buf_printf(&t->others, "new: %s\n", c->file);
    } else {
        t->new_count++;
        buf_printf(&t->new_rfcs, "new: RFC %u%s%s\n", c->rfc, c->title[0] != '\0' ? "  " : "",
                   c->title);
    }
}

static void tell_result(struct telling *t, size_t offered, bool is_whole)
{
    struct events *e = t->events;
    const size_t new = t->counts[UPDATE_NEW], replaced = t->counts[UPDATE_REPLACED];
    const size_t refused = t->counts[UPDATE_REFUSED];
    if (t->new_count > LISTED_MAX && e->level != EVENTS_VERBOSE) {
        buf_clear(&t->new_rfcs);
        buf_printf(&t->new_rfcs, "new: %zu RFCs\n", t->new_count);
    }
    if (e->json) {
        event_json_begin(&t->others, "updated", events_since_start_us(e));
        json_u64(&t->others, "files", offered);
        json_u64(&t->others, "new", new);
        json_u64(&t->others, "replaced", replaced);
        json_u64(&t->others, "refused", refused);
        event_json_end(&t->others);
    }
    events_result(e, &t->new_rfcs);
    events_result(e, &t->others);
    if (!e->json)
        events_say(e, "%zu new, %zu replaced, %zu not taken; %s", new, replaced, refused,
                   is_whole ? "the rest is up to date" : "the update is not complete");
}

static enum cli_exit tell_failure(const struct options *o, struct events *e, enum di_err err,
                                  const struct update_failure *f)
{
    struct problem p;
    problem_set(&p, "p2pdi update --from DIRECTORY, or --from rsync://HOST/MODULE", f->why, "%s",
                f->what);
    if (f->missing != NULL)
        problem_hint(&p, "sudo apt install %s, or p2pdi update --from DIRECTORY", f->missing);
    else if (err == DI_REMOTE && f->unread > 0)
        problem_hint(&p, "the same command, once what is named above can be read");
    else if (err != DI_REMOTE && err != DI_INVALID && err != DI_NOT_FOUND)
        setup_hint_directory(o, OPT_SHARE, err, options_text(o, OPT_SHARE), &p);
    if (err == DI_IN_USE)
        p.hint[0] = '\0';
    events_problem(e, &p);
    return err == DI_REMOTE    ? CLI_EXIT_INCOMPLETE
           : err == DI_INVALID ? CLI_EXIT_USAGE
                               : CLI_EXIT_OPEN;
}

enum cli_exit cmd_update(const struct options *o, struct events *e)
{
    const char *from = options_text(o, OPT_FROM);
    struct telling t = {.events = e,
                        .library = options_text(o, OPT_SHARE),
                        .has_bar = !e->json && e->level != EVENTS_QUIET && progress_is_wanted(),
                        .shown_us = clock_mono_us()};
    const struct update_source named = {.from = from};
    const struct update_config cfg = {
        .library = t.library,
        .source = from != NULL ? named : update_rfc_editor,
        .cancel_fd = signals_fd(),
        .progress = on_progress,
        .changed = on_changed,
        .arg = &t,
    };
    struct update_failure failure;
    size_t offered = 0;
    buf_init(&t.new_rfcs, EVENTS_RESULT_MAX);
    buf_init(&t.others, EVENTS_RESULT_MAX);
    if (from == NULL && !e->json)
        events_say(e, "updating from the RFC Editor, %s", cfg.source.from);
    const enum di_err err = update_run(&cfg, &offered, &failure);
    events_bar(e, SLICE(""));
    if (offered > 0)
        tell_result(&t, offered, err == DI_OK);
    buf_fini(&t.new_rfcs);
    buf_fini(&t.others);
    if (err == DI_OK || err == DI_CANCELLED)
        return signals_exit_or(CLI_EXIT_OK);
    return tell_failure(o, e, err, &failure);
}
