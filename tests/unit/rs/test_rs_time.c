/* The server's records and its dashboard, while hours pass and it restarts. */
/* ld: -Wl,--wrap=clock_mono_us,--wrap=clock_wall_s,--wrap=cond_wait_until */
#include "../peer_world.h"
#include "../records_help.h"
#include "../skipped_time.h"
#include "rs_fixture.h"

#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/stats/snapshot.h"

#include <sqlite3.h>
#include <string.h>

static struct caller c;

/* Asks on a new connection, which stays open until the next call. */
static int ask_anew(const char *method, uint64_t cookie, const char *fields)
{
    if (c.client != NULL)
        caller_close(&c);
    caller_open(&c, rs_addr(rs));
    return ask(&c, method, cookie, fields);
}

static uint64_t join(void)
{
    assert_int_equal(ask_anew("REGISTER", 0, "Port: 20001\r\n"), 200);
    return c.r.cookie;
}

static struct wire_peer_row only_row(void)
{
    struct wire_peer_row row;

    assert_int_equal(ask_anew("PQUERY", 0, ""), 200);
    assert_int_equal(rows(&c, &row), 1);
    return row;
}

TEST_RS(after_a_restart_the_ttl_counts_from_the_last_renewal)
{
    static const char *const methods[] = {"KEEP-ALIVE", "PQUERY"};
    const uint64_t cookie = join();

    for (int i = 0; i < 4; i++) {
        struct caller standing;

        caller_open(&standing, rs_addr(rs));
        if (i >= 2) /* with a standing connection, renewals are written later */
            assert_int_equal(ask(&standing, "KEEP-ALIVE", cookie, "Nonce: 1\r\n"), 200);
        (void)only_row();
        skipped_s += 3000;
        assert_in_range(ask_anew(methods[i % 2], cookie, ""), 200, 204);
        skipped_s += 1000;
        assert_in_range(only_row().ttl_s, 6000, 6200);
        restart(0);
        caller_close(&standing);
        assert_in_range(only_row().ttl_s, 6000, 6200);
    }
}

