/*
 * While peers, libraries and downloads change at random, the tables that a dashboard updates row by
 * row equal those that it builds from scratch, and the lists agree in all formats. Seeded, in
 * virtual time (scene.h).
 */
/* ld: @tests/sim/flat_library.ld -Wl,--wrap=task_yield */
#include "compare.h"
#include "shelves.h"

#include "../../src/peer/view/view_impl.h"

#include "p2pdi/front/batch/script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEPS 30
#define RFCS 24
#define RENAMED LAST_HOLDER /* the script registers for this host's peer */
/* The view keeps an expiry time that differs less, since the server rounds TTLs. */
#define TTL_JITTER_US (3 * SECOND / 2)

static struct peer *peers[WEEK_HOSTS];
/* Both views get the same events. `rebuilt` loses what it has derived before each snapshot. */
static struct peer_view *updated, *rebuilt;
static uint32_t chosen;

static void ignore_change(void *arg)
{
    (void)arg;
}

static void on_event(void *arg, const struct peer_event *ev)
{
    (void)arg;
    peer_view_on_event(updated, ev);
    peer_view_on_event(rebuilt, ev);
}

/* ---- the two views --------------------------------------------------------------------------- */

static void forget_rows(struct peer_view *v)
{
    struct snap_content *c = &v->board.content;

    rows_clear(&c->peers);
    rows_clear(&c->rfcs);
    for (size_t i = 0; i < c->transfers.count; i++) {
        struct snap_transfer *t = must(rows_edit(&c->transfers, i));

        if (t->state == SNAP_TRANSFER_QUEUED)
            t->holder_count = UINT32_MAX; /* so the row is written again */
    }
    v->transfers_are_stale = true;
    peer_view_select_peer(v, chosen);
}

static void compare_table(const char *name, const struct rows *shown, const struct rows *plain)
{
    EXPECT(seeded_same_number(name, (int64_t)shown->count, (int64_t)plain->count));
    for (size_t i = 0; i < plain->count; i++)
        compare_row(name, plain->type, rows_at(shown, i), rows_at(plain, i));
}

static void compare_peers(const struct rows *shown, const struct rows *plain)
{
    EXPECT(seeded_same_number("peers", (int64_t)shown->count, (int64_t)plain->count));
    for (size_t i = 0; i < plain->count; i++) {
        const struct snap_peer *row = rows_at(shown, i);
        struct snap_peer fresh = *(const struct snap_peer *)rows_at(plain, i);

        if (llabs(fresh.expires_at_us - row->expires_at_us) < TTL_JITTER_US)
            fresh.expires_at_us = row->expires_at_us;
        compare_row("peers", &snap_peer_type, row, &fresh);
    }
}

/* The view adjusts its totals whenever a row changes. */
static void compare_totals(const struct snap_content *c)
{
    int64_t active = 0, done = 0, failed = 0, bytes = 0, wire_bytes = 0, sum_us = 0;

    for (size_t i = 0; i < c->transfers.count; i++) {
        const struct snap_transfer *t = rows_at(&c->transfers, i);

        if (snap_transfer_is_receiving(t))
            active++;
        if (t->state == SNAP_TRANSFER_FAILED && !t->is_cancelled)
            failed++;
        if (t->state != SNAP_TRANSFER_DONE)
            continue;
        done++;
        if (t->end_us < c->peer.job_start_us)
            continue;
        bytes += (int64_t)t->received_bytes;
        wire_bytes += (int64_t)t->wire_bytes;
        sum_us += t->elapsed_us;
    }
    EXPECT(seeded_same_number("active", (int64_t)c->peer.active_count, active));
    EXPECT(seeded_same_number("done", (int64_t)c->peer.done_count, done));
    EXPECT(seeded_same_number("failed", (int64_t)c->peer.failed_count, failed));
    EXPECT(seeded_same_number("bytes", (int64_t)c->peer.job_bytes, bytes));
    EXPECT(seeded_same_number("wire_bytes", (int64_t)c->peer.job_wire_bytes, wire_bytes));
    EXPECT(seeded_same_number("sum_us", c->peer.download_time_sum_us, sum_us));
}

static void compare_views(void)
{
    forget_rows(rebuilt);
    struct snapshot *shown = must(peer_view_snapshot(updated, peers[PEER]));
    struct snapshot *plain = must(peer_view_snapshot(rebuilt, peers[PEER]));

    compare_peers(&shown->content.peers, &plain->content.peers);
    compare_table("rfcs", &shown->content.rfcs, &plain->content.rfcs);
    compare_table("transfers", &shown->content.transfers, &plain->content.transfers);
    compare_totals(&shown->content);
    snapshot_unref(shown);
    snapshot_unref(plain);
}

