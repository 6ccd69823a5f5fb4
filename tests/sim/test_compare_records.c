/*
 * After random registrations, changes, leaves, expiries and restarts, a real server lists what a plain
 * list of records has: as a whole, in deltas, over HTTP and on its dashboard. Seeded, in virtual
 * time (scene.h).
 */
/* ld: @tests/sim/world.ld -Wl,--wrap=task_yield */
#include "compare.h"
#include "shelves.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define STEPS 150
#define TETHER_STEPS 12
#define MEMBERS 12
#define CLIENTS 3
#define TTL_S 7200
#define GRACE_S 90

static struct record {
    const char *cookie; /* NULL: it has never registered */
    uint32_t peer, registrations;
    int host, port; /* the server reaches only PEER_PORT */
    bool is_reached, is_in_grace;
    int64_t ends_s, registered_s;
    char name[16], holds[16];
} records[MEMBERS];
static uint32_t last_peer;

/* The rows of a list by peer id, as text; "": that peer is not active. */
struct list {
    char version[64];
    char rows[MEMBERS + 1][160];
};

static int64_t now_s(void)
{
    return w.now_us / SECOND;
}

static bool is_active(const struct record *r)
{
    return r->ends_s > now_s();
}

/* ---- what the peers do ----------------------------------------------------------------------- */

static void expect_status(const char *answer, int status)
{
    uint32_t found = 0;

    EXPECT(text_parse_u32(slice_of(scene_word_after(answer, "P2P-DI/1.0 ")), 999, &found));
    EXPECT(seeded_same_number("the status", found, status));
}

static void enrol(struct record *r)
{
    char cookie[64] = "";

    if (r->cookie == NULL || seeded_chance(40)) {
        r->host = seeded_between(HOLDER, CLIENT);
        r->port = PEER_PORT + seeded_between(0, 4);
        (void)snprintf(r->name, sizeof(r->name), "<desk&%d>", seeded_between(1, 999));
    }
    if (r->cookie == NULL)
        r->peer = ++last_peer;
    else
        (void)snprintf(cookie, sizeof(cookie), "Cookie: %s\r\n", r->cookie);
    seeded_step("peer %u registers at host %d, port %d", r->peer, r->host, r->port);
    for (struct record *other = records; other < records + MEMBERS; other++)
        if (other->host == r->host && other->port == r->port)
            other->ends_s = 0;
    r->registered_s = now_s();
    r->ends_s = now_s() + TTL_S;
    r->is_in_grace = false;
    r->registrations++;
    r->is_reached = r->port == PEER_PORT;
    r->holds[0] = '\0';
    r->cookie = scene_word_after(
        scene_ask(r->host, SERVER, "REGISTER" V1 "Host: %s\r\nOS: System %d\r\nPort: %d\r\n%s",
                  r->name, seeded_between(1, 2), r->port, cookie),
        "Cookie: ");
}

static void renew(struct record *r)
{
    const bool was_active = is_active(r);
    char field[32] = "";

    r->holds[0] = '\0';
    if (r->port != PEER_PORT && seeded_chance(70)) {
        (void)snprintf(r->holds, sizeof(r->holds), "1-%d", seeded_between(8, 11));
        (void)snprintf(field, sizeof(field), "Holds: %s\r\n", r->holds);
    }
    seeded_step("peer %u renews, and holds '%s'", r->peer, r->holds);
    if (was_active) {
        r->ends_s = now_s() + TTL_S;
        r->is_in_grace = false;
        r->is_reached = r->port == PEER_PORT;
    }
    expect_status(scene_ask(r->host, SERVER, "KEEP-ALIVE" V1 "Cookie: %s\r\n%s", r->cookie, field),
                  was_active ? 200 : 404);
}

static void leave(struct record *r)
{
    seeded_step("peer %u leaves", r->peer);
    r->ends_s = 0;
    expect_status(scene_ask(r->host, SERVER, "LEAVE" V1 "Cookie: %s\r\n", r->cookie), 200);
}

