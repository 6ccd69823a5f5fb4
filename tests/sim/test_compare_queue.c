/*
 * Random sequences of `get`, `cancel`, `pause`, `resume` and `limit` at a dashboard agree with a plain
 * model of the queue, and of the holders that may send. Seeded, in virtual time (scene.h).
 */
/* ld: @tests/sim/flat_library.ld -Wl,--wrap=library_part_append */
#include "compare.h"
#include "shelves.h"

#include "p2pdi/front/batch/script.h"
#include "p2pdi/library/store/library.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define STEPS 25
#define RFCS 40
#define HOLDER_RATE 3000  /* bytes/s, at which an RFC outlasts several steps */
#define AMPLE_RATE 100000 /* a limit that leaves room for all holders */
#define SETTLE_US (3 * SECOND)
#define WATCH_US (3 * SECOND)
#define EACH_RFC(rfc) for (int rfc = 1; (rfc) <= RFCS; (rfc)++)

static struct peer *peer;
static struct {
    bool is_wanted[RFCS + 1], is_here[RFCS + 1];
    bool is_paused;
    int down_rate, up_rate; /* 0: no limit */
} model;

static int64_t stored_bytes;

typeof(library_part_append) real_append __asm__("__real_library_part_append");
typeof(library_part_append) count_bytes __asm__("__wrap_library_part_append");

enum di_err count_bytes(struct library_part *part, const void *bytes, size_t len)
{
    stored_bytes += (int64_t)len;
    return real_append(part, bytes, len);
}

static int count_holders(int rfc)
{
    int count = 0;

    for (int host = HOLDER; host <= LAST_HOLDER; host++)
        if (shelves[host][rfc] != 0)
            count++;
    return count;
}

static void on_event(void *arg, const struct peer_event *ev)
{
    (void)arg;
    if (ev->kind != PEER_EV_DONE)
        return;
    EXPECT(seeded_same_number("the RFC that has arrived", ev->rfc,
                              model.is_wanted[ev->rfc] ? ev->rfc : 0));
    model.is_wanted[ev->rfc] = false;
    model.is_here[ev->rfc] = true;
}

static void ignore_line(void *arg, enum log_level level, struct slice line)
{
    (void)arg, (void)level, (void)line;
}

static void run_typed(void *text)
{
    static struct events events = {.on_line = ignore_line};
    struct batch_session s = {.peer = peer, .events = &events, .at_prompt = true};

    (void)script_run_text(&s, SCRIPT_OPTION, 1, slice_of(text));
}

static void type(const char *command)
{
    seeded_step("%s", command);
    task_detach(task_start(task_proc(), "typed", run_typed, must(strdup(command))));
    scene_sleep(SETTLE_US);
}

/* Draws an RFC, and prefers a wanted one. */
static int draw_wanted(void)
{
    int rfc = seeded_between(1, RFCS);

    for (int tries = 0; tries < RFCS && !model.is_wanted[rfc]; tries++)
        rfc = seeded_between(1, RFCS);
    return rfc;
}

static void type_get_or_cancel(bool is_get)
{
    const bool is_all = seeded_chance(10);
    const int end = is_get ? shelves_draw_rfc(RFCS) : draw_wanted();
    const int length = seeded_chance(30) ? 0 : seeded_between(1, 12);
    int first = end, last = end + length;
    const char *verb = is_get ? "get" : "cancel";
    char command[32];

    if (is_all) {
        first = 1;
        last = RFCS;
    } else if (end > length && seeded_chance(60)) {
        first = end - length;
        last = end;
    }
    if (is_all)
        (void)snprintf(command, sizeof(command), "%s all", verb);
    else if (first == last)
        (void)snprintf(command, sizeof(command), "%s %d", verb, first);
    else
        (void)snprintf(command, sizeof(command), "%s %d-%d", verb, first, last);
    for (int rfc = first; is_get && rfc <= last && rfc <= RFCS; rfc++)
        model.is_wanted[rfc] = !model.is_here[rfc] && count_holders(rfc) > 0;
    type(command);
    /* Until here a cancelled RFC may still arrive, since it may have been complete. */
    for (int rfc = first; !is_get && rfc <= last && rfc <= RFCS; rfc++)
        model.is_wanted[rfc] = false;
}

static void type_limit(bool is_up, int rate)
{
    char command[32];

    if (rate == 0)
        (void)snprintf(command, sizeof(command), "limit %s off", is_up ? "up" : "down");
    else
        (void)snprintf(command, sizeof(command), "limit %s %d", is_up ? "up" : "down", rate);
    *(is_up ? &model.up_rate : &model.down_rate) = rate;
    type(command);
}

static void type_pause(bool on)
{
    model.is_paused = on;
    type(on ? "pause" : "resume");
}

static void type_something(void)
{
    const int kind = seeded_between(1, 10);
    const int rates[] = {0, 0, AMPLE_RATE, seeded_between(2000, 6000), seeded_between(2000, 15000)};

    if (kind <= 5)
        type_get_or_cancel(kind <= 3);
    else if (kind <= 8)
        type_limit(seeded_chance(15), rates[seeded_between(0, 4)]);
    else
        type_pause(seeded_chance(model.is_paused ? 20 : 60));
}

