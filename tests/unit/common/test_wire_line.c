/* The one-line form of the original's programs: requests, answers, and pickles as Python writes them. */
#include "../../support/test.h"

#include "p2pdi/common/wire/line.h"

#include <stdio.h>
#include <string.h>

#define HOST " P2P-DI/1.0 Host: 192.168.1.66"

static int parse(const char *text, struct wire_request *r)
{
    struct wire_fault fault;

    return wire_parse_any_form(text, strlen(text), r, &fault);
}

/* ---- requests -------------------------------------------------------------------------------- */

TEST(the_original_requests_are_understood)
{
    static const struct {
        const char *text;
        enum wire_method method;
        uint32_t rfc;
        uint16_t port;
        uint64_t cookie;
    } rows[] = {
        {"REGISTER" HOST " Port: 40001 ", WIRE_REGISTER, 0, 40001, 0},
        {"REGISTER" HOST " Cookie: 76 Port: 40001 ", WIRE_REGISTER, 0, 40001, 76},
        {"PQUERY" HOST " Cookie: 76 40001 ", WIRE_PQUERY, 0, 40001, 76},
        {"PQUERY" HOST " Cookie: 76 Listening port 40001", WIRE_PQUERY, 0, 40001, 76},
        {"LEAVE" HOST " Cookie: 76 40001 ", WIRE_LEAVE, 0, 40001, 76},
        {"KEEP-ALIVE" HOST " Cookie: 76 40001 \r\n", WIRE_KEEP_ALIVE, 0, 40001, 76},
        {"GET RFC-INDEX" HOST, WIRE_GET_INDEX, 0, 0, 0},
        {"GET RFC 8609" HOST "\n", WIRE_GET_RFC, 8609, 0, 0},
        {"\r\nGET RFC 8609 P2P-DI/1.0 Host:h Unknown: 5 x", WIRE_GET_RFC, 8609, 0, 0},
        {"CLOSE CONNECTION P2P-DI/1.0 HOST: 192.168.1.47", WIRE_METHOD_COUNT, 0, 0, 0},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct wire_request r;

        if (parse(rows[i].text, &r) != 0)
            fail_msg("refused: %s", rows[i].text);
        assert_int_equal(r.form, WIRE_LINE);
        assert_int_equal(r.method, rows[i].method);
        assert_int_equal(r.rfc, rows[i].rfc);
        assert_int_equal(r.port, rows[i].port);
        assert_int_equal(r.cookie, rows[i].cookie);
        assert_int_equal(r.host.n, 0); /* the server's, not the client's name */
        assert_int_equal(r.should_close, r.method == WIRE_METHOD_COUNT || r.method == WIRE_GET_RFC);
    }
}

TEST(the_limits_are_those_of_the_framed_form)
{
    static const char *const wrong[] = {
        "REGISTER" HOST,
        "REGISTER" HOST " Port: 0",
        "REGISTER" HOST " Port: 65536",
        "REGISTER" HOST " Port: 40001 Port: 40001",
        "REGISTER" HOST " Port: 40001 40001",
        "REGISTER" HOST " Port: -1",
        "REGISTER" HOST " Port:",
        "LEAVE" HOST " Cookie: 9223372036854775808 40001",
        "LEAVE" HOST " Cookie: 76 Cookie: 76 40001",
        "LEAVE" HOST " Cookie: x 40001",
        "GET RFC 100000000" HOST,
        "GET RFC x" HOST,
        "GET RFC\x01 1" HOST,
    };
    struct wire_request r;

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        if (parse(wrong[i], &r) != 400)
            fail_msg("taken: %s", wrong[i]);
}

TEST(an_unknown_method_is_told_at_once)
{
    struct wire_request r;

    assert_int_equal(parse("HELLO" HOST, &r), 405);
    assert_int_equal(r.form, WIRE_LINE);
}

TEST(a_line_with_too_many_fields_is_refused)
{
    char line[WIRE_HEAD_MAX] = "PQUERY P2P-DI/1.0";
    struct wire_request r;

    for (size_t at = strlen(line); at + 3 < sizeof(line); at += 2)
        memcpy(line + at, " 1", 3);
    assert_int_equal(parse(line, &r), 431);
}

static enum wire_parse_status frame(const char *text, size_t len, struct wire_frame *f)
{
    *f = (struct wire_frame){0};
    return wire_frame_any_form(f, text, len);
}

