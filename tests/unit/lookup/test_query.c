#include "../../support/test.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/lookup/query/query.h"

#include <string.h>

/* Compares a query with "RFCs#anchor series: terms", where "|" stands between the terms. */
static void assert_read_as(const char *typed, const char *expected)
{
    struct search_query q;
    struct buf out;
    buf_init(&out, 1000);
    assert_int_equal(query_parse(slice_of(typed), &q), DI_OK);
    for (size_t i = 0; i < q.rfc_count; i++)
        buf_printf(&out, "%s%u", i > 0 ? "," : "", q.rfcs[i]);
    if (q.anchor[0] != '\0')
        buf_printf(&out, "#%s", q.anchor);
    if (q.series != RFC_SERIES_NONE)
        buf_printf(&out, "%s%u", rfc_series_text(q.series), q.series_number);
    buf_append_char(&out, ':');
    for (size_t i = 0; i < q.term_count; i++)
        buf_printf(&out, "%s%s", i > 0 ? "|" : "", query_form_words(&q, i));
    buf_append(&out, "", 1);
    if (strcmp(buf_bytes(&out), expected) != 0)
        fail_msg("`%s` is read as `%s`, not `%s`", typed, buf_bytes(&out), expected);
    buf_fini(&out);
}

TEST(question_words_count_only_in_capitals_or_quotes)
{
    static const char *const cases[][2] = {{"How do I fold a line?", ":fold|line"},
                                           {"how long is a long line", ":long|line"},
                                           {"what's the client's key", ":client|key"},
                                           {"what is an AS path", ":as|path"},
                                           {"A list of A records", ":list|a|records"},
                                           {"\"should\" be", ":should"},
                                           {"to be", ":to|be"}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_read_as(cases[i][0], cases[i][1]);
}

TEST(a_question_loses_its_ok_unless_that_is_a_reply)
{
    static const char *const cases[][2] = {{"is it ok to coo", "is it to coo"},
                                           {"Is it OK to coo", "Is it to coo"},
                                           {"is loud cooing okay?", "is loud cooing"},
                                           {"when is 200 ok sent", NULL},
                                           {"when is OK sent", NULL},
                                           {"is \"ok\" sent", NULL},
                                           {"what is ok", NULL},
                                           {"IS link ok", NULL},
                                           {"pigeon ok reply", NULL}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct search_query q;
        assert_int_equal(query_parse(slice_of(cases[i][0]), &q), DI_OK);
        assert_int_equal(query_drop_word_ok(&q), cases[i][1] != NULL);
        assert_string_equal(q.typed_text, cases[i][1] != NULL ? cases[i][1] : cases[i][0]);
    }
}

TEST(only_what_a_log_has_joined_is_parted)
{
    static const char *const cases[][2] = {{"open 53/udp", "open 53 udp"},
                                           {"status=503", "status 503"},
                                           {"550-5.7.1 no", "550 5.7.1 no"},
                                           {"text/html; charset=x", "text/html"},
                                           {"HTTP/2 TCP/IP tcp-ao dns-01 dns64 2-port udp/", NULL},
                                           {"\"udp/53\"", NULL},
                                           {"rfc5321 #4.5.3", NULL},
                                           {"TCP/IP; layers", NULL}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct search_query q;
        assert_int_equal(query_parse(slice_of(cases[i][0]), &q), DI_OK);
        assert_int_equal(query_split_log_terms(&q), cases[i][1] != NULL);
        assert_string_equal(q.typed_text, cases[i][cases[i][1] != NULL]);
    }
}

TEST(rfcs_sections_and_series_are_named_as_for_read_and_info)
{
    static const char *const cases[][2] = {
        {"9111", "9111:9111"},
        {"RFC #9111", "9111:9111"},
        {"9111#4.2.1", "9111#4.2.1:"},
        {"RFC 9111#4.2", "9111#4.2:"},
        {"RFC 7231, section 6.5.1.", "7231#6.5.1:"},
        {"7231 Sec. 6", "7231#6:"},
        {"rfc9110 \xc2\xa7 8.3", "9110#8.3:"},
        {"9110 8.3", "9110#8.3:"},
        {"appendix b of [RFC3986]", "3986#B:"},
        {"https://example.org/doc/html/rfc9110#section-8.3", "9110#section-8.3:"},
        {"example.org/rfc/rfc9110.txt charset", "9110:charset"},
        {"what does RFC 5280 say about key usage", "5280:key|usage"},
        {"rfc 9110 404", "9110:404"},
        {"9110-9112", "9110,9111,9112:"},
        {"rfc 791, rfc 793", "791,793:"},
        {"STD 97", "STD97:std|97"},
        {"https://example.org/info/bcp14", "BCP14:https example org info bcp14"},
        {"401 403", ":401|403"},
        {"550 5.1.1", ":550|5 1 1"},
        {"1024-65535", ":1024 65535"},
        {"message/rfc822", ":message rfc822"},
        {"rfc822Name", ":rfc822name"},
        {"\"rfc 822\"", ":rfc 822"},
        {"section 4", ":section|4"}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_read_as(cases[i][0], cases[i][1]);
}

TEST(excluded_words_are_left_out_with_a_remark)
{
    /* The query, what is searched for, and a part of the remark. */
    static const char *const cases[][3] = {
        {"key exchange -tls -ssh", "key exchange", "'-tls -ssh'"},
        {"key NOT tls exchange", "key exchange", "'NOT tls'"},
        {"tcp -rfc793 -\"slow start\" \"fin\"", "tcp \"fin\"", "'-rfc793 -\"slow start\"'"},
        {"quic OR sctp", NULL, "OR is not supported"},
        {"pop3 -ERR", NULL, "searched for '-ERR' as typed"},
        {"routing -IPv6", NULL, "searched for '-IPv6' as typed"},
        {"congestion NOT TCP", NULL, "searched for 'TCP' as typed"},
        {"congestion -udp -TCP", "congestion -TCP", "for it); searched for '-TCP' as typed"},
        {"pop3 \"-ERR\"", NULL, NULL},
        {"-ERR", NULL, NULL},
        {"404 NOT FOUND", NULL, NULL},
        {"compression NOT RECOMMENDED", NULL, NULL},
        {"ssh -L", NULL, NULL},
        {"SHOULD NOT retry", NULL, NULL},
        {"do not retry", NULL, NULL},
        {"must NOT cache", NULL, NULL},
        {"Do NOT fragment", NULL, NULL},
        {"can a server NOT send a body", NULL, NULL},
        {"key \"-tls\" \"NOT ssh\"", NULL, NULL},
        {"keep-alive - offset -1 --date", NULL, NULL},
        {"-tls key", NULL, "searched for '-tls' as typed"},
        {"NOT tls", NULL, NULL},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct search_query q;
        char remark[QUERY_REMARK_SIZE];
        assert_int_equal(query_parse(slice_of(cases[i][0]), &q), DI_OK);
        assert_int_equal(query_drop_exclusions(&q, remark), cases[i][1] != NULL);
        assert_string_equal(q.typed_text, cases[i][cases[i][1] != NULL ? 1 : 0]);
        assert_int_equal(q.rfc_count, 0);
        assert_true(cases[i][2] != NULL ? strstr(remark, cases[i][2]) != NULL : remark[0] == '\0');
    }
}

TEST(a_search_within_an_rfc_stays_there)
{
    static const struct {
        const char *typed, *anchor;
        size_t term_count;
    } cases[] = {{"1006", "", 1},       {"20", "", 1},        {"rfc 2119", "", 1}, {"bcp14", "", 1},
                 {"close -tls", "", 1}, {"the", "", 1},       {"7.4", "", 1},      {"X.509", "", 1},
                 {"§7.4", "7.4", 0},    {"section 7", "7", 0}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct search_query q;
        char remark[QUERY_REMARK_SIZE];
        assert_int_equal(query_parse_within(slice_of(cases[i].typed), 6455, &q), DI_OK);
        (void)query_drop_exclusions(&q, remark);
        assert_true(q.is_within_rfcs && q.rfc_count == 1 && q.rfcs[0] == 6455);
        assert_int_equal(q.series, RFC_SERIES_NONE);
        assert_string_equal(q.anchor, cases[i].anchor);
        assert_int_equal(q.term_count, cases[i].term_count);
    }
}

TEST(a_series_gives_way_to_its_rfcs)
{
    struct search_query q;
    assert_int_equal(query_parse(SLICE("may in BCP 14?"), &q), DI_OK);
    assert_true(query_expand_series(&q, (const uint32_t[]){2119, 8174}, 2));
    assert_read_as(q.typed_text, "2119,8174:may");
    assert_true(q.is_within_rfcs && !query_is_location(&q));
}

TEST(a_query_says_if_it_was_cut)
{
    struct search_query q;
    assert_int_equal(query_parse(SLICE("b c d e f g h j k l m n o p q r"), &q), DI_OK);
    assert_false(q.is_truncated);
    assert_int_equal(query_parse(SLICE("b c d e f g h j k l m n o p q r s"), &q), DI_OK);
    assert_true(q.is_truncated);
    assert_int_equal(query_parse(SLICE("aa* bb* cc* dd*"), &q), DI_OK);
    assert_true(q.is_truncated && !q.forms[3].is_prefix);
}

TEST(what_is_names_a_subject_unless_it_asks_for_a_detail)
{
    static const char *const cases[][2] = {{"what is QUIC", "QUIC"},
                                           {"What is a grey dove ?", "grey dove"},
                                           {"what are the doves", "doves"},
                                           {"what are grey doves", NULL},
                                           {"what is the dove colour", NULL},
                                           {"what's a JWT?", "JWT"},
                                           {"what is a", "a"},
                                           {"what is the port of SSH", NULL},
                                           {"what is the maximum TTL", NULL},
                                           {"what is \"QUIC\"", NULL},
                                           {"what is 404", NULL},
                                           {"what is ?", NULL},
                                           {"what is rfc 9110 range", NULL},
                                           {"what does QUIC do", NULL},
                                           {"where is QUIC", NULL}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct search_query q, subject;
        assert_int_equal(query_parse(slice_of(cases[i][0]), &q), DI_OK);
        if (query_asks_what_is(&q, &subject) != (cases[i][1] != NULL))
            fail_msg("`%s` is misread", cases[i][0]);
        if (cases[i][1] != NULL)
            assert_string_equal(subject.typed_text, cases[i][1]);
    }
}
