/* Talks with the user who leads an experiment on several computers. Main thread. */
#include "classroom.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/front/console/event_format.h"

#include <string.h>

#define LOOK_US (100 * CLOCK_US_PER_MS)
#define ANSWER_S 120

struct roll {
    struct experiment_computer guest[EXPERIMENT_COMPUTERS_MAX];
    size_t count;
};

static size_t count_named(const struct experiment_computer *list, size_t count, const char *name)
{
    size_t n = 0;

    for (size_t i = 0; i < count; i++)
        if (strcmp(list[i].name, name) == 0)
            n++;
    return n;
}

/* Is guest i of list `a` missing from list `b`? Several guests may have the same name. */
static bool is_missing(const struct roll *a, size_t i, const struct roll *b)
{
    const char *name = a->guest[i].name;

    return count_named(a->guest, i + 1, name) > count_named(b->guest, b->count, name);
}

static void tell_changes(struct events *e, const struct roll *before, const struct roll *now,
                         size_t machines)
{
    size_t here = 1 + before->count;

    for (size_t i = 0; i < before->count; i++) {
        if (is_missing(before, i, now))
            events_say(e, "%s has left (%zu of %zu computers present)", before->guest[i].name,
                       --here, machines);
    }
    for (size_t i = 0; i < now->count; i++) {
        if (is_missing(now, i, before))
            events_say(e, "%s has joined (%zu of %zu computers present)", now->guest[i].name,
                       ++here, machines);
    }
}

/* Updates the list of guest computers, and prints those that have joined or left. */
static void call_roll(struct experiment_runner *lab, size_t machines, struct roll *roll,
                      struct events *e)
{
    struct roll now;

    now.count = experiment_guests(lab, now.guest);
    tell_changes(e, roll, &now, machines);
    *roll = now;
}

/*
 * Prints the command by which other computers join. It is essential, so -q and --json do not hide
 * it.
 */
static void invite(struct experiment_runner *lab, size_t machines, struct events *e)
{
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    if (e->json) {
        event_json_begin(&out, "invitation", events_since_start_us(e));
        json_text(&out, "join", experiment_invitation(lab));
        event_json_end(&out);
    } else {
        buf_printf(&out,
                   "On each of the other computers, run:\n\n"
                   "    p2pdi experiment --join %s\n\n",
                   shell_word(experiment_invitation(lab), "INVITATION").text);
    }
    events_result(e, &out);
    buf_fini(&out);
    events_say(e, "Waiting for %zu computers, including this one. Press Enter to start early.",
               machines);
}

bool classroom_wait(struct experiment_runner *lab, size_t machines, struct events *e,
                    struct input *in)
{
    struct roll roll = {0};
    enum input_event ev = INPUT_TIMEOUT;
    struct slice line;

    invite(lab, machines, e);
    for (;;) {
        call_roll(lab, machines, &roll, e);
        if (ev == INPUT_LINE || ev == INPUT_SIGNAL || 1 + roll.count == machines)
            return ev != INPUT_SIGNAL;
        if (ev == INPUT_END || ev == INPUT_TOO_LONG)
            ev = input_sleep(LOOK_US);
        else
            ev = input_line_within(in, LOOK_US, &line);
    }
}

void classroom_tell_carried(const struct experiment_progress *p, struct events *e)
{
    for (size_t i = 0; i < p->peers; i++) {
        bool is_new = p->peer[i].is_relayed;

        for (size_t k = 0; k < i; k++)
            if (p->peer[k].is_relayed && p->peer[k].computer == p->peer[i].computer)
                is_new = false;
        if (is_new)
            events_say(e, "%s cannot be reached directly, so the leader will relay its documents",
                       p->peer[i].computer);
    }
}

void classroom_word_command(const struct options *o, struct experiment *x)
{
    static const enum option_id kept[] = {OPT_MACHINES, OPT_LISTEN, OPT_PEERS, OPT_FILES,
                                          OPT_TASK,     OPT_REPEAT, OPT_SEED};
    const uintmax_t up_kb = experiment_fair_up_bps(x) / 1000;
    struct buf line;

    if (x->fair_repeat.size_bytes == 0)
        return;
    buf_init(&line, sizeof(x->fair_repeat.command));
    buf_append_str(&line, "p2pdi experiment");
    for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++) {
        const struct setting *s = &o->set[kept[i]];

        if (s->source == SOURCE_LINE)
            buf_printf(&line, " --%s %s", option_info(kept[i])->name,
                       shell_word(s->value, "VALUE").text);
    }
    buf_printf(&line, " --up %juk --size %juk --out up-%juk", up_kb,
               (uintmax_t)x->fair_repeat.size_bytes / 1000, up_kb);
    if (buf_status(&line) == DI_OK)
        text_clean(x->fair_repeat.command, sizeof(x->fair_repeat.command), buf_slice(&line));
    buf_fini(&line);
}

static void offer_repeat(const struct experiment *x, struct events *e)
{
    const int64_t least_us =
        x->lost_computer != 0 ? x->without_lost_us : x->fair_repeat.min_duration_us;
    const uintmax_t up_kb = experiment_fair_up_bps(x) / 1000;
    char time[EXPERIMENT_TIME_SIZE];

    if (least_us > 0)
        events_say(e, "Repeating the experiment will take at least %s.",
                   experiment_time_text(least_us, time));
    if (x->lost_computer != 0)
        events_say(e, "Repeat the experiment without %s? [Y/n]",
                   x->computer[x->lost_computer].name);
    else if (x->fair_repeat.size_bytes != 0)
        events_say(e, "Repeat the experiment with --up %juk --size %juk? [Y/n]", up_kb,
                   (uintmax_t)x->fair_repeat.size_bytes / 1000);
    else
        events_say(e, "Repeat the experiment with --up %juk? [Y/n]", up_kb);
}

bool classroom_ask_to_repeat(struct experiment_runner *lab, size_t machines,
                             const struct experiment *x, struct events *e, struct input *in)
{
    const int64_t until_us = clock_mono_us() + ANSWER_S * CLOCK_US_PER_S;
    enum input_event ev = INPUT_TIMEOUT;
    struct roll roll = {0};
    struct slice line = {0};
    bool yes = true;

    if (e->level == EVENTS_QUIET)
        return false;
    for (size_t c = 1; c < x->computers; c++) {
        if (c != x->lost_computer)
            roll.guest[roll.count++] = x->computer[c];
    }
    call_roll(lab, machines, &roll, e);
    offer_repeat(x, e);
    while (ev == INPUT_TIMEOUT && clock_mono_us() < until_us) {
        ev = input_line_within(in, LOOK_US, &line);
        call_roll(lab, machines, &roll, e);
    }
    if (ev != INPUT_LINE)
        return false;
    line = slice_trim(line);
    return line.n == 0 || (options_parse_typed_flag(line, &yes) && yes);
}