TEST(a_line_is_whole_at_its_end_or_after_a_pause)
{
    static const char line[] = "GET RFC 8609" HOST "\r\nmore";
    struct wire_frame f;

    assert_int_equal(frame(line, strlen(line), &f), WIRE_COMPLETE);
    assert_int_equal(f.head_len, strlen(line) - 4);
    assert_int_equal(frame(line, f.head_len - 2, &f), WIRE_INCOMPLETE);
    assert_int_equal(f.form, WIRE_LINE);
    /* So a client of this form gets its errors in this form. */
    assert_int_equal(frame("GET RFC 8609" HOST "\x01", 43, &f), WIRE_MALFORMED);
    assert_int_equal(f.form, WIRE_LINE);
}

TEST(an_empty_line_before_it_counts_towards_its_length)
{
    static const char line[] = "\r\nGET RFC 8609" HOST "\r\n";
    struct wire_frame f;

    assert_int_equal(frame(line, strlen(line), &f), WIRE_COMPLETE);
    assert_int_equal(f.head_len, strlen(line));
}

/* Cut anywhere, a request of another form is never taken for this one. */
TEST(other_forms_are_not_taken_for_it)
{
    static const char *const others[] = {
        "REGISTER P2P-DI/1.0\r\nHost: h P2P-DI/1.0 x\r\nPort: 40001\r\n\r\n",
        "GET RFC 8609 P2P-DI/1.0\r\nHost: h\r\n\r\n",
        "GET RFC-Index P2P-DI/1.0 \r\n\r\n",
        "GET /a P2P-DI/1.0 b HTTP/1.1\r\nHost: h\r\n\r\n",
        "GET RFC 8609 P2P-DI/1.1 Host: h",
    };
    struct wire_frame f;

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        for (size_t len = 0; len <= strlen(others[i]); len++)
            if (frame(others[i], len, &f) != WIRE_MALFORMED && f.form == WIRE_LINE)
                fail_msg("taken after %zu bytes: %s", len, others[i]);
}

TEST(requests_are_written_as_the_original_writes_them)
{
    static const struct {
        struct wire_request r;
        const char *text;
    } rows[] = {
        {{.method = WIRE_REGISTER, .has_port = true, .port = 40001},
         "REGISTER" HOST " Port: 40001 "},
        {{.method = WIRE_REGISTER,
          .has_port = true,
          .port = 40001,
          .has_cookie = true,
          .cookie = 76},
         "REGISTER" HOST " Cookie: 76 Port: 40001 "},
        {{.method = WIRE_PQUERY, .has_port = true, .port = 40001, .has_cookie = true, .cookie = 76},
         "PQUERY" HOST " Cookie: 76 40001 "},
        {{.method = WIRE_GET_INDEX}, "GET RFC-INDEX" HOST},
        {{.method = WIRE_GET_RFC, .rfc = 8609}, "GET RFC 8609" HOST},
        {{.method = WIRE_METHOD_COUNT}, "CLOSE CONNECTION P2P-DI/1.0 HOST: 192.168.1.66"},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct wire_request r = rows[i].r;
        struct buf out;

        r.host = SLICE("192.168.1.66");
        buf_init(&out, 1000);
        wire_line_format(&out, &r);
        buf_append_char(&out, '\0');
        assert_string_equal(buf_bytes(&out), rows[i].text);
        buf_fini(&out);
    }
}

/* The original's RS takes a sixth word for a port. */
TEST(a_shielded_register_has_at_most_five_words_and_says_the_same)
{
    const struct wire_request sent = {.method = WIRE_REGISTER,
                                      .host = SLICE("h"),
                                      .os = SLICE("Linux"),
                                      .nonce = SLICE("n"),
                                      .has_port = true,
                                      .port = 40001,
                                      .has_cookie = true,
                                      .cookie = 76};
    struct wire_request r;
    struct buf out;
    size_t blanks = 0;

    buf_init(&out, 1000);
    wire_request_format(&out, &sent);
    wire_line_tabify_register(&out);
    for (size_t i = 0; i < out.len; i++)
        blanks += buf_bytes(&out)[i] == ' ';
    assert_in_range(blanks, 1, 4);
    buf_append_char(&out, '\0');
    assert_int_equal(parse(buf_bytes(&out), &r), 0);
    assert_true(slice_equal(r.host, sent.host) && slice_equal(r.os, sent.os) &&
                slice_equal(r.nonce, sent.nonce));
    buf_fini(&out);
}

/* ---- answers --------------------------------------------------------------------------------- */

