/* Events, errors and traces as lines, what goes to which stream, and tables. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/progress.h"
#include "p2pdi/front/console/table.h"

#include "p2pdi/common/base/log.h"

/* Ends a buffer as a string. */
static const char *text_of(struct buf *b)
{
    buf_append_char(b, '\0');
    assert_int_equal(buf_status(b), DI_OK);
    return buf_bytes(b);
}

/* json: what follows "t", without the last brace. NULL: not compared. */
static void assert_event(struct peer_event ev, const char *name, const char *json, const char *text)
{
    struct buf b;
    char want[1024];

    buf_init(&b, 65536);
    if (json != NULL) {
        snprintf(want, sizeof(want), "{\"v\":1,\"event\":\"%s\",\"t\":1.250000%s}\n", name, json);
        ev.at_us = 3250000;
        event_format_json(&b, &ev, 2000000);
        assert_string_equal(text_of(&b), want);
        buf_clear(&b);
    }
    event_format_text(&b, &ev);
    assert_string_equal(text_of(&b), text);
    buf_fini(&b);
}

TEST(events_have_their_fields_and_a_sentence)
{
    struct wire_peer_row row = {.addr = addr_ipv4(10, 0, 0, 1, 40001),
                                .peer_id = 7,
                                .is_active = true,
                                .ttl_s = 7100,
                                .registration_count = 2,
                                .reachable = WIRE_REACHABLE_YES};
    struct addr here = addr_ipv4(127, 0, 0, 1, 40000);

    assert_event((struct peer_event){.kind = PEER_EV_LISTENING, .addr = here}, "listening",
                 ",\"host\":\"127.0.0.1\",\"port\":40000", "listening 127.0.0.1:40000\n");
    assert_event((struct peer_event){.kind = PEER_EV_REGISTERED, .peer_id = 12, .ttl_s = 7200},
                 "registered",
                 ",\"peer\":12,\"ttl\":7200,\"reachable\":\"unknown\",\"tunnel\":false",
                 "registered as peer 12 for 7200 s, reachable: unknown\n");
    assert_event((struct peer_event){.kind = PEER_EV_LEFT}, "left", "", "left\n");
    assert_event((struct peer_event){.kind = PEER_EV_REGISTERED, .addr = here, .peer_id = 12},
                 "registered",
                 ",\"peer\":12,\"ttl\":0,\"reachable\":\"unknown\",\"rs\":\"127.0.0.1:40000\","
                 "\"tunnel\":false",
                 "registered as peer 12 for 0 s, reachable: unknown, server 127.0.0.1:40000\n");
    assert_event((struct peer_event){.kind = PEER_EV_LEFT, .addr = here}, "left",
                 ",\"rs\":\"127.0.0.1:40000\"", "left 127.0.0.1:40000\n");
    assert_event((struct peer_event){.kind = PEER_EV_PEERS}, "peers", ",\"count\":0,\"peers\":[]",
                 "no active peers\n");
    assert_event((struct peer_event){.kind = PEER_EV_PEERS, .rows = &row, .count = 1}, "peers",
                 ",\"count\":1,\"peers\":[{\"host\":\"10.0.0.1\",\"port\":40001,\"peer\":7,"
                 "\"active\":true,\"ttl\":7100,\"registrations\":2,"
                 "\"last_registered\":\"1970-01-01T00:00:00Z\",\"reachable\":\"yes\"}]",
                 "1 peer is active\n");
    assert_event((struct peer_event){.kind = PEER_EV_INDEX, .documents = 60, .entries = 61},
                 "index", ",\"rfcs\":60,\"entries\":61", "60 RFCs known, 61 copies\n");
    assert_event((struct peer_event){.kind = PEER_EV_DONE,
                                     .rfc = 8609,
                                     .addr = here,
                                     .bytes = 100,
                                     .wire_bytes = 40,
                                     .elapsed_us = 1234,
                                     .transfer_us = 1000,
                                     .sha256 = {{0xab}}},
                 "done",
                 ",\"rfc\":8609,\"from\":\"127.0.0.1:40000\",\"bytes\":100,\"wire_bytes\":40,"
                 "\"us\":1234,\"sha256\":"
                 "\"ab00000000000000000000000000000000000000000000000000000000000000\","
                 "\"own_us\":1000,\"tunnel\":false",
                 "RFC 8609 from 127.0.0.1:40000: 100 B in 1.0ms\n");
    assert_event(
        (struct peer_event){
            .kind = PEER_EV_COMPLETE, .files = 2, .bytes = 3, .elapsed_us = 4, .ok = true},
        "complete",
        ",\"files\":2,\"bytes\":3,\"us\":4,\"voted\":0,\"differing\":0,\"replaced\":0,"
        "\"old_list\":false,\"dead\":0,"
        "\"ok\":true",
        "2 files, 3 B, in 4us\n");
    assert_event((struct peer_event){.kind = PEER_EV_DROPPED, .rfc = 5}, "dropped", ",\"rfc\":5",
                 "RFC 5 cancelled\n");
    assert_event((struct peer_event){.kind = PEER_EV_ERROR, .what = "a\"b", .why = "c"}, "error",
                 ",\"what\":\"a\\\"b\",\"why\":\"c\",\"hint\":\"\"", "a\"b: c\n");
    assert_event(
        (struct peer_event){.kind = PEER_EV_ERROR, .what = "a \033[1mb", .why = "c", .hint = "d"},
        "error", NULL, "a  [1mb: c\n  try: d\n");
}

