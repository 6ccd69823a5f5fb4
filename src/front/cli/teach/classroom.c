/* Interacts with the user who leads a multi-computer experiment. Main thread. */
#include "classroom.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json_write.h"
#include "p2pdi/front/console/event_format.h"

#include <string.h>

#define POLL_INTERVAL_US (100 * CLOCK_US_PER_MS)
#define PROMPT_TIMEOUT_S 120

struct guest_list {
    struct experiment_computer computers[EXPERIMENT_COMPUTERS_MAX];
    size_t count;
};

static size_t count_with_name(const struct experiment_computer *list, size_t count,
                              const char *name)
{
    size_t n = 0;

    for (size_t i = 0; i < count; i++)
        if (strcmp(list[i].name, name) == 0)
            n++;
    return n;
}

/* Is guest i of list `a` missing from list `b`? Several guests may have the same name. */
static bool is_guest_missing(const struct guest_list *a, size_t i, const struct guest_list *b)
{
    const char *name = a->computers[i].name;

    return count_with_name(a->computers, i + 1, name) >
           count_with_name(b->computers, b->count, name);
}

static void report_guest_changes(struct events *e, const struct guest_list *before,
                                 const struct guest_list *now, size_t machines)
{
    size_t present = 1 + before->count;

    for (size_t i = 0; i < before->count; i++) {
        if (is_guest_missing(before, i, now))
            events_info(e, "%s has left (%zu of %zu computers present)", before->computers[i].name,
                        --present, machines);
    }
    for (size_t i = 0; i < now->count; i++) {
        if (is_guest_missing(now, i, before))
            events_info(e, "%s has joined (%zu of %zu computers present)", now->computers[i].name,
                        ++present, machines);
    }
}

/* Updates the list of guest computers, and prints those that have joined or left. */
static void refresh_guests(struct experiment_runner *runner, size_t machines,
                           struct guest_list *guests, struct events *e)
{
    struct guest_list now;

    now.count = experiment_list_guests(runner, now.computers);
    report_guest_changes(e, guests, &now, machines);
    *guests = now;
}

/*
 * Prints the command that other computers run to join. The user needs it, so -q and --json do not
 * suppress it.
 */
static void print_invitation(struct experiment_runner *runner, size_t machines, struct events *e)
{
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    if (e->json) {
        event_json_begin(&out, "invitation", events_since_start_us(e));
        json_write_text(&out, "join", experiment_invitation(runner));
        event_json_end(&out);
    } else {
        buf_printf(&out,
                   "On each of the other computers, run:\n\n"
                   "    p2pdi experiment --join %s\n\n",
                   shell_word(experiment_invitation(runner), "INVITATION").text);
    }
    events_print_result(e, &out);
    buf_fini(&out);
    events_info(e, "Waiting for %zu computers, including this one. Press Enter to start early.",
                machines);
}

bool classroom_wait_for_guests(struct experiment_runner *runner, size_t machines, struct events *e,
                               struct input *in)
{
    struct guest_list guests = {0};
    enum input_event ev = INPUT_TIMEOUT;
    struct slice line;

    print_invitation(runner, machines, e);
    for (;;) {
        refresh_guests(runner, machines, &guests, e);
        if (ev == INPUT_LINE || ev == INPUT_NOT_UTF8 || ev == INPUT_SIGNAL ||
            1 + guests.count == machines)
            return ev != INPUT_SIGNAL;
        if (ev == INPUT_END || ev == INPUT_TOO_LONG)
            ev = input_sleep(POLL_INTERVAL_US);
        else
            ev = input_line_timeout(in, POLL_INTERVAL_US, &line);
    }
}

void classroom_report_tunnelled(const struct experiment_progress *p, struct events *e)
{
    for (size_t i = 0; i < p->peer_count; i++) {
        bool is_new = p->peer[i].is_relayed;

        for (size_t k = 0; k < i; k++)
            if (p->peer[k].is_relayed && p->peer[k].computer == p->peer[i].computer)
                is_new = false;
        if (is_new)
            events_info(e, "%s cannot be reached directly, so the leader will relay its documents",
                        p->peer[i].computer);
    }
}

void classroom_format_fair_command(const struct options *o, struct experiment *x)
{
    static const enum option_id copied_options[] = {OPT_MACHINES, OPT_LISTEN, OPT_PEERS, OPT_FILES,
                                                    OPT_TASK,     OPT_REPEAT, OPT_SEED};
    const uintmax_t up_kb = experiment_fair_up_bps(x) / 1000;
    struct buf line;

    if (x->fair_repeat.size_bytes == 0)
        return;
    buf_init(&line, sizeof(x->fair_repeat.command));
    buf_append_str(&line, "p2pdi experiment");
    for (size_t i = 0; i < ARRAY_COUNT(copied_options); i++) {
        const struct setting *s = &o->settings[copied_options[i]];

        if (s->source == SOURCE_COMMAND_LINE)
            buf_printf(&line, " --%s %s", option_info(copied_options[i])->name,
                       shell_word(s->value, "VALUE").text);
    }
    buf_printf(&line, " --up %juk --size %juk --out up-%juk", up_kb,
               (uintmax_t)x->fair_repeat.size_bytes / 1000, up_kb);
    if (buf_status(&line) == DI_OK)
        text_sanitise(x->fair_repeat.command, sizeof(x->fair_repeat.command), buf_slice(&line));
    buf_fini(&line);
}

static void print_repeat_prompt(const struct experiment *x, struct events *e)
{
    const int64_t least_us =
        x->lost_computer != 0 ? x->min_us_without_lost_computer : x->fair_repeat.min_duration_us;
    const uintmax_t up_kb = experiment_fair_up_bps(x) / 1000;
    char time[EXPERIMENT_TIME_SIZE];

    if (least_us > 0)
        events_info(e, "Repeating the experiment will take at least %s.",
                    experiment_format_duration(least_us, time));
    if (x->lost_computer != 0)
        events_info(e, "Repeat the experiment without %s? [Y/n]",
                    x->computer[x->lost_computer].name);
    else if (x->fair_repeat.size_bytes != 0)
        events_info(e, "Repeat the experiment with --up %juk --size %juk? [Y/n]", up_kb,
                    (uintmax_t)x->fair_repeat.size_bytes / 1000);
    else
        events_info(e, "Repeat the experiment with --up %juk? [Y/n]", up_kb);
}

bool classroom_ask_to_repeat(struct experiment_runner *runner, size_t machines,
                             const struct experiment *x, struct events *e, struct input *in)
{
    const int64_t until_us = clock_mono_us() + PROMPT_TIMEOUT_S * CLOCK_US_PER_S;
    enum input_event ev = INPUT_TIMEOUT;
    struct guest_list guests = {0};
    struct slice line = {0};
    bool yes = true;

    if (e->level == EVENTS_QUIET)
        return false;
    for (size_t c = 1; c < x->computer_count; c++) {
        if (c != x->lost_computer)
            guests.computers[guests.count++] = x->computer[c];
    }
    refresh_guests(runner, machines, &guests, e);
    print_repeat_prompt(x, e);
    while (ev == INPUT_TIMEOUT && clock_mono_us() < until_us) {
        ev = input_line_timeout(in, POLL_INTERVAL_US, &line);
        refresh_guests(runner, machines, &guests, e);
    }
    if (ev != INPUT_LINE)
        return false;
    line = slice_trim(line);
    return line.n == 0 || (options_parse_typed_flag(line, &yes) && yes);
}
