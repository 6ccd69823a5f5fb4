/* Which RFCs does a pattern select? */

#include "../../support/test.h"

#include <string.h>

#include "p2pdi/rfc/cite/pattern.h"

TEST(patterns_are_numbers_ranges_or_words)
{
    assert_true(pattern_matches(slice_of("8609"), 8609, "CCNx Messages in TLV Format"));
    assert_false(pattern_matches(slice_of("860"), 8609, "CCNx Messages in TLV Format"));
    assert_true(pattern_matches(slice_of("8600-8650"), 8609, "x"));
    assert_false(pattern_matches(slice_of("8610-8650"), 8609, "x"));
    assert_true(pattern_matches(slice_of("rfc8609"), 8609, "x"));
    assert_true(pattern_matches(slice_of("RFC8609.txt"), 8609, "x"));
    assert_false(pattern_matches(slice_of("rfc8609"), 8610, "Updates RFC8609"));
    assert_true(pattern_matches(slice_of(" 1, 8600-8609 "), 8609, "x"));
    assert_true(pattern_matches(slice_of("1 8609"), 8609, "x"));
    assert_false(pattern_matches(slice_of("1,8608"), 8609, "x"));
    assert_true(pattern_matches(slice_of("802 lan"), 8609, "802 LAN"));
    assert_true(pattern_matches(slice_of("6to4"), 3056, "The 6to4 Prefix"));
    assert_false(pattern_matches(slice_of("and"), 8609, "802 LAN"));
    assert_true(pattern_matches(slice_of("tlv ccnx"), 8609, "CCNx Messages in TLV Format"));
    assert_false(pattern_matches(slice_of("tlv ipv6"), 8609, "CCNx Messages in TLV Format"));
    assert_true(pattern_matches(slice_of("title 802"), 8609, "802 LAN"));
    assert_true(pattern_matches(slice_of(" Title: 802"), 8609, "802 LAN"));
    assert_false(pattern_matches(slice_of("title 8609"), 8609, "802 LAN"));
    assert_true(pattern_matches(slice_of("title"), 8609, "A Title"));
    assert_true(pattern_matches(slice_of("\u201cLAN\u201d"), 8609, "802 LAN"));
    assert_true(pattern_matches(slice_of(""), 1, ""));
    assert_false(pattern_matches(slice_of("x"), 1, ""));
}

TEST(stars_and_bounds_are_understood)
{
    static const struct {
        const char *pattern;
        bool fits;
    } cases[] = {{"*avian*", true}, {"avi*", true},   {"data*carr", true}, {"carr*data", false},
                 {"*", true},       {"86*", false},   {">1148", true},     {">1149", false},
                 {">= 1149", true}, {"<1149", false}, {"<=1149", true},    {"<2000", true}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        if (pattern_matches(slice_of(cases[i].pattern), 1149, "Datagrams on 86 Avian Carriers") !=
            cases[i].fits)
            fail_msg("%s", cases[i].pattern);
}

TEST(all_is_no_word_in_a_command)
{
    assert_int_equal(pattern_from_argument(slice_of(" ALL ")).n, 0);
    assert_int_equal(pattern_from_argument(slice_of("all RFCs")).n, 0);
    assert_int_equal(pattern_from_argument(slice_of(" \u00a0")).n, 0);
    assert_true(slice_equal(pattern_from_argument(slice_of("and")), slice_of("and")));
    assert_true(slice_equal(pattern_from_argument(slice_of("RFC")), slice_of("RFC")));
    assert_true(slice_equal(pattern_from_argument(slice_of("missing")), slice_of("missing")));
    assert_true(pattern_selects_missing(slice_of("Missing ")));
    assert_false(pattern_selects_missing(slice_of("missing words")));
    assert_true(slice_equal(pattern_from_argument(slice_of(" for all")), slice_of("for all")));
}

TEST(a_pattern_that_looks_like_numbers_is_explained)
{
    static const char *const cases[][2] = {
        {"BCP 14", "specify the RFC number instead"},
        {"8609 caching", "omit the words"},
        {"8600-10", "write 8600-8610"},
        {"missing", "index missing"},
    };
    char why[RFC_SET_WHY_SIZE];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_true(pattern_explain_no_match(slice_of(cases[i][0]), why));
        assert_non_null(strstr(why, cases[i][1]));
    }
    assert_false(pattern_explain_no_match(slice_of("caching architecture"), why));
    assert_false(pattern_explain_no_match(slice_of("8609"), why));
    assert_false(pattern_explain_no_match(slice_of("title 8609 lan"), why));
}

