/*
 * Beside slow and equal peers, `ls` prints what reading every whole index would show. It may leave out a
 * slow holder, but never an RFC. Seeded, in virtual time (scene.h).
 */
/* ld: @tests/sim/world.ld */
#include "compare.h"
#include "shelves.h"

#include "p2pdi/front/console/table.h"
#include "p2pdi/lookup/lookup.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define STEPS 6

static bool is_slow[WEEK_HOSTS];
static int lost_packet; /* counts from the end of the peer list; 0: none */

struct question {
    char pattern[32];
    uint32_t first, last;
    bool is_for_fish;
    bool is_short; /* `ls` asks for a few numbers singly, and then waits for no slow peer */
    bool is_excused[WEEK_HOSTS];
};

/* One line for each RFC, and one for each copy at a holder that is not excused. */
struct listing {
    const struct question *question;
    struct number_set rfcs;
    struct buf lines;
    struct wire_index_row last; /* the entry that `ls` has printed last */
};

static void add_line(struct listing *l, const struct wire_index_row *row)
{
    const unsigned host = host_of(&row->holder)->at;

    if (number_set_add(&l->rfcs, row->rfc))
        buf_printf(&l->lines, "RFC %03u\n", row->rfc);
    if (l->question->is_excused[host])
        return;
    buf_printf(&l->lines, "RFC %03u at host %u, %s: ", row->rfc, host, row->title);
    rfc_attrs_format(&l->lines, &row->attrs);
    buf_append_char(&l->lines, '\n');
}

static void add_if_matching(void *listing, const struct wire_index_row *row)
{
    const struct question *q = ((struct listing *)listing)->question;

    if (row->rfc >= q->first && row->rfc <= q->last &&
        (!q->is_for_fish || shelf_is_about_fish(row->rfc)))
        add_line(listing, row);
}

static void add_entry(struct listing *l, const json_t *entry)
{
    struct wire_index_row row = {.rfc = (uint32_t)shelf_number(entry, "rfc"),
                                 .size_bytes = (uint64_t)shelf_number(entry, "bytes")};

    EXPECT(addr_parse(slice_of(shelf_text(entry, "from")), &row.holder));
    EXPECT(sha256_parse(slice_of(shelf_text(entry, "sha256")), &row.sha256));
    (void)snprintf(row.title, sizeof(row.title), "%s", shelf_text(entry, "title"));
    const bool is_same_edition = sha256_equal(&row.sha256, &l->last.sha256);

    if (row.rfc < l->last.rfc ||
        (is_same_edition && addr_compare(&row.holder, &l->last.holder) <= 0))
        EXPECT(seeded_same_number("the RFC of an entry that is out of order", row.rfc, 0));
    l->last = row;
    add_line(l, &row);
}

static bool walk_peers(void *arg, const struct lookup_peer_walk *walk)
{
    const char *answer = scene_ask(PEER, SERVER, "PQUERY" V1);
    const struct slice body = slice_of(strstr(answer, "\r\n\r\n") + strlen("\r\n\r\n"));
    struct wire_rows_cursor rows = {0};
    struct wire_peer_row row;

    (void)arg;
    compare_lose_packet(lost_packet);
    while (wire_peer_rows_next(&rows, body, &row))
        EXPECT(walk->visit(walk->arg, &row));
    return true;
}

/* A row is stored once, however many different indexes have it. */
static void expect_distinct_rows(const struct index_table *t)
{
    for (const struct index_row *a = t->rows; a < t->rows + t->count; a++)
        for (const struct index_row *b = t->rows; b < a; b++)
            EXPECT(a->entry.rfc != b->entry.rfc || a->entry.ttl_s != b->entry.ttl_s ||
                   !sha256_equal(&a->entry.sha256, &b->entry.sha256) ||
                   strcmp(a->title, b->title) != 0);
}

