/* The batch language: what a command means, and what is said about a wrong one. */
#include "../../support/test.h"

#include <stdio.h>
#include <string.h>

#include "p2pdi/front/batch/batch.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static char why[BATCH_WHY_SIZE];
static const char *hint;

/* Parses a command that is right. Its slices point into text. */
static struct batch_command good(const char *text)
{
    struct batch_command c;
    assert_int_equal(batch_command_parse(slice_of(text), &c, why, &hint), DI_OK);
    return c;
}

TEST(every_verb_of_the_table_is_known)
{
    static const char *const arguments[BATCH_VERBS] = {[BATCH_GET] = " 1",
                                                       [BATCH_WAIT] = " peers 1",
                                                       [BATCH_SLEEP] = " 1",
                                                       [BATCH_LIMIT] = " up 1m"};

    for (enum batch_verb i = 0; i < BATCH_VERBS; i++) {
        char text[64];
        snprintf(text, sizeof(text), " \t%s%s ", batch_verb_info(i)->word,
                 arguments[i] == NULL ? "" : arguments[i]);
        struct batch_command c = good(text);
        assert_int_equal(c.verb, i);
        assert_false(c.may_fail);
        batch_command_fini(&c);
    }
    assert_int_equal(good(" ? ").verb, BATCH_HELP);
    assert_int_equal(good("p2pdi pquery").verb, BATCH_PQUERY); /* copied from a shell */
    assert_true(good("-register").may_fail);
    assert_int_equal(good("- leave").verb, BATCH_LEAVE);
    assert_int_equal(good("exit").verb, BATCH_QUIT);
    assert_int_equal(good("download all").verb, BATCH_GET);
    assert_int_equal(good("GetRFC all").verb, BATCH_GET);
    assert_int_equal(good("query").verb, BATCH_RFCQUERY);
    assert_int_equal(good("KEEP-ALIVE").verb, BATCH_KEEPALIVE);
    assert_int_equal(good("unregister").verb, BATCH_LEAVE);
    assert_int_equal(good("LS 8609").verb, BATCH_INDEX);
    assert_int_equal(good("\u00a0PQUERY\u00a0").verb, BATCH_PQUERY);
}

/* tests/unit/rfc/test_rfc_set.c has the ways to write them. */
TEST(get_and_cancel_take_numbers_and_ranges)
{
    static const struct {
        const char *text, *ranges, *from;
        bool all, serial;
    } cases[] = {
        {"get 1 2 3-5 99999999", "1-1 2-2 3-5 99999999-99999999 ", "", false, false},
        {"get 1 2 3 4 5 6 7 8 9-10 serial from 127.0.0.1:40001",
         "1-1 2-2 3-3 4-4 5-5 6-6 7-7 8-8 9-10 ", "127.0.0.1:40001", false, true},
        {"get rfc1 RFC20-Rfc29 rfc3.txt", "1-1 20-29 3-3 ", "", false, false},
        {"get 1,20-29,3", "1-1 20-29 3-3 ", "", false, false},
        {"get 1, rfc20-29 ,RFC3.TXT, serial", "1-1 20-29 3-3 ", "", false, true},
        {"get all, from 127.0.0.1:40001", "", "127.0.0.1:40001", true, false},
        {"get missing serial", "", "", true, true},
        {"GET RFC 8609 SERIAL From Peer 7", "8609-8609 ", "7", false, true},
        {"get 8624 - 8600 serial", "8600-8624 ", "", false, true},
        {"get 9000-, from \"127.0.0.1:40001\"", "9000-99999999 ", "127.0.0.1:40001", false, false},
        {"get\u00a08600\u20138610", "8600-8610 ", "", false, false},
        {"get all from 7", "", "7", true, false},
        {"cancel rfc1, 20-29", "1-1 20-29 ", "", false, false},
        {"cancel", "", "", true, false},
        {"cancel all", "", "", true, false},
        {"Cancel ALL", "", "", true, false},
        {"rfcquery peer 12", "", "12", false, false},
        {"rfcquery 12", "", "12", false, false},
        {"rfcquery all", "", "", false, false},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct batch_command c = good(cases[i].text);
        char ranges[256] = "";

        for (size_t j = 0; j < c.count; j++)
            snprintf(ranges + strlen(ranges), sizeof(ranges) - strlen(ranges), "%u-%u ",
                     c.ranges[j].first, c.ranges[j].last);
        assert_string_equal(ranges, cases[i].ranges);
        assert_true(slice_equal(c.peer_name, slice_of(cases[i].from)));
        assert_int_equal(c.is_all, cases[i].all);
        assert_int_equal(c.is_serial, cases[i].serial);
        batch_command_fini(&c);
    }
}