TEST(answers_are_read_with_what_came_behind_them)
{
    static const char registered[] = "P2P-DI/1.0 200 OK Cookie: 76 ";
    static const char listed[] = "P2P-DI/1.0 400 OK Host:192.168.1.66\x80\x03}q\x00.";
    uint64_t cookie;
    size_t end;

    for (size_t len = 0; len < sizeof(registered); len++)
        assert_int_equal(
            wire_line_parse_response((struct slice){registered, len}, WIRE_REGISTER, &cookie, &end),
            len == sizeof(registered) - 1 ? WIRE_COMPLETE : WIRE_INCOMPLETE);
    assert_int_equal(cookie, 76);
    for (size_t len = 0; len <= 36; len++)
        assert_int_equal(
            wire_line_parse_response((struct slice){listed, len}, WIRE_PQUERY, &cookie, &end),
            len == 36 ? WIRE_COMPLETE : WIRE_INCOMPLETE);
    assert_int_equal(end, 35);
    assert_int_equal(wire_line_parse_response(SLICE("P2P-DI/1.0 401 "), WIRE_PQUERY, &cookie, &end),
                     WIRE_MALFORMED);
}

/* ---- pickles --------------------------------------------------------------------------------- */

struct seen {
    size_t values;
    char text[400];
};

static void see(void *arg, uint64_t key, struct slice name, struct slice value)
{
    struct seen *s = arg;

    s->values++;
    if (!slice_equal(name, SLICE("peer name")) && strlen(s->text) < 300)
        (void)snprintf(s->text + strlen(s->text), 100, "%d:%.*s ", (int)key, (int)value.n, value.p);
}

/* {'8609': [{'RFC Title': 'A', 'TTL': 7200}], '8610': [{'RFC Title': 'A', 'TTL': 5}]} */
#define P0                                                                                         \
    "(dp0\nV8609\np1\n(lp2\n(dp3\nVRFC Title\np4\nVA\np5\nsVTTL\np6\nI7200\nsasV8610\np7\n(lp8\n"  \
    "(dp9\ng4\ng5\nsg6\nI5\nsas."
#define P2                                                                                         \
    "\x80\x03}q\x00(X\x04\x00\x00\x00"                                                             \
    "8609q\x01]q\x02}q\x03(X\t\x00\x00\x00RFC Titleq\x04X\x01\x00\x00\x00"                         \
    "Aq\x05X\x03\x00\x00\x00TTLq\x06M \x1cuaX\x04\x00\x00\x00"                                     \
    "8610q\x07]q\x08}q\t(h\x04h\x05h\x06K\x05uau."
#define P4                                                                                         \
    "\x80\x04\x95"                                                                                 \
    "8\x00\x00\x00\x00\x00\x00\x00}\x94(\x8c\x04"                                                  \
    "8609\x94]\x94}\x94(\x8c\tRFC Title\x94\x8c\x01"                                               \
    "A\x94\x8c\x03TTL\x94M \x1cua\x8c\x04"                                                         \
    "8610\x94]\x94}\x94(h\x04h\x05h\x06K\x05uau."

#define BYTES(text) {(text), sizeof(text) - 1}
static const struct slice by_python[] = {BYTES(P0), BYTES(P2), BYTES(P4)};

TEST(pickles_of_each_protocol_are_read)
{
    for (size_t i = 0; i < sizeof(by_python) / sizeof(by_python[0]); i++) {
        struct seen seen = {0};

        assert_int_equal(wire_pickle_read(by_python[i], see, &seen), WIRE_COMPLETE);
        assert_string_equal(seen.text, "8609:A 8609:7200 8610:A 8610:5 ");
        for (size_t len = 0; len < by_python[i].n; len++)
            assert_int_equal(wire_pickle_read((struct slice){by_python[i].p, len}, NULL, NULL),
                             WIRE_INCOMPLETE);
    }
}

/* {76: {'port': '4'}, 30: {'port': '5', 'TTL': 1}}: several dicts before they get their places */
TEST(each_value_is_told_with_the_key_of_its_dict)
{
    static const struct slice peers = BYTES("\x80\x04}\x94(KL}\x94\x8c\x04port\x94\x8c\x01"
                                            "4\x94sK\x1e}\x94(h\x02\x8c\x01"
                                            "5\x94\x8c\x03TTL\x94K\x01uu.");
    struct seen seen = {0};

    assert_int_equal(wire_pickle_read(peers, see, &seen), WIRE_COMPLETE);
    assert_string_equal(seen.text, "76:4 30:5 30:1 ");
}

/* {70000: {'port': 65536, 'TTL': -1}} */
TEST(numbers_have_up_to_four_bytes_and_negative_ones_are_zero)
{
    static const struct slice peers = BYTES("\x80\x04}Jp\x11\x01\x00}(\x8c\x04portJ\x00\x00\x01\x00"
                                            "\x8c\x03TTLJ\xff\xff\xff\xffus.");
    struct seen seen = {0};

    assert_int_equal(wire_pickle_read(peers, see, &seen), WIRE_COMPLETE);
    assert_string_equal(seen.text, "70000:65536 70000:0 ");
}

