/*
 * What a peer knows after digests, races and deltas equals each holder's whole index, and `get all`
 * brings every RFC and the newest companions. Seeded, in virtual time (scene.h).
 */
/* ld: @tests/sim/flat_library.ld */
#include "compare.h"
#include "shelves.h"

#include "p2pdi/library/companion/kind.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define STEPS 8
#define DAYS 28

static int newest_day[COMPANION_COUNT]; /* of any host's companions; 0: there is none */
static int days[WEEK_HOSTS][COMPANION_COUNT];

static const char *path_of(enum companion c)
{
    return c == COMPANION_INDEX ? "/lib/rfc-index.txt" : "/lib/errata.json";
}

static void format_companion(enum companion c, int day, struct buf *out)
{
    if (day > 0 && c == COMPANION_INDEX)
        buf_printf(out,
                   "(CREATED ON: 01/%02d/2020.)\n\n"
                   "9000 Fish. A. Pike. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n",
                   day);
    else if (day > 0)
        buf_printf(
            out, "[{\"errata_id\": 1, \"doc-id\": \"RFC1\", \"update_date\": \"2020-01-%02d\"}]\n",
            day);
}

static void put_companion(int host, enum companion c, int day)
{
    struct buf text;

    if (day <= days[host][c])
        return;
    days[host][c] = day;
    if (day > newest_day[c])
        newest_day[c] = day;
    buf_init(&text, SIZE_MAX);
    format_companion(c, day, &text);
    shelf_put_file(host, path_of(c), buf_slice(&text));
}

static struct peer_config draw_config(int host)
{
    w.host[host].line.delay_us = seeded_between(0, 40) * MS;
    return (struct peer_config){
        .up_rate = seeded_chance(25) ? (uint64_t)seeded_between(3000, 30000) : 0,
        .compress = seeded_chance(50) ? PEER_COMPRESS_NEVER : PEER_COMPRESS_AUTO};
}

/*
 * Changes some RFCs alike at a few holders, or gives one holder a newer companion. A holder that then
 * restarts can send no delta.
 */
static void change_libraries(void)
{
    const int first = seeded_between(HOLDER, LAST_HOLDER),
              last = seeded_between(first, LAST_HOLDER);
    const int rfc = seeded_between(1, SHELF_RFCS), edition = seeded_between(0, 2);
    const int count = seeded_between(1, seeded_chance(20) ? 80 : 3);
    const enum companion c = seeded_chance(50) ? COMPANION_INDEX : COMPANION_ERRATA;

    if (seeded_chance(25)) {
        seeded_step("host %d gets a newer %s", first, companion_name(c));
        put_companion(first, c, newest_day[c] < DAYS ? newest_day[c] + 1 : DAYS);
    } else {
        seeded_step("hosts %d-%d get edition %d of %d RFCs from %d on", first, last, edition, count,
                    rfc);
        for (int host = first; host <= last; host++)
            for (int n = rfc; n < rfc + count && n <= SHELF_RFCS; n++)
                shelf_put(host, n, edition);
    }
    for (int host = first; host <= last; host++)
        scene_notify(host);
    if (seeded_chance(20)) {
        seeded_step("host %d restarts", first);
        scene_stop_peer(first);
        (void)scene_join(first, draw_config(first));
    }
    scene_sleep(10 * SECOND);
}

static void add_line(struct buf *out, const struct addr *holder, uint32_t rfc,
                     const struct rfc_attrs *facts, const char *title)
{
    buf_printf(out, "host %u has RFC %03u, %s: ", host_of(holder)->at, rfc, title);
    rfc_attrs_format(out, facts);
    buf_append_char(out, '\n');
}

static bool add_known(void *out, const struct rfc_entry *e)
{
    if (!e->is_own)
        add_line(out, &e->holder, e->rfc, &e->attrs, e->title);
    return true;
}

static void add_read(void *out, const struct wire_index_row *row)
{
    add_line(out, &row->holder, row->rfc, &row->attrs, row->title);
}

static void compare_rows(struct peer *p)
{
    struct buf known, plain;

    buf_init(&known, SIZE_MAX);
    buf_init(&plain, SIZE_MAX);
    peer_walk_index(p, add_known, &known);
    for (int host = HOLDER; host <= LAST_HOLDER; host++)
        shelf_read_index(host, add_read, &plain);
    seeded_sort_lines(&known);
    seeded_sort_lines(&plain);
    EXPECT(seeded_same_lines("the peer's index", &known, &plain));
}

static void compare_library(void)
{
    struct buf here, plain;
    char text[200];

    for (int rfc = 1; rfc <= SHELF_RFCS; rfc++) {
        (void)snprintf(text, sizeof(text), "/lib/rfc%d.txt", rfc);
        for (int host = HOLDER; host <= LAST_HOLDER; host++)
            if (shelves[host][rfc] != 0)
                EXPECT(seeded_same_number(text, file_open(text, O_RDONLY, 0) != NULL, true));
    }
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        const struct inode *file = file_open(path_of(c), O_RDONLY, 0);

        buf_init(&here, SIZE_MAX);
        buf_init(&plain, SIZE_MAX);
        if (file != NULL)
            buf_append(&here, text, (size_t)inode_read(file, text, sizeof(text), 0));
        format_companion(c, newest_day[c], &plain);
        EXPECT(seeded_same_lines(path_of(c), &here, &plain));
    }
}

static void learn(struct peer *p)
{
    const struct get_request all = {.wants_all = true, .origin = GET_SCRIPT};
    struct peer_result result;
    const int way = seeded_between(1, 5);

    if (way == 1) {
        seeded_step("rfcquery");
        EXPECT(peer_pquery(p, MINUTE) == DI_OK && peer_rfcquery(p, NULL, 5 * MINUTE) == DI_OK);
    } else if (way == 2) {
        seeded_step("a dashboard watches one more change");
        peer_watch(p);
        scene_sleep(5 * SECOND);
        change_libraries();
        scene_sleep(2 * MINUTE);
        peer_watch_end(p);
    } else {
        seeded_step("get all");
        EXPECT(peer_get(p, &all, &result) == DI_OK);
        compare_library();
    }
    compare_rows(p);
}

static void scene(void)
{
    shelves_draw(PEER, SHELF_RFCS);
    scene_start_server();
    for (int host = HOLDER; host <= LAST_HOLDER; host++) {
        for (enum companion c = 0; c < COMPANION_COUNT; c++)
            put_companion(host, c, seeded_between(-10, 10));
        (void)scene_join(host, draw_config(host));
    }
    struct peer *p = scene_join(PEER, draw_config(PEER));

    for (int step = 0; step < STEPS; step++) {
        learn(p);
        for (int n = seeded_between(0, 3); n > 0; n--)
            change_libraries();
    }
}

COMPARISON(a_peer_knows_what_the_whole_indexes_say, 12, scene)