TEST(times_and_numbers_are_read)
{
    struct batch_command c = good("wait peers 5");

    assert_false(c.waits_for_rfcs);
    assert_int_equal(c.count_or_rate, 5);
    assert_int_equal(c.time_us, -1);
    c = good("wait rfcs 60 timeout 2.5");
    assert_true(c.waits_for_rfcs);
    assert_int_equal(c.count_or_rate, 60);
    assert_int_equal(c.time_us, 2500000);
    assert_int_equal(good("wait peers 0 timeout 0").time_us, 0);
    assert_int_equal(good("sleep 0.000001").time_us, 1);
    assert_int_equal(good("sleep 12").time_us, 12000000);
    assert_int_equal(good("sleep 5s").time_us, 5000000);
    assert_int_equal(good("sleep 250ms").time_us, 250000);
    assert_int_equal(good("sleep 1.5m").time_us, 90000000);
    assert_int_equal(good("sleep .5").time_us, 500000);
    assert_int_equal(good("sleep 2 Minutes").time_us, 120000000);
    assert_int_equal(good("sleep 1d").time_us, INT64_C(86400000000));
    assert_int_equal(good("wait 3 peers").count_or_rate, 3);
    assert_true(good("WAIT 1 RFC timeout 5").waits_for_rfcs);
    assert_false(good("sync").is_off);
    assert_false(good("sync on").is_off);
    assert_true(good("sync  OFF").is_off);
    assert_false(good("sync Yes").is_off);
    assert_true(good("sync false").is_off);
    assert_int_equal(good("index ALL").pattern.n, 0);
    assert_true(
        slice_equal(good("index  datagram  congestion ").pattern, SLICE("datagram  congestion")));
}