/*
 * Makes each field of a row outdated, one at a time. Real changes seldom affect one field alone, so
 * they would not show that the view overlooks it.
 */
static void outdate_each_field(struct rows *rows)
{
    const struct rows_type *type = rows->type;
    const size_t row = (size_t)seeded_between(0, (int)rows->count - 1);

    for (size_t at = 0; at < type->row_size + type->text_count; at++) {
        unsigned char *bytes = must(rows_edit(rows, row));

        if (at >= type->row_size) {
            shared_text_unref(row_text(type, bytes, at - type->row_size));
            row_set_text(type, bytes, at - type->row_size, shared_text_new(SLICE("outdated")));
        } else if (compare_is_value(type, at)) {
            bytes[at] ^= 1;
        }
        /* Only the queue can correct the state of an RFC. */
        updated->had_pending_downloads = rebuilt->had_pending_downloads = true;
        peer_view_select_peer(updated, chosen);
        compare_frozen(compare_views);
    }
}

/* ---- changes --------------------------------------------------------------------------------- */

static void ignore_line(void *arg, enum log_level level, struct slice line)
{
    (void)arg, (void)level, (void)line;
}

static void run_typed(void *text)
{
    static struct events events = {.on_line = ignore_line};
    struct batch_session s = {.peer = task_proc()->peer, .events = &events, .at_prompt = true};

    (void)script_run_text(&s, SCRIPT_OPTION, 1, slice_of(text));
}

static void start_typed(void *text)
{
    task_detach(task_start(task_proc(), "typed", run_typed, text));
}

static void type(int host, const char *command)
{
    seeded_step("host %d: %s", host, command);
    scene_run_on(host, start_typed, must(strdup(command)));
}

static int draw_holder(void)
{
    return seeded_between(HOLDER, RENAMED - 1);
}

static void type_range(int host, const char *verb)
{
    const int first = seeded_between(1, RFCS);
    char command[32];

    (void)snprintf(command, sizeof(command), "%s %d-%d", verb, first, first + seeded_between(1, 4));
    type(host, command);
}

static void get(void)
{
    type_range(seeded_chance(75) ? PEER : draw_holder(), "get");
}

static void steer_downloads(void)
{
    if (seeded_chance(50))
        type_range(PEER, "cancel");
    else
        type(PEER, peer_is_paused(peers[PEER]) ? "resume" : "pause");
}

/* The editions of an RFC differ only in size and hash. */
static void change_rfc(void)
{
    const int rfc = seeded_between(1, RFCS), edition = seeded_between(0, 2);
    const int first = seeded_between(PEER, LAST_HOLDER);
    const int last = seeded_chance(50) ? first : LAST_HOLDER;

    seeded_step("hosts %d-%d get edition %d of RFC %d", first, last, edition, rfc);
    for (int host = first; host <= last; host++) {
        shelf_put(host, rfc, edition);
        scene_notify(host);
    }
}

static void change_registration(void)
{
    static const char *const commands[] = {"leave", "register", "leave; register", "keepalive"};

    type(draw_holder(), commands[seeded_between(0, 3)]);
}

static void change_network(void)
{
    const int host = draw_holder();
    const bool is_cut = !w.cut[PEER][host];

    seeded_step("host %d is %s", host, is_cut ? "isolated from the peer" : "reachable again");
    w.cut[PEER][host] = w.cut[host][PEER] = is_cut;
}

/* The holder may change its name but keep its id, or the reverse. */
static void register_renamed(void)
{
    static char cookie[64];
    const int name = seeded_between(1, 2);

    if (seeded_chance(40))
        cookie[0] = '\0';
    seeded_step("host %d registers as 'desk %d', %s", RENAMED, name,
                cookie[0] == '\0' ? "with a new id" : "with the same id");
    const char *response = scene_ask(
        RENAMED, SERVER, "REGISTER" V1 "Host: desk %d\r\nPort: %d\r\n%s", name, PEER_PORT, cookie);

    (void)snprintf(cookie, sizeof(cookie), "Cookie: %s\r\n",
                   scene_word_after(response, "Cookie: "));
}

static void choose_peer(void)
{
    chosen = (uint32_t)seeded_between(0, WEEK_HOSTS);
    seeded_step("the user selects peer %u", chosen);
    peer_view_select_peer(updated, chosen);
}

/* ---- the lists ------------------------------------------------------------------------------- */

static bool add_entry(void *out, const struct rfc_entry *e)
{
    char host[ADDR_HOST_SIZE], sha256[SHA256_HEX_SIZE];

    addr_format_host(e->is_own ? &w.host[PEER].ip : &e->holder, host);
    sha256_format(&e->sha256, sha256);
    buf_printf(out, "RFC %u at %s: %s %s\n", e->rfc, host, e->title, sha256);
    return true;
}

