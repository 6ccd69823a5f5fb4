/*
 * The batch tables `peers`, `index` and `transfers` say what the JSON events of the same run say,
 * before, during and after downloads. Seeded, in virtual time (scene.h).
 */
/* ld: @tests/sim/flat_library.ld -Wl,--wrap=output_columns,--wrap=output_truncate */
#include "compare.h"
#include "shelves.h"

#include "p2pdi/front/batch/script.h"
#include "p2pdi/front/console/output.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define STEPS 8
#define RFCS 24

static struct peer *peer;
static struct buf peer_events; /* as JSON */
static bool is_narrow;         /* the output is a terminal of 80 columns, or else a pipe */

typeof(output_columns) count_columns __asm__("__wrap_output_columns");
typeof(output_truncate) append_whole __asm__("__wrap_output_truncate");

size_t count_columns(void)
{
    return is_narrow ? 80 : 0;
}

void append_whole(struct buf *out, size_t used, struct slice text)
{
    (void)used;
    buf_append(out, text.p, text.n);
}

static void add_line(void *out, enum log_level level, struct slice line)
{
    (void)level;
    buf_printf(out, "%.*s\n", (int)line.n, line.p);
}

static struct buf run(const char *command, bool json)
{
    struct buf out;
    struct events events = {.json = json, .on_line = add_line, .line_arg = &out};
    struct batch_session s = {.peer = peer, .events = &events};

    buf_init(&out, SIZE_MAX);
    EXPECT(script_run_text(&s, SCRIPT_OPTION, 1, slice_of(command)) == CLI_EXIT_OK);
    return out;
}

static json_t *events_of(const char *command, const char *name)
{
    const struct buf out = run(command, true);

    return shelf_events(&out, name);
}

/* Returns the words of each line, with one space between them. */
static struct buf squeeze(struct slice text)
{
    struct buf out;

    buf_init(&out, SIZE_MAX);
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] != ' ' || (i > 0 && text.p[i - 1] != ' ' && text.p[i - 1] != '\n'))
            buf_append_char(&out, text.p[i]);
    return out;
}

static void compare_table(const char *command, const struct buf *from_json)
{
    const struct buf table = run(command, false);
    struct slice rows;

    (void)slice_split(buf_slice(&table), '\n', &rows); /* the heading */
    struct buf printed = squeeze(rows), plain = squeeze(buf_slice(from_json));

    EXPECT(seeded_same_lines(command, &printed, &plain));
}

static void add_size(struct buf *out, int64_t bytes)
{
    char text[TEXT_HUMAN_SIZE];

    text_format_bytes_short((uint64_t)bytes, text);
    buf_printf(out, " %s", text);
}

/* Also notes the id of each host. */
static void compare_peers(int64_t ids[WEEK_HOSTS])
{
    const json_t *peers = json_object_get(json_array_get(events_of("peers", "peers"), 0), "peers");
    struct buf out;

    buf_init(&out, SIZE_MAX);
    EXPECT(seeded_same_number("the number of peers", (int64_t)json_array_size(peers),
                              LAST_HOLDER - HOLDER + 1));
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const json_t *p = json_array_get(peers, i);
        int64_t registered_s = 0;
        struct addr at;
        struct tm tm;
        char when[32];

        EXPECT(text_parse_rfc3339(slice_of(shelf_text(p, "last_registered")), &registered_s));
        EXPECT(localtime_r(&(time_t){registered_s}, &tm) != NULL);
        EXPECT(strftime(when, sizeof(when), is_narrow ? "%b %e %H:%M" : "%a %b %e %T %Y", &tm) > 0);
        EXPECT(addr_parse_host(slice_of(shelf_text(p, "host")), &at));
        ids[host_of(&at)->at] = shelf_number(p, "peer");
        buf_append_str(&out, shelf_text(p, "host"));
        if (is_narrow)
            buf_printf(&out, " %" PRId64 " %" PRId64 " %" PRId64, shelf_number(p, "port"),
                       shelf_number(p, "peer"), shelf_number(p, "ttl"));
        else
            buf_printf(&out, " %" PRId64 " Active %" PRId64 " %" PRId64, shelf_number(p, "peer"),
                       shelf_number(p, "ttl"), shelf_number(p, "port"));
        buf_printf(&out, " %" PRId64 " %s %s\n", shelf_number(p, "registrations"), when,
                   shelf_text(p, "version"));
    }
    compare_table("peers", &out);
}

static bool is_same_edition(const json_t *a, const json_t *b)
{
    return b != NULL && strcmp(shelf_text(a, "sha256"), shelf_text(b, "sha256")) == 0;
}

static void add_holder(struct buf *out, const json_t *entry, const int64_t ids[WEEK_HOSTS])
{
    struct addr at;

    if (addr_parse(slice_of(shelf_text(entry, "from")), &at))
        buf_printf(out, "%" PRId64, ids[host_of(&at)->at]);
    else
        buf_append_str(out, "here");
}