TEST(a_failure_names_the_peers_with_each_reason)
{
    struct sched_attempt tried[3] = {{addr_ipv4(10, 0, 0, 1, 1), SCHED_NOT_FOUND},
                                     {addr_ipv4(10, 0, 0, 2, 2), SCHED_REFUSED},
                                     {addr_ipv4(10, 0, 0, 3, 3), SCHED_NOT_FOUND}};
    struct peer_event ev = {.kind = PEER_EV_FAILED, .rfc = 5, .attempts = tried};

    assert_event(ev, "failed", ",\"rfc\":5,\"tried\":[]", "RFC 5 failed: no peer has it\n");
    ev.count = 1;
    assert_event(ev, "failed",
                 ",\"rfc\":5,\"tried\":[{\"from\":\"10.0.0.1:1\",\"why\":\"does not have it\"}]",
                 "RFC 5 failed: 10.0.0.1:1 does not have it\n");
    ev.count = 3;
    assert_event(ev, "failed", NULL,
                 "RFC 5 failed: 2 peers do not have it (10.0.0.1:1, 10.0.0.3:3), "
                 "10.0.0.2:2 connection refused\n");
    tried[0].why = SCHED_LOCAL;
    ev.count = 1;
    assert_event(ev, "failed", NULL, "RFC 5 could not be saved\n");
    ev.count = 2;
    ev.why = "no space left on the device";
    assert_event(ev, "failed", NULL,
                 "RFC 5 could not be saved: no space left on the device; "
                 "10.0.0.2:2 connection refused\n");
}

TEST(a_trace_is_a_header_and_the_indented_message)
{
    static const char message[] =
        "P2P-DI/1.0 200 OK\r\nContent-Length: 9\r\n\r\nA\tB\n\033[2J\x01\n";
    struct addr from = addr_ipv4(127, 0, 0, 1, 40001);
    struct buf b;

    buf_init(&b, 65536);
    event_format_trace(&b, true, &from, message, sizeof(message) - 1);
    event_format_trace(&b, false, &from, "x", 1);
    assert_string_equal(text_of(&b), "<- 127.0.0.1:40001\n   P2P-DI/1.0 200 OK\n"
                                     "   Content-Length: 9\n\n   A\\tB\n    [2J \n"
                                     "-> 127.0.0.1:40001\n   x\n");
    buf_fini(&b);
}

/* ---- streams ------------------------------------------------------------------------------------- */

static struct events e;
static int saved[2];
static char name[2][40];
static char out[4096], err[4096]; /* what went to the streams */

/* From here on, until finish, what goes to the two streams is caught. */
static void start(bool json, enum events_level level)
{
    fflush(NULL);
    for (int i = 0; i < 2; i++) {
        snprintf(name[i], sizeof(name[i]), "./test_events.XXXXXX");
        int fd = mkstemp(name[i]);
        assert_true(fd >= 0);
        saved[i] = dup(i + 1);
        dup2(fd, i + 1);
        close(fd);
    }
    events_init(&e, 0);
    events_configure(&e, json, level);
}