TEST(wrong_commands_are_explained)
{
    static const struct {
        const char *text, *why, *hint;
    } cases[] = {
        {"", "unknown batch command ''", ""},
        {"--leave", "unknown batch command '-leave'", "leave"},
        {"regsiter", "unknown batch command 'regsiter'", "register"},
        {"rfcq", "unknown batch command", "rfcquery"},
        {"GTE 1", "unknown batch command 'GTE'", "get"},
        {"8609", "unknown batch command '8609'", "get N..."},
        {"fetch 8609", "unknown batch command 'fetch'", "get"},
        {"save", "unknown batch command 'save'", "get"},
        {"xyzzy", "unknown batch command", ""},
        {"register now", "unexpected argument 'now'; usage: register", NULL},
        {"sleep 0,1", "unexpected argument '1'; usage: sleep SECONDS", NULL},
        {"get 8609, status", "missing ';' or newline before 'status'", NULL},
        {"rfcquery 1 2", "unexpected argument '2'", NULL},
        {"get", "no RFCs specified", NULL},
        {"get serial", "no RFCs specified", NULL},
        {"get ,", "no RFCs specified", NULL},
        {"get 0", "'0' is not an RFC number", NULL},
        {"get 1-2-3", "'1-2-3'", NULL},
        {"get 100000000", "'100000000'", NULL},
        {"get 18446744073709551617", "'18446744073709551617'", NULL},
        {"get 0x10", "'0x10'", NULL},
        {"get rfc8650.pdf", "'rfc8650.pdf' is not an RFC number", NULL},
        {"get 1,abc,2", "'abc' is not an RFC number, a range such as 8600-8610, 'all' or",
         "ls WORD..."},
        {"get RFC", "no RFCs specified", NULL},
        {"get mising", "'mising' is not an RFC number", "get missing"},
        {"get 8609 form 3", "'form' is not an RFC number", "get N... from PEER"},
        {"get BCP 14", "'BCP' is a series number", NULL},
        {"cancel caching", "'caching' is not an RFC number, a range such as 8600-8610 or 'all'",
         NULL},
        {"get 1 from 2 from 3", "'from' can be used only once", NULL},
        {"get 1 from", "'from' requires a peer", NULL},
        {"get all 5", "cannot be combined with", NULL},
        {"cancel 1 all", "'all'", NULL},
        {"wait", "'peers N' or 'rfcs N'", NULL},
        {"wait 5", "'peers N' or 'rfcs N'", NULL},
        {"wait peers many", "requires a number", NULL},
        {"wait peers 1 timeout", "requires a number of seconds", NULL},
        {"wait peers 1 for 5", "expected 'timeout', but found 'for'", NULL},
        {"wait peers 1 timeout 5 6", "unexpected argument '6'", NULL},
        {"sync of", "expected 'on' or 'off', but found 'of'", NULL},
        {"sleep", "requires a number of seconds", NULL},
        {"sleep .", "requires a number of seconds", NULL},
        {"sleep 5x", "requires a number of seconds", NULL},
        {"sleep 5 x", "unexpected argument 'x'", NULL},
        {"sleep 1.", "requires a number of seconds", NULL},
        {"sleep -1", "requires a number of seconds", NULL},
        {"sleep 99999999999999999999", "requires a number of seconds", NULL},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct batch_command c;
        why[0] = '\0';
        assert_int_equal(batch_command_parse(slice_of(cases[i].text), &c, why, &hint), DI_INVALID);
        batch_command_fini(&c);
        if (strstr(why, cases[i].why) == NULL)
            fail_msg("'%s': '%s' does not say '%s'", cases[i].text, why, cases[i].why);
        if (cases[i].hint != NULL)
            assert_string_equal(hint != NULL ? hint : "", cases[i].hint);
    }
}

TEST(a_text_is_split_into_commands)
{
    static const char text[] = "# a comment; quit\n"
                               "register;; pquery ; # rest is not read; quit\r\n"
                               "\n"
                               "  get 1 2\n"
                               ";\n"
                               "hold";
    static const struct {
        unsigned line;
        const char *command;
    } want[] = {{2, "register"}, {2, "pquery"}, {4, "get 1 2"}, {6, "hold"}};
    struct batch_iter t = {.rest = slice_of(text)};
    struct slice s;

    for (size_t i = 0; i < COUNT(want); i++) {
        assert_true(batch_iter_next(&t, &s));
        assert_true(slice_equal(s, slice_of(want[i].command)));
        assert_int_equal(t.line_number, want[i].line);
    }
    assert_false(batch_iter_next(&t, &s));
    assert_false(batch_iter_next(&t, &s));
}

TEST(a_number_sign_is_told_from_a_comment)
{
    static const struct {
        const char *text, *command; /* NULL: all of it */
    } cases[] = {
        {"get RFC #8609", NULL},
        {"-GET rfc#8609, #8610 serial", NULL},
        {"get 8609 and RFC #8610", NULL},
        {"get #8609 #8610", NULL},
        {"cancel RFCs #8609", NULL},
        {"ls RFC #8609", NULL},
        {"get RFC #8609 # 2 of the list", "get RFC #8609"},
        {"get RFC #8609; quit", "get RFC #8609"},
        {"get 8609 #2 of the list", "get 8609"},
        {"get 8609 #8610", "get 8609"},
        {"get all RFCs #2", "get all RFCs"},
        {"cancel #2 of the list", "cancel"},
        {"wait 1 RFC #2", "wait 1 RFC"},
        {"#1 get RFC #8609; get 1\nquit", "quit"},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        const char *want = cases[i].command != NULL ? cases[i].command : cases[i].text;
        struct batch_iter t = {.rest = slice_of(cases[i].text)};
        struct slice s;

        assert_true(batch_iter_next(&t, &s));
        if (!slice_equal(s, slice_of(want)))
            fail_msg("'%s' is read as '%.*s'", cases[i].text, (int)s.n, s.p);
    }
}