/* Does what cmd_ls does with --json. A slow holder that it names is excused. */
static json_t *run_ls(struct question *q)
{
    const struct addr server = scene_addr(SERVER);
    struct index_table table = {0};
    struct lookup_holders h = {.pattern = slice_of(q->pattern),
                               .servers = &server,
                               .server_count = 1,
                               .begin = index_table_set_holders,
                               .visit = index_table_add,
                               .arg = &table};
    struct lookup *c = NULL;
    struct buf out;
    char name[ADDR_TEXT_SIZE];

    EXPECT(lookup_new(&(struct lookup_config){.walk_peers = walk_peers}, &c) == DI_OK);
    EXPECT(lookup_holders(c, &h) == DI_OK);
    lookup_free(c);
    expect_distinct_rows(&table);
    for (int host = HOLDER; host <= LAST_HOLDER; host++) {
        const struct addr holder = scene_addr(host);

        addr_format(&holder, name);
        bool is_named = false;

        for (size_t i = 0; i < h.gaps.warning_count; i++)
            is_named = is_named || scene_has(h.gaps.warnings[i], name);
        q->is_excused[host] = is_slow[host] && (is_named || q->is_short);
    }
    buf_init(&out, SIZE_MAX);
    (void)index_table_format(&table, &(struct peer_table){0}, &(struct events){.json = true}, &out);
    return shelf_events(&out, "entry");
}

/* Draws a question that often ends on the RFC `near`. */
static struct question draw_question(int near)
{
    struct question q = {.first = 1, .last = SHELF_RFCS};
    const int kind = seeded_between(1, 5);

    if (kind == 1) {
        q.is_for_fish = true;
        (void)snprintf(q.pattern, sizeof(q.pattern), "fish");
    } else if (kind <= 3) {
        const int length = kind == 2 ? seeded_between(0, 3) : seeded_between(50, 200);

        q.is_short = kind == 2;
        q.first = (uint32_t)(near > length && seeded_chance(50) ? near - length : near);
        q.last = q.first + (uint32_t)length;
        (void)snprintf(q.pattern, sizeof(q.pattern), "%u-%u", q.first, q.last);
    }
    return q;
}

/* Slow holders may be far away, too. */
static void set_delays(int most_ms)
{
    for (int host = HOLDER; host <= LAST_HOLDER; host++)
        w.host[host].line.delay_us = seeded_between(0, is_slow[host] ? most_ms : 20) * MS;
}

static void compare_ls(int near)
{
    struct question q = draw_question(near);
    struct listing printed = {.question = &q}, plain = {.question = &q};

    lost_packet = seeded_chance(50) ? seeded_between(1, 60) : 0;
    seeded_step("ls %s, which loses packet %d", q.pattern, lost_packet);
    set_delays(1500);
    const json_t *entries = run_ls(&q);

    compare_lose_packet(0);
    set_delays(0);
    buf_init(&printed.lines, SIZE_MAX);
    buf_init(&plain.lines, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(entries); i++)
        add_entry(&printed, json_array_get(entries, i));
    for (int host = HOLDER; host <= LAST_HOLDER; host++)
        shelf_read_index(host, add_if_matching, &plain);
    seeded_sort_lines(&printed.lines);
    seeded_sort_lines(&plain.lines);
    EXPECT(seeded_same_lines("the output of ls", &printed.lines, &plain.lines));
}

/* Gives an RFC to the owner alone, or with an owner of 0 to all holders. */
static void give(int rfc, int owner)
{
    for (int host = HOLDER; host <= LAST_HOLDER; host++) {
        shelf_put(host, rfc, owner == 0 || host == owner ? 1 : 0);
        scene_notify(host);
    }
}

/* Makes one holder, often a slow one, the only one with an RFC. That may be its first or last one. */
static int make_rare(void)
{
    const int rfc = (int[]){1, SHELF_RFCS, seeded_between(1, SHELF_RFCS)}[seeded_between(0, 2)];
    int owner = seeded_between(HOLDER, LAST_HOLDER);

    for (int tries = 0; tries < 3 && !is_slow[owner]; tries++)
        owner = seeded_between(HOLDER, LAST_HOLDER);
    seeded_step("only host %d, which is %s, has RFC %d", owner, is_slow[owner] ? "slow" : "fast",
                rfc);
    give(rfc, owner);
    scene_sleep(MINUTE); /* the server's word may lag */
    return rfc;
}

static void scene(void)
{
    shelves_draw(HOLDER, SHELF_RFCS);
    scene_start_server();
    for (int host = HOLDER; host <= LAST_HOLDER; host++) {
        is_slow[host] = seeded_chance(35);
        const uint64_t rate = is_slow[host] ? (uint64_t)seeded_between(1500, 4000) : 0;

        (void)scene_join(host,
                         (struct peer_config){.up_rate = rate, .compress = PEER_COMPRESS_NEVER});
    }
    compare_ls(shelves_draw_rfc(SHELF_RFCS));
    for (int step = 1; step < STEPS; step++) {
        const int rfc = make_rare();

        compare_ls(rfc);
        give(rfc, 0);
    }
}

COMPARISON(ls_prints_what_all_peers_have, 15, scene)