TEST(whole_words_fit_best)
{
    static const struct {
        const char *pattern, *title;
        enum pattern_grade grade;
    } rows[] = {
        {"nat", "Native (NAT64)", PATTERN_WHOLE}, {"NAT", "Two NATs", PATTERN_WHOLE},
        {"NAT", "Native", PATTERN_PREFIX},        {"nat of", "Coordination of", PATTERN_SUBSTRING},
        {"nat*", "Coordination", PATTERN_WHOLE},  {"title 80", "IEEE 802", PATTERN_PREFIX},
        {"1-9", "Jars", PATTERN_WHOLE},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        assert_int_equal(pattern_grade(slice_of(rows[i].pattern), 1, rows[i].title), rows[i].grade);
}

TEST(an_author_is_known_by_surname_and_initial)
{
    static const char authors[] = "A. Bird, Ed., M. O'Finch-Lark";
    static const char *const names[] = {"bird", "Anne Bird", "Bird, A.", "O'Finch", "M. Lark"};
    static const char *const others[] = {"Bir", "Mary Bird", "Anne", "Ed", "A.", "", "Bird Lark"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        assert_true(pattern_matches_author(slice_of(names[i]), authors));
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        assert_false(pattern_matches_author(slice_of(others[i]), authors));
}

TEST(an_initial_does_not_stand_for_a_part_of_the_surname)
{
    assert_false(pattern_matches_author(SLICE("De Swallow"), "S. De Crow"));
    assert_false(pattern_matches_author(SLICE("van Dove"), "D. van Rook"));
    assert_true(pattern_matches_author(SLICE("De Crow Sam"), "S. De Crow"));
    assert_true(pattern_matches_author(SLICE("Rook Dora"), "D. van Rook"));
}

TEST(an_umlaut_may_be_written_as_two_letters)
{
    static const char *const names[] = {"M\u00f6we", "M\u00d6WE", "Mo\u0308we", "Moewe"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_true(pattern_matches_author(slice_of(names[i]), "A. Bird, B. Moewe"));
        assert_true(pattern_matches_author(slice_of(names[i]), "A. Bird, B. M\u00f6we"));
    }
    assert_false(pattern_matches_author(SLICE("Mowe"), "B. Moewe"));
}

TEST(accents_do_not_matter)
{
    static const char *const spellings[][2] = {
        {"Bj\u00f6rkstr\u00f6m", "Bjorkstrom"},
        {"Bj\u00f6rkstr\u00f6m", "BJ\u00d6RKSTR\u00d6M"},
        {"Bj\u00f6rkstr\u00f6m", "Bjo\u0308rkstro\u0308m"},
        {"Strau\u00df", "Strauss"},
        {"Nguy\u1ec5n", "Nguyen"},
        {"\u0218erban", "Serban"},
    };

    for (size_t i = 0; i < sizeof(spellings) / sizeof(spellings[0]); i++) {
        for (size_t k = 0; k < 2; k++) {
            const struct slice typed = slice_of(spellings[i][k]);
            const char *written = spellings[i][1 - k];

            assert_true(pattern_matches_author(typed, written));
            assert_true(pattern_matches(typed, 1, written));
            assert_int_equal(pattern_grade(typed, 1, written), PATTERN_WHOLE);
        }
    }
    assert_true(pattern_matches_author(slice_of("Eric Example"), "A. Other, \u00c9. Example"));
    assert_false(pattern_matches_author(slice_of("Bj\u00f6rk"), "K. Bjorkstrom"));
    assert_false(pattern_matches(slice_of("\u4e2d"), 1, "\u6587"));
}