/* Compares `index` with a pattern. The test itself picks the matching events of the whole index. */
static void compare_index(const int64_t ids[WEEK_HOSTS])
{
    const json_t *entries = events_of("index", "entry");
    const int kind = seeded_between(0, 3), first = shelves_draw_rfc(RFCS);
    const int last = seeded_between(first, RFCS);
    const size_t shown = is_narrow ? 2 : 6;
    bool is_here[RFCS + 1] = {false};
    char range[32];
    struct buf out;

    (void)snprintf(range, sizeof(range), "index %d-%d", first, last);
    buf_init(&out, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(entries); i++)
        if (json_is_true(json_object_get(json_array_get(entries, i), "own")))
            is_here[shelf_number(json_array_get(entries, i), "rfc")] = true;
    for (size_t i = 0, count = 0; i < json_array_size(entries); i += count) {
        const json_t *e = json_array_get(entries, i);
        const int rfc = (int)shelf_number(e, "rfc");
        const bool matches[] = {true, rfc >= first && rfc <= last, !is_here[rfc],
                                shelf_is_about_fish((uint32_t)rfc)};

        for (count = 1; is_same_edition(e, json_array_get(entries, i + count));)
            count++;
        for (size_t later = i + count; later < json_array_size(entries); later++)
            if (is_same_edition(e, json_array_get(entries, later)))
                EXPECT(seeded_same_number("the RFC of an edition with two lines", rfc, 0));
        if (!matches[kind])
            continue;
        buf_printf(&out, "%d", rfc);
        add_size(&out, shelf_number(e, "bytes"));
        for (size_t k = 0; k < count && k < shown; k++) {
            buf_append_char(&out, k == 0 ? ' ' : ',');
            add_holder(&out, json_array_get(entries, i + k), ids);
        }
        if (count > shown)
            buf_printf(&out, ",+%zu", count - shown);
        buf_printf(&out, " %s\n", shelf_text(e, "title"));
    }
    compare_table((const char *[]){"index", range, "index missing", "index fish"}[kind], &out);
}

static void add_transfer(struct buf *out, const json_t *t, const char *here, bool is_done)
{
    char time[TEXT_HUMAN_SIZE];

    text_format_duration_us(shelf_number(t, "own_us"), time);
    buf_printf(out, "%" PRId64 " %s", shelf_number(t, "rfc"), shelf_text(t, "from"));
    add_size(out, shelf_number(t, "bytes"));
    add_size(out, shelf_number(t, here));
    buf_printf(out, " %s %s\n", time, is_done ? "done" : "running");
}

static struct buf list_transfers(void)
{
    const json_t *transfers = events_of("transfers", "transfer");
    struct buf out;

    buf_init(&out, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(transfers); i++) {
        const json_t *t = json_array_get(transfers, i);

        add_transfer(&out, t, "have", json_is_true(json_object_get(t, "finished")));
    }
    return out;
}

static void compare_transfers(void)
{
    const struct buf listed = list_transfers();

    compare_table("transfers", &listed);
}

/* Once the peer is idle, `transfers` has a line for each event `done`. */
static void compare_finished(void)
{
    const json_t *done = shelf_events(&peer_events, "done");
    struct buf listed = list_transfers(), reported;

    buf_init(&reported, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(done); i++)
        add_transfer(&reported, json_array_get(done, i), "bytes", true);
    seeded_sort_lines(&listed);
    seeded_sort_lines(&reported);
    EXPECT(seeded_same_lines("the finished transfers", &listed, &reported));
}

static void get_range(void *range)
{
    const struct get_request get = {.ranges = range, .range_count = 1, .origin = GET_SCRIPT};
    struct peer_result result;

    EXPECT(peer_get(peer, &get, &result) == DI_OK);
}

static void register_again(void *holder)
{
    EXPECT(peer_leave(holder, MINUTE) == DI_OK && peer_register(holder, MINUTE) == DI_OK);
}

static void start_peers(void)
{
    static struct events events = {.json = true, .on_line = add_line, .line_arg = &peer_events};
    const int count = LAST_HOLDER - HOLDER + 1, shift = seeded_between(0, count - 1);

    for (int i = 0; i < count; i++) { /* the ids differ from the order of the addresses */
        const struct peer_config cfg = {.up_rate = (uint64_t)seeded_between(5000, 50000),
                                        .compress = seeded_chance(50) ? PEER_COMPRESS_ALWAYS
                                                                      : PEER_COMPRESS_NEVER};
        const int host = HOLDER + (i + shift) % count;
        struct peer *holder = scene_join(host, cfg);

        for (int n = seeded_between(0, 2); n > 0; n--)
            scene_run_on(host, register_again, holder);
    }
    buf_init(&peer_events, SIZE_MAX);
    peer = scene_join(PEER, (struct peer_config){.on_event = events_on_peer_event, .arg = &events});
    (void)run("pquery; rfcquery", true);
}

static void scene(void)
{
    static struct rfc_range ranges[STEPS];
    int64_t ids[WEEK_HOSTS] = {0};

    shelf_bytes = 20000;
    shelves_draw(HOLDER, RFCS);
    scene_start_server();
    start_peers();
    for (struct rfc_range *r = ranges; r < ranges + STEPS; r++) {
        const int wait_ms = seeded_between(1, 3000);

        r->first = (uint32_t)seeded_between(1, RFCS);
        r->last = r->first + (uint32_t)seeded_between(1, 5);
        seeded_step("get %u-%u, and look after %d ms", r->first, r->last, wait_ms);
        task_detach(task_start(task_proc(), "get", get_range, r));
        scene_sleep(wait_ms * MS + 1); /* nothing else happens at this microsecond */
        is_narrow = seeded_chance(40);
        compare_peers(ids);
        compare_index(ids);
        compare_transfers();
    }
    seeded_step("the downloads end");
    scene_sleep(2 * MINUTE);
    compare_transfers();
    compare_finished();
}

COMPARISON(the_tables_say_what_the_events_say, 10, scene)
