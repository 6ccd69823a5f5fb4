/* The leader's dialogue with its user. Main thread. */
#include "classroom.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/options/options.h"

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
        n += strcmp(list[i].name, name) == 0;
    return n;
}

/* Is that guest of a missing in b? Several may have one name. */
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
            events_say(e, "%s has left: %zu of %zu", before->guest[i].name, --here, machines);
    }
    for (size_t i = 0; i < now->count; i++) {
        if (is_missing(now, i, before))
            events_say(e, "%s has joined: %zu of %zu", now->guest[i].name, ++here, machines);
    }
}

/* Nobody can join without this, so it is a result: -q and --json do not hide it. */
static void invite(struct lab *lab, size_t machines, struct events *e)
{
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    if (e->json) {
        event_json_begin(&out, "invitation", events_since_start_us(e));
        json_text(&out, "join", lab_invitation(lab));
        event_json_end(&out);
    } else {
        /* A shell would take the brackets of an IPv6 address for a pattern. */
        const char *quote = lab_invitation(lab)[0] == '[' ? "'" : "";

        buf_printf(&out,
                   "On each of the other computers, type:\n\n"
                   "    p2pdi experiment --join %s%s%s\n\n",
                   quote, lab_invitation(lab), quote);
    }
    events_result(e, &out);
    buf_fini(&out);
    events_say(e, "Waiting until %zu computers are there, this one included. Enter starts earlier.",
               machines);
}

bool classroom_wait(struct lab *lab, size_t machines, struct events *e, struct input *in)
{
    struct roll before = {0}, now;
    enum input_event ev = INPUT_TIMEOUT;
    struct slice line;

    invite(lab, machines, e);
    for (;;) {
        now.count = lab_guests(lab, now.guest);
        tell_changes(e, &before, &now, machines);
        before = now;
        if (ev == INPUT_LINE || ev == INPUT_SIGNAL || 1 + now.count == machines)
            return ev != INPUT_SIGNAL;
        ev = ev == INPUT_END || ev == INPUT_TOO_LONG ? input_sleep(LOOK_US)
                                                     : input_line_within(in, LOOK_US, &line);
    }
}

void classroom_tell_carried(const struct experiment_progress *p, struct events *e)
{
    for (size_t i = 0; i < p->peers; i++) {
        bool is_new = p->peer[i].is_carried;

        for (size_t k = 0; k < i; k++)
            is_new =
                is_new && !(p->peer[k].is_carried && p->peer[k].computer == p->peer[i].computer);
        if (is_new)
            events_say(e, "%s is reached through the leader, which carries its documents",
                       p->peer[i].computer);
    }
}

bool classroom_ask_to_repeat(const char *how, const char *what, struct events *e, struct input *in)
{
    struct slice line;
    bool yes = true;

    if (e->level == EVENTS_QUIET)
        return false;
    events_say(e, "Repeat the experiment %s %s? [Y/n]", how, what);
    if (input_line_within(in, ANSWER_S * CLOCK_US_PER_S, &line) != INPUT_LINE)
        return false;
    line = slice_trim(line);
    return line.n == 0 || (options_parse_typed_flag(line, &yes) && yes);
}