static void finish(void)
{
    bool good = events_fini(&e);

    for (int i = 0; i < 2; i++) {
        char *text = i == 0 ? out : err;
        dup2(saved[i], i + 1);
        close(saved[i]);
        FILE *f = fopen(name[i], "r");
        assert_non_null(f);
        text[fread(text, 1, sizeof(out) - 1, f)] = '\0';
        fclose(f);
        unlink(name[i]);
    }
    assert_true(good);
}

TEST(events_go_to_the_right_stream)
{
    struct peer_event error = {.kind = PEER_EV_ERROR, .what = "w", .why = "y", .hint = "h"};
    struct peer_event left = {.kind = PEER_EV_LEFT};
    struct addr from = addr_ipv4(127, 0, 0, 1, 40001);

    start(false, EVENTS_NORMAL);
    events_on_peer_event(&e, &left);
    events_info(&e, "%s", "nobody has \033[1mthis\nor that"); /* harmless for the terminal */
    events_configure(&e, false, EVENTS_QUIET);
    events_on_peer_event(&e, &left);
    events_info(&e, "not said");
    events_on_peer_event(&e, &error);
    finish();
    assert_string_equal(out, "");
    assert_string_equal(err, "left\nnobody has  [1mthis\nor that\np2pdi: w: y\n  try: h\n");

    start(true, EVENTS_NORMAL);
    events_on_peer_event(&e, &left);
    events_on_peer_event(&e, &error);
    events_trace(&e, true, &from, "x", 1);
    log_write(LOG_WARN, "%s", "a warning");
    finish();
    assert_string_equal(out, "{\"v\":1,\"event\":\"left\",\"t\":0.000000}\n"
                             "{\"v\":1,\"event\":\"error\",\"t\":0.000000,\"what\":\"w\","
                             "\"why\":\"y\",\"hint\":\"h\"}\n");
    assert_string_equal(err, "p2pdi: w: y\n  try: h\n<- 127.0.0.1:40001\n   x\n"
                             "p2pdi: warning: a warning\n");
}

TEST(an_unchanged_number_of_peers_is_printed_once)
{
    static const size_t counts[] = {0, 0, 2, 0};

    start(false, EVENTS_NORMAL);
    for (size_t i = 0; i < 4; i++)
        events_on_peer_event(&e, &(struct peer_event){.kind = PEER_EV_PEERS, .count = counts[i]});
    finish();
    assert_string_equal(err, "no active peers\n2 peers are active\nno active peers\n");
}

/* Lets the RFCs from 1 to count fail, one each step_us. */
static void fail_many(uint32_t count, enum sched_why why, int64_t at_us, int64_t step_us)
{
    struct sched_attempt tried = {addr_ipv4(10, 0, 0, 1, 1), why};

    for (uint32_t rfc = 1; rfc <= count; rfc++)
        events_on_peer_event(&e, &(struct peer_event){.kind = PEER_EV_FAILED,
                                                      .rfc = rfc,
                                                      .at_us = at_us + rfc * step_us,
                                                      .attempts = &tried,
                                                      .count = 1});
}

/* A holder that goes with a hundred documents unsent makes a few lines, not a hundred. */
TEST(failures_beyond_the_first_are_counted)
{
    static const char five[] = "p2pdi: RFC 1 failed: 10.0.0.1:1 connection refused\n"
                               "p2pdi: RFC 2 failed: 10.0.0.1:1 connection refused\n"
                               "p2pdi: RFC 3 failed: 10.0.0.1:1 connection refused\n"
                               "p2pdi: RFC 4 failed: 10.0.0.1:1 connection refused\n"
                               "p2pdi: RFC 5 failed: 10.0.0.1:1 connection refused\n";
    char want[4096];

    start(false, EVENTS_NORMAL);
    fail_many(91, SCHED_REFUSED, 1000, 0);
    events_on_peer_event(&e, &(struct peer_event){.kind = PEER_EV_PEERS, .at_us = 1000});
    fail_many(2, SCHED_NOT_FOUND, 1000, 0); /* another reason is printed */
    events_on_peer_event(&e, &(struct peer_event){.kind = PEER_EV_COMPLETE, .at_us = 2000});
    fail_many(6, SCHED_REFUSED, 3000, 0); /* another row, which ends with the program */
    finish();
    snprintf(want, sizeof(want),
             "%sno active peers\np2pdi: RFC 1 failed: 10.0.0.1:1 does not have it\n"
             "p2pdi: 87 more RFCs failed in the same way; use -v to list every failure\n"
             "%sp2pdi: 1 more RFC failed in the same way; "
             "use -v to list every failure\n",
             five, five);
    assert_string_equal(err, want);
}