static struct buf format_index(void)
{
    struct buf out;

    buf_init(&out, SIZE_MAX);
    peer_walk_index(peers[PEER], add_entry, &out);
    return out;
}

/* The peer serves its lists from a cache, and compare_lists.c only compares them with each other. */
static void compare_lists(void)
{
    struct buf before = format_index(), listed;
    const json_t *tsv = compare_peer_lists(PEER);
    struct buf plain = format_index();

    buf_init(&listed, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(tsv); i++) {
        const json_t *row = json_array_get(tsv, i);

        buf_printf(&listed, "RFC %s at %s: %s %s\n", shelf_text(row, "RFC"),
                   shelf_text(row, "Hostname"), shelf_text(row, "Title"),
                   shelf_text(row, "SHA-256"));
    }
    if (slice_equal(buf_slice(&before), buf_slice(&plain)))
        EXPECT(seeded_same_lines("/index.tsv", &listed, &plain));
}

/* A second format of an RFC changes /rfc/, but not the version of the index. */
static void compare_lists_with_pdf(void)
{
    seeded_step("the peer gets the text of RFC 1, and later its PDF");
    shelf_put(PEER, 1, 1);
    scene_notify(PEER);
    scene_sleep(MINUTE);
    compare_lists();
    shelf_put_file(PEER, "/lib/rfc1.pdf", SLICE("%PDF-1.7\n%%EOF\n"));
    scene_notify(PEER);
    scene_sleep(10 * SECOND);
    compare_lists();
}

/* The server asks each peer that it reaches for the size of its library. */
static void compare_library_sizes(const json_t *page)
{
    for (size_t i = 0; i < json_array_size(page); i++) {
        const json_t *row = json_array_get(page, i);
        struct addr at;
        int count = 0;

        EXPECT(addr_parse(slice_of(shelf_text(row, "Address")), &at));
        for (int rfc = 1; rfc <= RFCS; rfc++)
            if (shelves[host_of(&at)->at][rfc] != 0 && !host_of(&at)->is_firewalled)
                count++;
        EXPECT(seeded_same_number("Holds", strtol(shelf_text(row, "Holds"), NULL, 10), count));
    }
}

/* ---- the scene ------------------------------------------------------------------------------- */

static void create_views(void)
{
    EXPECT(peer_view_new(ignore_change, NULL, &updated) == DI_OK);
    EXPECT(peer_view_new(ignore_change, NULL, &rebuilt) == DI_OK);
}

static void start_programs(void)
{
    shelf_bytes = 10000;
    shelves_draw(HOLDER, RFCS);
    compare_start_server();
    for (int host = HOLDER; host < RENAMED; host++) {
        w.host[host].is_firewalled = seeded_chance(15);
        peers[host] = scene_join(host, (struct peer_config){.compress = seeded_chance(20)
                                                                            ? PEER_COMPRESS_ALWAYS
                                                                            : PEER_COMPRESS_NEVER});
    }
    peers[RENAMED] = scene_start_peer(RENAMED, (struct peer_config){.is_manual = true});
    register_renamed();
    compare_frozen(create_views);
    peers[PEER] = scene_join(PEER, (struct peer_config){.on_event = on_event});
}

static void scene(void)
{
    static void (*const changes[])(void) = {get,
                                            get,
                                            get,
                                            steer_downloads,
                                            change_rfc,
                                            change_rfc,
                                            change_registration,
                                            change_registration,
                                            change_network,
                                            register_renamed,
                                            choose_peer};
    const int last = (int)(sizeof(changes) / sizeof(changes[0])) - 1;

    start_programs();
    compare_library_sizes(compare_server_lists());
    peer_watch(peers[PEER]);
    type(PEER, "pquery; rfcquery");
    for (int host = HOLDER; host <= RENAMED; host++)
        type(host, seeded_chance(50) ? "limit up 3k" : "limit up 20k");
    for (int step = 0; step < STEPS; step++) {
        changes[seeded_between(0, last)]();
        for (int n = seeded_between(1, 12); n > 0; n--) {
            scene_sleep(seeded_between(1, 1200) * MS);
            compare_frozen(compare_views);
            compare_server_dashboard();
        }
        compare_lists();
    }
    compare_lists_with_pdf();
    compare_frozen(compare_views);
    seeded_step("each field of a row is outdated");
    if (updated->board.content.peers.count > 0)
        outdate_each_field(&updated->board.content.peers);
    outdate_each_field(&updated->board.content.rfcs);
}

COMPARISON(updated_tables_equal_rebuilt_ones, 20, scene)
