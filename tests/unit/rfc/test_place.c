#include "../../support/test.h"

#include "p2pdi/lookup/query/query.h"
#include "p2pdi/rfc/cite/location.h"

#include <string.h>

static const struct {
    const char *typed;
    uint32_t rfc;
    const char *anchor;
} places[] = {
    {"9110#8.3", 9110, "8.3"},
    {"9110#8.3).", 9110, "8.3"},
    {"1", 1, ""},
    {"RFC #9110", 9110, ""},
    {"[RFC9110].", 9110, ""},
    {"RFC 9110 section 8.3", 9110, "8.3"},
    {"RFC 9110's section 8.3", 9110, "8.3"},
    {"rfc9110 sec. 8.3?", 9110, "8.3"},
    {"RFC9110 (Section 8.3)", 9110, "8.3"},
    {"(RFC 9110, Section 8.3)", 9110, "8.3"},
    {"[RFC9110], Section 8.3", 9110, "8.3"},
    {"[RFC9110], Section 8.3.", 9110, "8.3"},
    {"[RFC9110], Section 8.3]", 9110, "8.3"},
    {"9110 s8.3", 9110, "8.3"},
    {"9110 s8.3).", 9110, "8.3"},
    {"9110 s. 8.3", 9110, "8.3"},
    {"9110 §8.3", 9110, "8.3"},
    {"9110 8.3", 9110, "8.3"},
    {"rfc 791 3.1", 791, "3.1"},
    {"791 section 3.1", 791, "3.1"},
    {"RFC 9110 Appendix B", 9110, "B"},
    {"Section 8.3 of RFC 9110", 9110, "8.3"},
    {"Section 8.3 of [RFC9110]).", 9110, "8.3"},
    {"see section 8.3 in rfc9110", 9110, "8.3"},
    {"§ 8.3, RFC 9110", 9110, "8.3"},
    {"Appendix A.1 of RFC 9110", 9110, "A.1"},
    {"https://www.rfc-editor.org/rfc/rfc9110.html#section-8.3", 9110, "section-8.3"},
    {"https://www.w3.org/Protocols/rfc2616/rfc2616-sec14.html#sec14.9", 2616, "sec14.9"},
    {"https://www.w3.org/Protocols/rfc2616/rfc2616-sec14.html", 2616, "14"},
    {"https://www.rfc-editor.org/rfc/pdfrfc/rfc9110.txt.pdf", 9110, ""},
    {"www.rfc-editor.org/rfc/rfc9110.json", 9110, ""},
    {"https://www.rfc-editor.org/rfc/rfc9110.xml#section-8.3", 9110, "section-8.3"},
    {"<https://example.org/doc/html/rfc9110#name-methods>.", 9110, "name-methods"},
};

TEST(commands_and_searches_read_the_same_place)
{
    for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
        struct rfc_location place;
        struct search_query query;

        print_message("%s\n", places[i].typed);
        assert_int_equal(rfc_location_parse(slice_of(places[i].typed), &place), RFC_LOCATION_SURE);
        assert_int_equal(place.rfc, places[i].rfc);
        assert_string_equal(place.anchor, places[i].anchor);
        assert_int_equal(query_parse(slice_of(places[i].typed), &query), DI_OK);
        assert_int_equal(query.rfc_count, 1);
        assert_int_equal(query.rfcs[0], places[i].rfc);
        assert_string_equal(query.anchor, places[i].anchor);
    }
}

TEST(words_behind_a_number_may_be_a_title_or_a_search)
{
    static const char *const doubtful[] = {"9111 freshness", "550 5.7.1", "rfc 9110 404",
                                           "rfc 1035 a", "9110 sections"};
    static const char *const others[] = {"",
                                         "#",
                                         "section 8.3",
                                         "9110-9112",
                                         "cache 9111",
                                         "all",
                                         "section 8.3 of the manual",
                                         "rfcs/2024.pdf",
                                         "https://example.org/doc/7",
                                         "https://rfc.example.org/7"};
    struct rfc_location place;

    for (size_t i = 0; i < sizeof(doubtful) / sizeof(doubtful[0]); i++) {
        assert_int_equal(rfc_location_parse(slice_of(doubtful[i]), &place), RFC_LOCATION_MAYBE);
        assert_string_equal(place.anchor, strrchr(doubtful[i], ' ') + 1);
    }
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        assert_int_equal(rfc_location_parse(slice_of(others[i]), &place), RFC_LOCATION_NONE);
}

TEST(a_series_stands_in_place_of_an_rfc)
{
    static const char *const names[] = {"bcp14", "[BCP 14].", "bcp-14",
                                        "https://example.org/info/bcp14/",
                                        "https://www.rfc-editor.org/rfc/bcp/bcp14.txt"};
    struct rfc_location place;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_int_equal(rfc_location_parse(slice_of(names[i]), &place), RFC_LOCATION_SURE);
        assert_true(place.series == RFC_SERIES_BCP && place.series_number == 14 && place.rfc == 0);
    }
}

TEST(a_list_of_numbers_stays_a_list)
{
    assert_int_equal(rfc_location_parse_rfc_number(SLICE("9110 8")), 0);
    assert_int_equal(rfc_location_parse_rfc_number(SLICE("9110 8.3")), 9110);
    assert_int_equal(rfc_location_parse_rfc_number(SLICE("Section 8 of RFC 9110")), 9110);
    assert_int_equal(rfc_location_parse_rfc_number(SLICE("9110 caching")), 0);
}