/* Protocol 0 has Latin-1 with escapes, also in a text that comes again. The others have UTF-8. */
TEST(texts_of_each_protocol_become_utf8)
{
    static const struct {
        struct slice pickle;
        const char *text;
    } rows[] = {
        {BYTES("(dI1\n(dVa\nV\xdc\\u2013\\u005c\\U0001f600\np0\nsVb\ng0\nss."),
         "1:\xc3\x9c\xe2\x80\x93\\\xf0\x9f\x98\x80 1:\xc3\x9c\xe2\x80\x93\\\xf0\x9f\x98\x80 "},
        {BYTES("(dI1\n(dVa\nV\\uxyz0\\Uffffffff\\u20\nss."), "1:\\uxyz0\\Uffffffff\\u20 "},
        {BYTES("\x80\x04}K\x01}\x8c\x01t\x8c\x08\xc3\x9c\\u2013ss."), "1:\xc3\x9c\\u2013 "},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct seen seen = {0};

        assert_int_equal(wire_pickle_read(rows[i].pickle, see, &seen), WIRE_COMPLETE);
        assert_string_equal(seen.text, rows[i].text);
    }
}

TEST(pickles_that_are_programs_are_refused)
{
    static const struct slice bad[] = {
        BYTES("cos\nsystem\n(S'true'\ntR."),                       /* os.system */
        BYTES("\x80\x04\x8c\x02os\x8c\x06system\x93."),            /* a name to import */
        BYTES("(dVa\n(cos\nsystem\nos."),                          /* within a dict */
        BYTES("}Va\n\x80\x02G\x00\x00\x00\x00\x00\x00\x00\x00s."), /* a float */
        BYTES("(dg0\n."),                                          /* what was not noted */
        BYTES("(dp5\n."),                                          /* a place far off */
        BYTES("}X\xff\xff\xff\xff."),                              /* 4 GB of text */
    };

    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        if (wire_pickle_read(bad[i], NULL, NULL) != WIRE_MALFORMED)
            fail_msg("not refused: %zu", i);
}

TEST(lists_are_cut_where_their_readers_stop)
{
    struct wire_peer_row peer = {.addr = addr_ipv4(192, 168, 100, 100, 40001), .is_active = true};
    struct wire_index_row rfc = {
        .holder = peer.addr, .ttl_s = 7200, .title = "Caf\xc3\xa9 \\ S/MIME: Why?"};
    struct seen seen = {0};
    struct buf rows, out;

    buf_init(&rows, (size_t)4 << 20);
    buf_init(&out, (size_t)1 << 20);
    wire_peer_header_format(&rows);
    for (peer.peer_id = 1; peer.peer_id <= 1000; peer.peer_id++)
        wire_peer_row_format(&rows, &peer);
    wire_pickle_peers(&out, (struct slice){buf_bytes(&rows), rows.len});
    assert_true(wire_pickle_is_ours((struct slice){buf_bytes(&out), out.len}));
    assert_in_range(out.len, 3900, 4096);
    assert_int_equal(wire_pickle_read((struct slice){buf_bytes(&out), out.len}, see, &seen),
                     WIRE_COMPLETE);
    assert_in_range(seen.values, 6 * 30, 6 * 60);

    buf_clear(&rows);
    buf_clear(&out);
    seen = (struct seen){0};
    wire_index_header_format(&rows);
    for (rfc.rfc = 1; rfc.rfc <= 100; rfc.rfc++) {
        rfc.ttl_s = rfc.rfc == 2 ? 0 : 7200; /* held as PDF alone */
        wire_index_row_format(&rows, &rfc);
    }
    wire_pickle_index(&out, (struct slice){buf_bytes(&rows), rows.len});
    assert_int_equal(wire_pickle_read((struct slice){buf_bytes(&out), out.len}, see, &seen),
                     WIRE_COMPLETE);
    assert_int_equal(seen.values, 3 * 99);
    assert_memory_equal(seen.text, "1:Caf-- - S-MIME- Why- 1:7200 3:", 32);

    buf_clear(&out);
    for (; rfc.rfc <= 10000; rfc.rfc++)
        wire_index_row_format(&rows, &rfc);
    wire_pickle_index(&out, (struct slice){buf_bytes(&rows), rows.len});
    assert_in_range(out.len, WIRE_LINE_INDEX_MAX - 20, WIRE_LINE_INDEX_MAX);
    assert_int_equal(wire_pickle_read((struct slice){buf_bytes(&out), out.len}, NULL, NULL),
                     WIRE_COMPLETE);
    assert_non_null(memmem(buf_bytes(&out), out.len, "V3000\n", 6));
    buf_fini(&rows);
    buf_fini(&out);
}