/* The errata follow the RFCs, but are not part of the size. */
TEST(the_time_of_a_summary_ends_with_its_last_rfc)
{
    const int64_t s = 1000000;

    start(false, EVENTS_NORMAL);
    events_on_peer_event(&e, &(struct peer_event){.kind = PEER_EV_DONE, .rfc = 5, .at_us = 73 * s});
    events_on_peer_event(&e, &(struct peer_event){.kind = PEER_EV_COMPLETE,
                                                  .at_us = 100 * s,
                                                  .elapsed_us = 90 * s,
                                                  .files = 1,
                                                  .bytes = 500,
                                                  .ok = true});
    finish();
    assert_non_null(strstr(err, "\n1 file, 500 B, in 63.00s\n"));
}

TEST(each_failure_is_printed_if_they_are_rare_or_with_v_or_json)
{
    for (int i = 0; i < 3; i++) {
        start(i == 2, i == 1 ? EVENTS_VERBOSE : EVENTS_NORMAL);
        fail_many(9, SCHED_REFUSED, 1000, i == 0 ? 60000000 : 0);
        finish();
        assert_non_null(strstr(i == 2 ? out : err, i == 2 ? "\"rfc\":9" : "RFC 9 failed"));
        assert_null(strstr(err, "more"));
    }
}

TEST(lines_go_above_the_bar)
{
    start(false, EVENTS_NORMAL);
    events_set_bar(&e, slice_of("one\ntwo"));
    events_set_bar(&e, slice_of("one\ntwo"));
    events_on_peer_event(&e, &(struct peer_event){.kind = PEER_EV_LEFT});
    finish();
    assert_string_equal(err, "one\ntwo\r\033[1A\033[Jleft\none\ntwo\r\033[1A\033[J");
}

/* ---- tables -------------------------------------------------------------------------------------- */

/* Of these only the format counts, and a start in the far future, which makes "t" zero. */
static const struct events text = {.start_us = INT64_MAX},
                           json = {.json = true, .start_us = INT64_MAX};

TEST(the_peer_table_has_the_columns_of_the_original)
{
    struct wire_peer_row rows[2] = {{.addr = addr_ipv4(192, 168, 1, 47, 40001),
                                     .peer_id = 76,
                                     .is_active = true,
                                     .ttl_s = 6174,
                                     .registration_count = 3,
                                     .last_registered_s = 1569962033},
                                    {.addr = addr_ipv4(10, 0, 0, 1, 40000), .peer_id = 30}};
    struct peer_table t = {0};
    struct buf b;

    setenv("TZ", "UTC", 1);
    assert_true(peer_table_add(&t, &rows[0]));
    assert_true(peer_table_add(&t, &rows[1]));
    buf_init(&b, 65536);
    peer_table_format(&t, &text, &b);
    assert_string_equal(
        text_of(&b),
        "Hostname        Peer  Active Flag    TTL  Listening Port  Registrations  Most Recent "
        "Registration\n"
        "10.0.0.1          30  Inactive         0           40000              0  Thu Jan  1 "
        "00:00:00 1970\n"
        "192.168.1.47      76  Active        6174           40001              3  Tue Oct  1 "
        "20:33:53 2019\n");
    buf_fini(&b);
    peer_table_fini(&t);
}