/* Lets time pass, often until the last second of that record or the one after it. */
static void pass_time(const struct record *r)
{
    int64_t seconds = seeded_between(1, 2000);

    if (seeded_chance(40) && r->ends_s > now_s() + 5)
        seconds = r->ends_s - now_s() - seeded_between(1, 3);
    seeded_step("%" PRId64 " s pass", seconds);
    scene_skip(seconds * SECOND);
}

static void restart(void)
{
    seeded_step("the server restarts");
    scene_stop_server();
    compare_start_server();
    for (struct record *r = records; r < records + MEMBERS; r++) {
        r->holds[0] = '\0'; /* neither is stored */
        r->is_reached = false;
        if (is_active(r) && !r->is_in_grace && r->ends_s < now_s() + GRACE_S) {
            r->ends_s = now_s() + GRACE_S;
            r->is_in_grace = true;
        }
    }
}

static void take_step(void)
{
    struct record *r = &records[seeded_between(0, MEMBERS - 1)];
    const int kind = seeded_between(1, 100);

    if (kind <= 35 || r->cookie == NULL)
        enrol(r);
    else if (kind <= 70)
        renew(r);
    else if (kind <= 82)
        leave(r);
    else if (kind <= 98)
        pass_time(r);
    else
        restart();
}

/* ---- what the server lists ------------------------------------------------------------------- */

static void put_row(struct list *l, const struct record *r, bool has_ttl)
{
    EXPECT(r->peer <= MEMBERS);
    l->rows[r->peer][0] = '\0';
    if (is_active(r))
        (void)snprintf(
            l->rows[r->peer], sizeof(l->rows[0]),
            "peer %u, host %d, port %d%s, '%s', holds '%s', registered %u times, last at "
            "%" PRId64 ", TTL %" PRId64 "\n",
            r->peer, r->host, r->port, r->is_reached ? " (reached)" : "", r->name, r->holds,
            r->registrations, r->registered_s, has_ttl ? r->ends_s - now_s() : 0);
}

/* Brings a list up to date. One that has a version takes a delta, which leaves out new TTLs. */
static const char *update(struct list *l, bool has_ttl)
{
    const char *answer = l->version[0] == '\0'
                             ? scene_ask(PEER, SERVER, "PQUERY" V1)
                             : scene_ask(PEER, SERVER, "PQUERY" V1 "Since: %s\r\n", l->version);
    const struct slice body = slice_of(strstr(answer, "\r\n\r\n") + strlen("\r\n\r\n"));
    struct wire_rows_cursor rows = {0};
    struct wire_peer_row row;

    if (!scene_has(answer, "Delta: yes") && !scene_has(answer, "304 Not Modified"))
        *l = (struct list){0};
    (void)snprintf(l->version, sizeof(l->version), "%s",
                   scene_word_after(answer, "Index-Version: "));
    while (body.n > 0 && wire_peer_rows_next(&rows, body, &row)) {
        struct record r = {.peer = row.peer_id,
                           .registrations = row.registration_count,
                           .host = (int)host_of(&row.addr)->at,
                           .port = row.addr.port,
                           .is_reached = row.reachable == WIRE_REACHABLE_YES,
                           .ends_s = row.is_active ? now_s() + row.ttl_s : 0,
                           .registered_s = row.last_registered_s - WALL_S};

        (void)snprintf(r.name, sizeof(r.name), "%.15s", row.name);
        if (rows.holds.n > 0)
            (void)snprintf(r.holds, sizeof(r.holds), "%.*s", (int)rows.holds.n, rows.holds.p);
        put_row(l, &r, has_ttl);
    }
    return answer;
}

static void compare(const char *what, struct list *l, bool has_ttl)
{
    const char *count = scene_word_after(update(l, has_ttl), "Active-Peers: ");
    struct list model = {0};
    struct buf listed, plain;
    int active = 0;

    buf_init(&listed, SIZE_MAX);
    buf_init(&plain, SIZE_MAX);
    for (const struct record *r = records; r < records + MEMBERS; r++) {
        put_row(&model, r, has_ttl);
        if (is_active(r))
            active++;
    }
    for (int peer = 1; peer <= MEMBERS; peer++) {
        buf_append_str(&listed, l->rows[peer]);
        buf_append_str(&plain, model.rows[peer]);
    }
    buf_printf(&listed, "Active-Peers: %s\n", count);
    buf_printf(&plain, "Active-Peers: %d\n", active);
    EXPECT(seeded_same_lines(what, &listed, &plain));
}

