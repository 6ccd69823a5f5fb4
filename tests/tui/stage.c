/* Starts dashboards on a stopped clock, and compares their rows with patterns. One thread. */
#include "../support/test.h"

#include "stage.h"

#include "../unit/peer_world.h"
#include "p2pdi/common/base/clock.h"

#include <ctype.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ROWS 48
#define COLS 150
#define START_S 100000
#define DAY_S 86400

static const char *const names[STEERED_SCREENS] = {"RS", "holder", "taker", "other"};
static struct {
    struct vt vt;
    bool is_frozen;
    unsigned looks_due;
} actors[STEERED_SCREENS];

/* ---- patterns -------------------------------------------------------------------------------- */

static bool is_digit(char c)
{
    return isdigit((unsigned char)c) != 0;
}

/* Does the text begin with the pattern? */
static bool begins_with(const char *text, const char *pattern) /* NOLINT(misc-no-recursion) */
{
    for (; *pattern != '\0' && *pattern != '|'; pattern++) {
        if (*pattern == '*') {
            for (size_t i = 0; i <= strcspn(text, "\n"); i++)
                if (begins_with(text + i, pattern + 1))
                    return true;
            return false;
        }
        if (*pattern == '{') {
            char *end, *after;
            const double low = strtod(pattern + 1, &end), high = strtod(end + 1, &end);
            const double value = strtod(text, &after);

            if (!is_digit(*text) || value < low || value > high)
                return false;
            pattern = end;
            text = after;
        } else if (*text++ != *pattern) {
            return false;
        } else if (*pattern == ' ' && pattern[1] != '*') {
            text += strspn(text, " ");
        }
    }
    return !is_digit(pattern[-1]) || !is_digit(*text);
}

static bool contains_first(const char *text, const char *pattern)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (begins_with(at, pattern))
            return true;
        if (is_digit(*at))
            at += strspn(at + 1, "0123456789.");
    }
    return false;
}

static bool contains(const char *text, const char *pattern)
{
    while (!contains_first(text, pattern)) {
        pattern = strchr(pattern, '|');
        if (pattern++ == NULL)
            return false;
    }
    return true;
}

/* ---- steps ----------------------------------------------------------------------------------- */

static bool is_running(size_t actor)
{
    return actors[actor].vt.screen != NULL;
}

/* A dashboard stands still if nobody reads its terminal. */
static void read_all(void)
{
    for (size_t i = 0; i < STEERED_SCREENS; i++)
        while (is_running(i) && vt_read(&actors[i].vt, 0))
            continue;
}

struct vt *stage_screen(enum actor actor)
{
    return is_running(actor) ? &actors[actor].vt : NULL;
}

bool stage_shows(enum actor actor, const char *pattern)
{
    static char screen[ROWS * VT_LINE + 1];
    struct vt *v = &actors[actor].vt;
    char *end = screen;

    read_all();
    for (int y = 0; y < v->rows; y++) {
        vt_row(v, y, end);
        end = stpcpy(strchr(end, '\0'), "\n");
    }
    return contains(screen, pattern);
}

static bool is_as_expected(struct vt *v, void *arg)
{
    const struct stage_step *s = arg;

    (void)v;
    if (stage_shows(s->actor, s->text))
        return s->verb != MISS;
    if (s->verb == SOON)
        steering->now_us += CLOCK_US_PER_MS;
    if (s->verb == HURRY) /* the screen's thread may itself be waiting for a slow link */
        steering->now_us += 10 * CLOCK_US_PER_MS;
    if (s->verb == HURRY && steering->looks[s->actor] >= actors[s->actor].looks_due) {
        steering->now_us += CLOCK_US_PER_S / 4;
        actors[s->actor].looks_due = steering->looks[s->actor] + 2;
    }
    return s->verb == MISS;
}

/* Does row y have the cells of a CELLS step? */
static bool row_has_cells(struct vt *v, int y, const char *cells)
{
    for (struct slice rest = slice_of(cells); rest.p != NULL;) {
        struct slice value;
        const struct slice name = slice_split(slice_split(rest, ';', &rest), '=', &value);
        char heading[VT_LINE], pattern[VT_LINE], cell[VT_LINE], text[VT_LINE + 1];

        snprintf(heading, sizeof(heading), "%.*s", (int)name.n, name.p);
        if (!vt_table_cell(v, y, heading, cell))
            return false;
        /* The newlines make the pattern match the whole cell. */
        snprintf(pattern, sizeof(pattern), "%.*s\n", (int)value.n, value.p);
        snprintf(text, sizeof(text), "%s\n", cell);
        if (!begins_with(text, pattern))
            return false;
    }
    return true;
}

static bool has_cells(struct vt *v, void *arg)
{
    const struct stage_step *s = arg;

    read_all();
    for (int y = 0; y < v->rows; y++)
        if (row_has_cells(v, y, s->text))
            return true;
    return false;
}

static bool have_all_looked(struct vt *v, void *arg)
{
    (void)v, (void)arg;
    for (size_t i = 0; i < STEERED_SCREENS; i++)
        if (is_running(i) && !actors[i].is_frozen && steering->looks[i] < actors[i].looks_due) {
            read_all();
            return false;
        }
    return true;
}

static int64_t parse_time_us(const char *seconds)
{
    return (int64_t)((START_S + strtod(seconds, NULL)) * 1e6 + 0.25);
}