TEST(the_index_groups_holders_by_version_of_a_document)
{
    struct wire_peer_row peer = {.addr = addr_ipv4(10, 0, 0, 1, 1), .peer_id = 7};
    struct peer_table peers = {.rows = &peer, .count = 1};
    const struct rfc_entry entries[] = {
        {.rfc = 2, .holder = addr_ipv4(10, 0, 0, 2, 2), .size_bytes = 10, .title = "Two"},
        {.rfc = 2, .holder = peer.addr, .size_bytes = 10, .title = "Two"},
        {.rfc = 2, .is_own = true, .size_bytes = 10, .title = "Two"},
        {.rfc = 2, .holder = peer.addr, .size_bytes = 10, .title = "Two", .sha256 = {{1}}},
        {.rfc = 1, .holder = peer.addr, .size_bytes = 10, .title = "One", .sha256 = {{1}}},
        {.rfc = 3, .holder = peer.addr, .title = "Two", .is_withdrawn = true},
        {.rfc = 4, .holder = peer.addr, .title = "Unlike the pattern"},
    };
    struct index_table t;
    struct buf b;

    t = (struct index_table){.pattern = slice_of("1-3")};
    for (size_t i = 0; i < sizeof(entries) / sizeof(entries[0]); i++)
        assert_true(index_table_add(&t, &entries[i]));
    buf_init(&b, 65536);
    assert_int_equal(index_table_format(&t, &peers, &text, &b), 2);
    assert_string_equal(text_of(&b), "     RFC   Size  Held by peers   Title\n"
                                     "       1    10B  7               One\n"
                                     "       2    10B  here,7,10.0.0.2:2  Two\n"
                                     "       2    10B  7               Two\n");
    buf_clear(&b);
    assert_int_equal(index_table_format(&t, &peers, &json, &b), 2);
    const char *got = text_of(&b);
    assert_non_null(strstr(got, "{\"v\":1,\"event\":\"entry\",\"t\":0.000000,\"rfc\":1,\"title\":"
                                "\"One\",\"from\":\"10.0.0.1:1\",\"own\":false,\"ttl\":0,"
                                "\"bytes\":10,\"sha256\":\"01"));
    assert_non_null(strstr(got, "\"rfcs\":2,\"entries\":5}\n"));
    buf_fini(&b);
    index_table_fini(&t);
}

/* ---- progress ------------------------------------------------------------------------------------ */

TEST(the_progress_line_fits)
{
    char line[PROGRESS_LINE_SIZE];
    struct progress_state s = {
        .finished_count = 15, .total_count = 60, .received = {1000000, 15}, .elapsed_us = 500000};

    progress_format(line, 80, &s);
    assert_non_null(strstr(line, "15/60 files"));
    assert_non_null(strstr(line, "/s  eta 2s  [#"));
    /* Three quarters of a document are here, half since two seconds ago: the rest is no speed. */
    s = (struct progress_state){.total_count = 1,
                                .received = {300000, 0.75},
                                .resumed = {100000, 0.25},
                                .elapsed_us = 2000000};
    progress_format(line, 80, &s);
    assert_non_null(strstr(line, "0/1 files  300 kB  100 kB/s  eta 1s  [##"));
    progress_format(line, 80, &(struct progress_state){0});
    assert_string_equal(line, "looking for holders");
    /* A total of the documents that are known so far would mislead. */
    s = (struct progress_state){.growth = {true, 640000, 320000}, .elapsed_us = 1000000};
    progress_format(line, 80, &s);
    assert_string_equal(line, "receiving metadata: 320 kB of 640 kB");
    s.total_count = 60;
    s.finished_count = 2;
    s.received = (struct progress_amount){1000, 2};
    progress_format(line, 100, &s);
    assert_string_equal(
        line, "2 of at least 60 files  1.0 kB  1.0 kB/s  receiving metadata: 320 kB of 640 kB");
    s = (struct progress_state){
        .finished_count = 7, .total_count = 9, .received = {UINT64_MAX, 7}, .elapsed_us = 1};
    for (size_t columns = 2; columns < 400; columns++) {
        progress_format(line, columns, &s);
        assert_true(strlen(line) < (columns < 256 ? columns : 256));
    }
}

/* Bytes of a document that fails later have come all the same. */
TEST(the_bytes_of_progress_never_fall)
{
    struct progress p;

    progress_init(&p, NULL);
    assert_int_equal(progress_update_shown_bytes(&p, 403), 403);
    progress_on_event(&p, &(struct peer_event){.kind = PEER_EV_FAILED});
    assert_int_equal(progress_update_shown_bytes(&p, 361), 403);
    progress_on_event(&p, &(struct peer_event){.kind = PEER_EV_DONE, .bytes = 500});
    assert_int_equal(progress_update_shown_bytes(&p, 0), 500);
    progress_fini(&p);
}

int main(void)
{
    const char *dir = getenv("TMPDIR");
    if (dir != NULL && chdir(dir) != 0)
        return 1;
    return test_run();
}
