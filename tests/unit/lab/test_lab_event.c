/* The lab accepts a child's line if it has all fields that the manual promises. */
#include "../../../src/experiment/event.h"
#include "../../support/test.h"

#include <string.h>

#define T "\"v\":1,\"t\":1.5,"
#define SHA "\"sha256\":\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\""

TEST(complete_lines_are_events)
{
    static const struct {
        const char *line;
        enum experiment_event_kind kind;
    } cases[] = {
        {"{" T "\"event\":\"listening\",\"host\":\"127.0.0.1\",\"port\":5}",
         EXPERIMENT_EV_LISTENING},
        {"{" T "\"event\":\"registered\"}", EXPERIMENT_EV_REGISTERED},
        {"{" T "\"event\":\"peers\",\"count\":7}", EXPERIMENT_EV_PEERS},
        {"{" T "\"event\":\"index\",\"rfcs\":7}", EXPERIMENT_EV_INDEX},
        {"{" T "\"event\":\"start\",\"rfc\":7,\"from\":\"10.0.0.1:5\"}", EXPERIMENT_EV_START},
        {"{" T "\"event\":\"done\",\"rfc\":7,\"from\":\"10.0.0.1:5\",\"bytes\":9,\"wire_bytes\":8,"
         "\"us\":3," SHA "}",
         EXPERIMENT_EV_DONE},
        {"{" T "\"event\":\"complete\",\"files\":7}", EXPERIMENT_EV_COMPLETE},
        {"{" T "\"event\":\"failed\",\"rfc\":7,\"tried\":[]}", EXPERIMENT_EV_FAILED},
        {"{" T "\"event\":\"error\",\"what\":\"a\",\"why\":\"b\"}", EXPERIMENT_EV_ERROR},
        {"{" T "\"event\":\"of another year\",\"x\":[{}]}", EXPERIMENT_EV_OTHER},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct experiment_event ev;

        if (experiment_event_parse(cases[i].line, &ev) != DI_OK)
            fail_msg("not taken: %s", cases[i].line);
        assert_int_equal(ev.kind, cases[i].kind);
        assert_int_equal(ev.time_us, 1500000);
    }
}

TEST(fields_are_read)
{
    struct experiment_event ev;

    assert_int_equal(experiment_event_parse("{" T
                                            "\"event\":\"done\",\"rfc\":7,\"from\":\"10.0.0.1:5\","
                                            "\"bytes\":9,\"wire_bytes\":8,\"us\":3," SHA "}",
                                            &ev),
                     DI_OK);
    assert_int_equal(ev.rfc, 7);
    assert_int_equal(ev.addr.port, 5);
    assert_int_equal(ev.bytes, 9);
    assert_int_equal(ev.wire_bytes, 8);
    assert_int_equal(ev.duration_us, 3);
    assert_int_equal(ev.sha256.byte[31], 0xef);
    assert_int_equal(experiment_event_parse(
                         "{" T "\"event\":\"failed\",\"rfc\":7,\"tried\":[{\"from\":\"10.0.0.1:5\","
                         "\"why\":\"b\\u001b[2Jusy\"},{\"why\":5},3]}",
                         &ev),
                     DI_OK);
    assert_string_equal(ev.error_text, "RFC 7: 10.0.0.1:5 b [2Jusy; ? ?; ? ?");
    assert_int_equal(
        experiment_event_parse("{" T "\"event\":\"failed\",\"rfc\":7,\"tried\":[]}", &ev), DI_OK);
    assert_string_equal(ev.error_text, "RFC 7: no peer has it");
    assert_int_equal(
        experiment_event_parse("{" T "\"event\":\"error\",\"what\":\"a\",\"why\":\"b\"}", &ev),
        DI_OK);
    assert_string_equal(ev.error_text, "a: b");
}

TEST(incomplete_lines_are_refused)
{
    static const char *const lines[] = {
        "",
        "oops",
        "[]",
        "{",
        "{" T "\"event\":\"registered\"",
        "{\"event\":\"registered\"}",
        "{\"t\":\"1\",\"event\":\"registered\"}",
        "{" T "\"event\":5}",
        "{" T "\"e\":1}",
        "{" T "\"t\":2,\"event\":\"registered\"}",
        "{" T "\"event\":\"listening\",\"port\":5}",
        "{" T "\"event\":\"listening\",\"host\":5,\"port\":5}",
        "{" T "\"event\":\"listening\",\"host\":\"x\",\"port\":5}",
        "{" T "\"event\":\"listening\",\"host\":\"127.0.0.1\"}",
        "{" T "\"event\":\"listening\",\"host\":\"127.0.0.1\",\"port\":65536}",
        "{" T "\"event\":\"listening\",\"host\":\"127.0.0.1\",\"port\":-1}",
        "{" T "\"event\":\"listening\",\"host\":\"127.0.0.1\",\"port\":5.5}",
        "{" T "\"event\":\"peers\"}",
        "{" T "\"event\":\"index\",\"rfcs\":\"7\"}",
        "{" T "\"event\":\"start\",\"from\":\"10.0.0.1:5\"}",
        "{" T "\"event\":\"start\",\"rfc\":7}",
        "{" T "\"event\":\"start\",\"rfc\":7,\"from\":\"10.0.0.1\"}",
        "{" T "\"event\":\"done\",\"rfc\":7,\"from\":\"10.0.0.1\"}",
        "{" T
        "\"event\":\"done\",\"rfc\":7,\"from\":\"10.0.0.1:5\",\"bytes\":9,\"wire_bytes\":8," SHA
        "}",
        "{" T "\"event\":\"done\",\"rfc\":7,\"from\":\"10.0.0.1:5\",\"us\":9,\"wire_bytes\":8," SHA
        "}",
        "{" T "\"event\":\"done\",\"rfc\":7,\"from\":\"10.0.0.1:5\",\"us\":9,\"bytes\":8," SHA "}",
        "{" T "\"event\":\"done\",\"rfc\":7,\"from\":\"10.0.0.1:5\",\"us\":9,\"bytes\":8,"
        "\"wire_bytes\":8}",
        "{" T "\"event\":\"done\",\"rfc\":7,\"from\":\"10.0.0.1:5\",\"us\":9,\"bytes\":8,"
        "\"wire_bytes\":8,\"sha256\":\"00\"}",
        "{" T "\"event\":\"failed\",\"rfc\":7}",
        "{" T "\"event\":\"failed\",\"tried\":[]}",
        "{" T "\"event\":\"failed\",\"rfc\":7,\"tried\":{}}",
        "{" T "\"event\":\"complete\"}",
        "{" T "\"event\":\"error\",\"what\":\"a\"}",
        "{" T "\"event\":\"error\",\"why\":\"a\"}",
    };

    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        struct experiment_event ev;

        if (experiment_event_parse(lines[i], &ev) != DI_PROTOCOL)
            fail_msg("taken: %s", lines[i]);
    }
}