TEST_RS(a_renewal_without_a_tether_survives_a_crash)
{
    static const char *const methods[] = {"KEEP-ALIVE", "PQUERY"};
    const uint64_t cookie = join();
    char path[128];
    sqlite3 *db = NULL;

    (void)snprintf(path, sizeof(path), "%s/records.db", dir);
    assert_int_equal(sqlite3_open_v2(path, &db, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_busy_timeout(db, 10000), SQLITE_OK);
    for (int i = 0; i < 2; i++) {
        skipped_s += 3000;
        const int64_t expiry_s = clock_wall_s() + PEER_TTL_S;

        assert_in_range(ask_anew(methods[i], cookie, ""), 200, 204);
        WAIT_UNTIL(records_stored_expiry_s(db) >= expiry_s - 1);
    }
    sqlite3_close(db);
}

static void restart_after(int64_t downtime_s)
{
    rs_stop(rs);
    rs = NULL;
    skipped_s += downtime_s;
    restart(0);
}

static bool is_shown_to_the_original(void)
{
    static const char request[] = "PQUERY P2P-DI/1.0 Host: 127.0.0.1 Cookie: 76 Port: 20002";
    const int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;
    char reply[4096];
    struct net_stream *s = NULL;
    size_t len = 0, got = 0;

    assert_int_equal(net_stream_open(rs_addr(rs), deadline_us, NULL, &s), DI_OK);
    assert_int_equal(net_stream_send(s, request, strlen(request), deadline_us), DI_OK);
    for (; len == 0 || reply[len - 1] != '.'; len += got) /* a pickle ends with a full stop */
        assert_int_equal(net_stream_recv(s, reply + len, sizeof(reply) - len, &got, deadline_us),
                         DI_OK);
    net_stream_close(s);
    return memmem(reply, len, "20001", 5) != NULL;
}

TEST_RS(after_a_night_off_the_server_waits_for_each_peer_once)
{
    const uint64_t cookie = join();

    for (int night = 0; night < 2; night++) {
        restart_after(36000);
        assert_in_range(only_row().ttl_s, 1, 90);
        assert_false(is_shown_to_the_original());
        assert_int_equal(ask_anew("KEEP-ALIVE", cookie, ""), 200);
        assert_true(is_shown_to_the_original());
    }
    restart_after(36000);
    (void)only_row();
    restart_after(36000);
    assert_int_equal(ask_anew("PQUERY", 0, ""), 204);
}

TEST_RS(a_restart_revives_no_record_that_expired_while_the_server_ran)
{
    (void)join();
    skipped_s += PEER_TTL_S + 10;
    restart(0);
    assert_int_equal(ask_anew("PQUERY", 0, ""), 204);
}

TEST_RS(the_number_of_registrations_survives_a_restart)
{
    const uint64_t cookie = join();

    for (unsigned count = 2; count <= 4; count++) {
        assert_int_equal(ask_anew("REGISTER", cookie, "Port: 20001\r\n"), 200);
        restart(0);
        assert_int_equal(only_row().registration_count, count);
    }
}

static void ignore_news(void *arg)
{
    (void)arg;
}

static const struct snap_content *look(void)
{
    static struct snapshot *shown;

    snapshot_unref(shown);
    shown = rs_snapshot(rs);
    assert_non_null(shown);
    return &shown->content;
}

static void open_dashboard(void)
{
    on_news = ignore_news;
    restart(0);
    on_news = NULL;
    assert_int_equal(look()->records.count, 0);
}

TEST_RS(the_dashboard_counts_each_kind_of_request_and_follows_a_record)
{
    static const struct {
        const char *method;
        enum snap_request_kind kind;
        int times;
    } sent[] = {{"KEEP-ALIVE", SNAP_REQUEST_KEEPALIVE, 5},
                {"PQUERY", SNAP_REQUEST_PQUERY, 4},
                {"LEAVE", SNAP_REQUEST_LEAVE, 1},
                {"REGISTER", SNAP_REQUEST_REGISTER, 2}};

    open_dashboard();
    const uint64_t cookie = join();

    for (size_t i = 0; i < sizeof(sent) / sizeof(sent[0]); i++) {
        const int64_t before = look()->rs.request_counts[sent[i].kind];

        for (int n = 0; n < sent[i].times; n++)
            assert_in_range(ask_anew(sent[i].method, cookie, "Port: 20001\r\n"), 200, 204);
        assert_int_equal(look()->rs.request_counts[sent[i].kind], before + sent[i].times);
    }
    const struct snap_record *row = rows_at(&look()->records, 0);

    assert_int_equal(row->registration_count, 3);
    assert_true(row->is_active);
    assert_in_range((row->expires_at_us - clock_mono_us()) / CLOCK_US_PER_S, 7000, 7201);
    assert_in_range(clock_wall_s() - row->last_registered_s, 0, 200);
    assert_int_equal(look()->rs.active_peer_count, 1);
    assert_int_equal(ask_anew("KEEP-ALIVE", 7, ""), 401);
    assert_int_equal(look()->rs.error_count, 1);
    assert_true(look()->rs.load.connections > 0);

    skipped_s += 7202;
    row = rows_at(&look()->records, 0);
    assert_false(row->is_active);
    assert_int_equal(look()->rs.active_peer_count, 0);
    assert_int_equal(look()->rs.known_peer_count, 1);
}

TEST_RS(without_a_dashboard_only_the_latest_requests_are_kept)
{
    enum { SENT = 600 };

    open_dashboard();
    rs_stop_snapshots(rs);
    const uint64_t cookie = join();

    for (int n = 0; n < SENT; n++)
        assert_int_equal(ask_anew("PQUERY", cookie, ""), 204);
    assert_in_range(look()->requests.count, 100, SENT - 1);
}

#define DAY_S INT64_C(86400)

static uint64_t visit(void)
{
    const uint64_t cookie = join();

    assert_int_equal(ask_anew("LEAVE", cookie, ""), 200);
    return cookie;
}

static bool is_known(uint64_t cookie)
{
    return ask_anew("KEEP-ALIVE", cookie, "") != 401;
}

TEST_RS(a_running_server_deletes_records_after_30_days_and_reuses_no_id)
{
    const uint64_t restored = visit();

    skipped_s += 10 * DAY_S;
    restart(0);
    const uint64_t left = visit(), silent = join();

    skipped_s += 19 * DAY_S;
    assert_true(is_known(restored));
    skipped_s += 2 * DAY_S;
    assert_false(is_known(restored));
    assert_true(is_known(left) && is_known(silent));
    skipped_s += 10 * DAY_S;
    assert_false(is_known(left) || is_known(silent));

    rs_stop(rs);
    rs = NULL;
    skipped_s -= 20 * DAY_S; /* so the start itself deletes nothing */
    restart(0);
    assert_false(is_known(left));
    (void)join();
    assert_int_equal(only_row().peer_id, 4);
}

TEST_RS(more_old_records_than_one_sweep_deletes_all_go)
{
    enum { BATCH = 2525, RECORDS = 4 * BATCH };
    struct stored_record *records = calloc(BATCH, sizeof(*records));
    struct records_loaded left = {0};

    assert_non_null(records);
    rs_stop(rs);
    rs = NULL;
    snprintf(records_path, sizeof(records_path), "%s/records.db", dir);
    const int64_t now_s = clock_wall_s();
    struct record_store *store = records_open();

    for (uint32_t peer = 0; peer < RECORDS; peer += BATCH) {
        for (uint32_t i = 0; i < BATCH; i++)
            records_make(&records[i], peer + i + 1);
        assert_int_equal(record_store_put(store, records, BATCH, now_s, NULL, NULL), DI_OK);
    }
    record_store_close(store);
    free(records);
    restart(0);
    /* All records have expired long before the first sweep finds one that is old enough. */
    for (int week = 0; week < 7; week++) {
        skipped_s += 7 * DAY_S;
        assert_false(is_known(7));
    }
    rs_stop(rs);
    rs = NULL;
    records_load_at(now_s, &left);   /* at that time, loading deletes nothing */
    assert_int_equal(left.count, 1); /* the highest id stays */
    free(left.record);
}

TEST_RS(the_30_days_count_from_the_last_renewal_also_on_the_dashboard)
{
    open_dashboard();
    const uint64_t cookie = join();

    for (int hour = 0; hour < 48; hour++) {
        skipped_s += 3600;
        assert_int_equal(ask_anew("KEEP-ALIVE", cookie, ""), 200);
    }
    skipped_s += 29 * DAY_S;
    assert_int_equal(look()->records.count, 1);
    skipped_s += 2 * DAY_S;
    assert_int_equal(look()->records.count, 0);
}

TEST_RS(the_page_shows_active_peers_before_those_that_left)
{
    (void)visit();
    (void)enter(&c, 20002);
    char *page = raw_exchange(rs_addr(rs), "GET / HTTP/1.0\r\n\r\n", &(size_t){0});
    const char *active = strstr(page, ":20002"), *left = strstr(page, ":20001");

    assert_true(active != NULL && left != NULL && active < left);
    free(page);
}