/* Lists the queue at a moment when no RFC is between the queue and the library. */
static struct rfc_numbers list_queue(struct peer_status *status)
{
    for (const int64_t until_us = w.now_us + SETTLE_US;; scene_sleep(10 * MS)) {
        struct rfc_numbers queue = {0};

        downloads_list_wanted(peer_modules(peer).downloads, 1, UINT32_MAX, &queue);
        peer_status(peer, status);
        if (status->pending_count == queue.count || w.now_us >= until_us)
            return queue;
        numbers_fini(&queue);
    }
}

static void compare_queue(void)
{
    struct buf real, plain;
    struct peer_status status;
    const struct rfc_numbers queue = list_queue(&status);
    char path[32];

    buf_init(&real, SIZE_MAX);
    buf_init(&plain, SIZE_MAX);
    /* A number that nobody offers stays during a pause, and until all peers have answered. */
    for (size_t i = 0; i < queue.count; i++)
        if (queue.items[i] > RFCS || count_holders((int)queue.items[i]) > 0)
            buf_printf(&real, "RFC %02u is queued\n", queue.items[i]);
    EACH_RFC(rfc)
    {
        (void)snprintf(path, sizeof(path), "/lib/rfc%d.txt", rfc);
        if (file_open(path, O_RDONLY, 0) != NULL)
            buf_printf(&real, "RFC %02d is here\n", rfc);
        if (model.is_wanted[rfc] || model.is_here[rfc])
            buf_printf(&plain, "RFC %02d is %s\n", rfc, model.is_here[rfc] ? "here" : "queued");
    }
    seeded_sort_lines(&real);
    EXPECT(seeded_same_lines("the queue and the library", &real, &plain));
    EXPECT(seeded_same_number("pending", (int64_t)status.pending_count, (int64_t)queue.count));
    EXPECT(seeded_same_number("paused", status.load.paused != 0, model.is_paused));
    EXPECT(seeded_same_number("down_limit", (int64_t)status.load.down_limit_bps, model.down_rate));
    EXPECT(seeded_same_number("up_limit", (int64_t)status.load.up_limit_bps, model.up_rate));
}

/* Does that host have a wanted RFC, which at most so many hosts have? */
static bool has_wanted(int host, int most_holders)
{
    EACH_RFC(rfc)
    if (model.is_wanted[rfc] && shelves[host][rfc] != 0 && count_holders(rfc) <= most_holders)
        return true;
    return false;
}

/* Watches the traffic. Under a tight limit any holder may send, and otherwise each needed one must. */
static void compare_senders(void)
{
    const bool is_tight = model.down_rate > 0 && model.down_rate < AMPLE_RATE;
    bool may_send[WEEK_HOSTS] = {false}, is_due = false;
    char what[40];

    for (int host = HOLDER; host <= LAST_HOLDER; host++)
        may_send[host] = !model.is_paused && has_wanted(host, WEEK_HOSTS);
    scene_sleep(SECOND); /* a holder notices a closed connection only when it sends again */
    const int64_t start_us = w.now_us, before = stored_bytes;

    scene_sleep(WATCH_US);
    for (int host = HOLDER; host <= LAST_HOLDER; host++) {
        const bool sends = scene_last(host, PEER, "some text") >= start_us;
        const bool is_needed = may_send[host] && has_wanted(host, 1);

        (void)snprintf(what, sizeof(what), "\"host %d sends\"", host);
        if (!may_send[host] || (is_needed && !is_tight))
            EXPECT(seeded_same_number(what, sends, is_needed));
        is_due = is_due || is_needed;
    }
    const int64_t bytes = stored_bytes - before;
    const int64_t most = model.down_rate * (WATCH_US / SECOND + 1);

    if (is_due)
        EXPECT(seeded_same_number("\"texts arrive\"", bytes > 0, true));
    if (is_tight && bytes > most)
        EXPECT(seeded_same_number("the number of received bytes", bytes, most));
}

static void scene(void)
{
    struct peer_status status;

    shelf_bytes = 15000;
    EACH_RFC(rfc) /* most have one holder, and some have two or none */
    for (int n = seeded_chance(30) ? seeded_between(0, 2) : 1; n > 0; n--)
        shelf_put(seeded_between(HOLDER, LAST_HOLDER), rfc, 1);
    scene_start_server();
    for (int host = HOLDER; host <= LAST_HOLDER; host++)
        (void)scene_join(
            host, (struct peer_config){.up_rate = HOLDER_RATE, .compress = PEER_COMPRESS_NEVER});
    peer = scene_join(PEER, (struct peer_config){.download_threads = 16, .on_event = on_event});
    for (int step = 0; step < STEPS; step++) {
        type_something();
        compare_queue();
        compare_senders();
    }
    type_limit(false, 0);
    type_pause(false);
    scene_sleep(5 * MINUTE);
    compare_queue();
    peer_status(peer, &status);
    EXPECT(
        seeded_same_number("the length of the queue at the end", (int64_t)status.pending_count, 0));
}

COMPARISON(the_downloads_follow_the_commands, 20, scene)