static void set_clock(int64_t at_us)
{
    if (at_us > steering->now_us)
        steering->now_us = at_us;
    for (size_t i = 0; i < STEERED_SCREENS; i++)
        actors[i].looks_due = steering->looks[i] + 2; /* the first is drawn before the second */
    vt_wait_for(&actors[is_running(SERVER) ? SERVER : TAKER].vt, "a look of each screen",
                have_all_looked, NULL);
}

void stage_pass_second(void)
{
    set_clock(steering->now_us + CLOCK_US_PER_S);
}

static void start(enum actor actor, const char *options)
{
    struct vt *v = &actors[actor].vt;
    char text[VT_LINE];

    setenv("STEERED_SCREEN", (char[]){(char)('0' + actor), '\0'}, 1);
    if (actor == SERVER) {
        snprintf(text, sizeof(text), RS_COMMAND LOCAL "%s", options);
        program_run(v, ROWS, COLS, text);
    } else {
        snprintf(text, sizeof(text), "--search=no %s", options);
        program_peer(v, ROWS, COLS, names[actor], text);
    }
    vt_wait(v, "q quit");
    vt_row(v, 0, text);
    const char *port = strstr(text, "port ");
    port = port != NULL ? port + strlen("port ") : text + strcspn(text, ":") + 1;
    v->port = (uint16_t)strtoul(port, NULL, 10);
    if (actor == SERVER)
        program_address(v, "RS");
}

/* An orderly end would need a clock that runs. */
static void end(size_t actor)
{
    kill(actors[actor].vt.child, SIGKILL);
    vt_stop(&actors[actor].vt);
    actors[actor].vt.screen = NULL;
}

struct addr stage_address(enum actor actor)
{
    return addr_ipv4(127, 0, 0, 1, actors[actor].vt.port);
}

static char *ask(enum actor actor, const char *request)
{
    const struct addr to = stage_address(actor);
    size_t len = 0;

    return raw_exchange(&to, request, &len);
}

static void check_metrics(const struct stage_step *s)
{
    char *page = ask(s->actor, "GET /metrics HTTP/1.0\r\n\r\n");

    if (!contains(page, s->text)) {
        fputs(page, stderr);
        fail_msg("/metrics of %s lacks %s", names[s->actor], s->text);
    }
    free(page);
}

/* Plays a SOON step. Its limit is on the steered clock, which creeps more slowly on a busy machine. */
static void creep_until_expected(struct vt *v, struct stage_step *s)
{
    const int64_t until_us = steering->now_us + 2 * CLOCK_US_PER_S;

    v->has_stopped_clock = false;
    while (!vt_comes(v, is_as_expected, s)) {
        if (steering->now_us < until_us)
            continue;
        vt_print(v);
        fail_msg("waited in vain: %s", s->text);
    }
}

static void take_step(struct stage_step s)
{
    struct vt *v = &actors[s.actor].vt;

    switch (s.verb) {
    case START:
        start(s.actor, s.text);
        break;
    case PRESS:
        vt_send(v, s.text);
        break;
    case SOON:
        creep_until_expected(v, &s);
        break;
    case SEE:
    case MISS:
    case HURRY:
        v->has_stopped_clock = s.verb != HURRY;
        vt_wait_for(v, s.text, is_as_expected, &s);
        break;
    case CELLS:
        v->has_stopped_clock = true;
        vt_wait_for(v, s.text, has_cells, &s);
        break;
    case METRIC:
        check_metrics(&s);
        break;
    case ASK:
        free(ask(s.actor, s.text));
        break;
    case FREEZE:
        vt_freeze(v);
        actors[s.actor].is_frozen = true;
        break;
    case KILL:
        end(s.actor);
        break;
    case FULL_DISK:
        steering->is_disk_full = true;
        break;
    case WALL:
        steering->closed_port = actors[s.actor].vt.port;
        break;
    case SHELL:
        assert_int_equal(system(s.text), 0); /* NOLINT(cert-env33-c) */
        break;
    case DISK:
        steering->disk_busy_us = parse_time_us(s.text);
        break;
    case CLOCK_AT:
        set_clock(parse_time_us(s.text));
        break;
    }
}

void stage_play(const struct stage_step *steps)
{
    for (; steps->text != NULL; steps++)
        take_step(*steps);
}

/* ---- before and after ------------------------------------------------------------------------ */

void stage_document(enum actor actor, int rfc, int size_bytes)
{
    char path[PATH_MAX];

    program_document(names[actor], rfc, "Sample", "", size_bytes / 20);
    snprintf(path, sizeof(path), "%s/%s/rfc%d.txt", getenv("DIR"), names[actor], rfc);
    assert_int_equal(truncate(path, size_bytes), 0);
}

int stage_setup(void **state)
{
    memset(actors, 0, sizeof(actors));
    steering->now_us = START_S * CLOCK_US_PER_S;
    /* Tomorrow no file is so new that a peer waits for the rest of it. */
    steering->wall_ahead_s = (clock_wall_s() / DAY_S + 1) * DAY_S + DAY_S / 2 - START_S;
    steering->closed_port = 0;
    steering->disk_busy_us = 0;
    steering->is_disk_full = false;
    setenv("P2PDI_TIMEOUT_FACTOR", "20", 1); /* a request in flight outlasts a jump of the clock */
    return programs_prepare(state);
}

int stage_teardown(void **state)
{
    (void)state;
    for (size_t i = 0; i < STEERED_SCREENS; i++)
        if (is_running(i))
            end(i);
    return 0;
}