/* Only the server's page lists the inactive records, too. */
static void compare_inactive(const json_t *page)
{
    struct buf listed, plain;

    buf_init(&listed, SIZE_MAX);
    buf_init(&plain, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(page); i++) {
        const json_t *row = json_array_get(page, i);

        if (strcmp(shelf_text(row, "State"), "inactive") == 0)
            buf_printf(&listed, "peer %s, %s, '%s', TTL %s, registered %s times\n",
                       shelf_text(row, "Peer"), shelf_text(row, "Address"), shelf_text(row, "Name"),
                       shelf_text(row, "TTL"), shelf_text(row, "Registrations in 30 days"));
    }
    for (const struct record *r = records; r < records + MEMBERS; r++)
        if (r->cookie != NULL && !is_active(r))
            buf_printf(&plain, "peer %u, 10.0.0.%d:%d, '%s', TTL 0, registered %u times\n", r->peer,
                       r->host + 1, r->port, r->name, r->registrations);
    seeded_sort_lines(&listed);
    seeded_sort_lines(&plain);
    EXPECT(seeded_same_lines("the inactive peers on the page", &listed, &plain));
}

/* TTLs count in whole seconds, so each step and each comparison begins a second. */
static void await_second(void)
{
    scene_sleep(SECOND - w.now_us % SECOND);
}

/* The model knows nothing of tunnels and dead peers, so this compares only the server's views. */
static void play_tethered_peer(void)
{
    char cookie[64] = "";
    struct sock *tether = NULL, *port = NULL;

    for (int step = 0; step < TETHER_STEPS; step++) {
        const char *tunnel = seeded_chance(50) ? "Tunnel: yes\r\n" : "";
        const int kind = step == 0 ? 0 : seeded_between(0, 2);

        if (tether != NULL)
            sock_close(tether);
        tether = NULL;
        if (kind == 0) {
            seeded_step("another peer registers%s", tunnel[0] != '\0' ? " for tunnels" : "");
            if (port == NULL)
                port = scene_listen_at(CLIENT, 5000, NULL);
            const char *response = scene_ask(
                CLIENT, SERVER, "REGISTER" V1 "Port: 5000\r\nNonce: 1\r\n%s%s", cookie, tunnel);

            (void)snprintf(cookie, sizeof(cookie), "Cookie: %s\r\n",
                           scene_word_after(response, "Cookie: "));
        } else if (kind == 1) {
            seeded_step("it opens a tether%s", tunnel[0] != '\0' ? " for tunnels" : "");
            tether = scene_connect(CLIENT, SERVER);
            scene_send(tether, "KEEP-ALIVE" V1 "Nonce: 1\r\n%s%s\r\n", cookie, tunnel);
            expect_status(scene_receive(tether), 200);
        } else {
            seeded_step("it crashes");
            if (port != NULL)
                sock_close(port);
            port = NULL;
            scene_sleep(MINUTE);
        }
        compare_server_dashboard();
        (void)compare_server_lists();
    }
}

static void scene(void)
{
    static struct list followers[CLIENTS];

    w.host[SERVER].wall_offset_s = 0;
    compare_start_server();
    for (int host = HOLDER; host <= CLIENT; host++)
        (void)scene_listen(host, NULL);
    for (int step = 0; step < STEPS; step++) {
        await_second();
        take_step();
        await_second();
        compare("the whole list", &(struct list){0}, true);
        compare("the list of a client that takes deltas",
                &followers[seeded_between(0, CLIENTS - 1)], false);
        compare_server_dashboard();
        if (seeded_chance(20))
            compare_inactive(compare_server_lists());
    }
    play_tethered_peer();
}

COMPARISON(the_server_lists_what_a_plain_list_has, 20, scene)
