/* Which RFCs does a text mean? */
#include "../../support/test.h"

#include <stdio.h>
#include <string.h>

#include "p2pdi/rfc/cite/rfc_set.h"

#define MAX 99999999u

/* Writes what a text means: "8600-8610 8609 all word(x)". */
static void read_set(const char *text, char out[512])
{
    struct slice rest = slice_of(text), word;
    struct rfc_range r;

    out[0] = '\0';
    for (enum rfc_set_part part; (part = rfc_set_next(&rest, MAX, &r, &word)) != RFC_SET_END;) {
        size_t len = strlen(out);
        char *to = out + len;
        size_t size = 512 - len;

        if (part == RFC_SET_ALL)
            snprintf(to, size, "%sall", len > 0 ? " " : "");
        else if (part == RFC_SET_WORD)
            snprintf(to, size, "%sword(%.*s)", len > 0 ? " " : "", (int)word.n, word.p);
        else if (r.first == r.last)
            snprintf(to, size, "%s%u", len > 0 ? " " : "", r.first);
        else
            snprintf(to, size, "%s%u-%u", len > 0 ? " " : "", r.first, r.last);
    }
}

static void check(const char *const cases[][2], size_t count)
{
    char got[512];

    for (size_t i = 0; i < count; i++) {
        read_set(cases[i][0], got);
        if (strcmp(got, cases[i][1]) != 0)
            fail_msg("'%s' means '%s', not '%s'", cases[i][0], got, cases[i][1]);
    }
}
#define CHECK(cases) check(cases, sizeof(cases) / sizeof((cases)[0]))

TEST(a_number_is_written_in_many_ways)
{
    static const char *const cases[][2] = {
        {"", ""},
        {" , ;\n", ""},
        {"8609", "8609"},
        {"08609", "8609"},
        {"99999999", "99999999"},
        {"rfc8609", "8609"},
        {"RFC8609", "8609"},
        {"Rfc 8609", "8609"},
        {"RFC-8609", "8609"},
        {"rfc - 8609", "8609"},
        {"rfc_8609", "8609"},
        {"RFC: 8609", "8609"},
        {"RFC #8609", "8609"},
        {"#8609", "8609"},
        {"RFC\u00a08609", "8609"},
        {"\u3000\uff32\uff26\uff23\uff18\uff16\uff10\uff19\u200b", "8609"},
        {"\ufeff8609\r\n", "8609"},
        {"rfc8609.txt", "8609"},
        {"RFC8609.TXT", "8609"},
        {"8609.txt", "8609"},
        {"rfc8609.txt.gz", "8609"},
        {"docs/rfc8609.txt", "8609"},
        {"https://www.rfc-editor.org/rfc/rfc8609.txt", "8609"},
        {"https://www.rfc-editor.org/info/rfc8609/", "8609"},
        {"https://www.rfc-editor.org/rfc/rfc8609.html#section-3.2", "8609"},
        {"https://example.org/doc/html/rfc8609?a=1#:~:text=a/b,7", "8609"},
        {"8609#3.2", "8609"},
        {"http://192.168.1.31:40117/rfc/8609.txt", "8609"},
        {"\"8609\"", "8609"},
        {"\u201cRFC 8609\u201d", "8609"},
        {"'8609'", "8609"},
        {"[RFC8609]", "8609"},
        {"(RFC 8609).", "8609"},
        {"RFC 8609,", "8609"},
        {"8609.", "8609"},
        {"8609...", "8609"},
        {"8609\u2026", "8609"},
    };
    CHECK(cases);
}

TEST(a_range_is_written_in_many_ways)
{
    static const char *const cases[][2] = {
        {"8600-8610", "8600-8610"},
        {"8600 - 8610", "8600-8610"},
        {"8600- 8610", "8600-8610"},
        {"8600 -8610", "8600-8610"},
        {"8600--8610", "8600-8610"},
        {"8600\u20138610", "8600-8610"},
        {"8600 \u2013 8610", "8600-8610"},
        {"8600 \u2014 8610", "8600-8610"},
        {"8600\u22128610", "8600-8610"},
        {"8600\uff0d8610", "8600-8610"},
        {"8600..8610", "8600-8610"},
        {"8600 .. 8610", "8600-8610"},
        {"8600...8610", "8600-8610"},
        {"8600\u20268610", "8600-8610"},
        {"8600~8610", "8600-8610"},
        {"8600 to 8610", "8600-8610"},
        {"RFC 8600 TO RFC 8610", "8600-8610"},
        {"8600 through 8610", "8600-8610"},
        {"rfc8600-rfc8610", "8600-8610"},
        {"rfc8600.txt-rfc8610.txt", "8600-8610"},
        {"RFCs 8600-8610", "8600-8610"},
        {"8609-8609", "8609"},
        {"8624-8600", "8600-8624"},
        {"10000-9000", "9000-10000"},
        {"5-1", "1-5"},
        {"0-3", "1-3"},
        {"9000-", "9000-99999999"},
        {"9000 -", "9000-99999999"},
        {"9000-,8609", "9000-99999999 8609"},
        {"9000..", "9000-99999999"},
        {"9000.., 8609", "9000-99999999 8609"},
        {"9000+", "9000-99999999"},
        {"-100", "1-100"},
        {"- 100", "1-100"},
        {"\u2212100", "1-100"},
        {"8609, -100", "8609 1-100"},
    };
    CHECK(cases);
}

TEST(a_list_has_any_separators)
{
    static const char *const cases[][2] = {
        {"8609,8610", "8609 8610"},
        {"8609, 8610,", "8609 8610"},
        {"8609 8610", "8609 8610"},
        {"8609;8610", "8609 8610"},
        {"8609\n8610\n", "8609 8610"},
        {"8609\u30018610", "8609 8610"},
        {"8609+8610", "8609 8610"},
        {"8609/8610", "8609 8610"},
        {"8609 & 8610", "8609 8610"},
        {"RFCs 8609, 8610, and 8611.", "8609 8610 8611"},
        {"RFC 8609 and RFC 8610", "8609 8610"},
        {"[RFC8609][RFC8610]", "8609 8610"},
        {"8600 8602-8605, 8610", "8600 8602-8605 8610"},
        {"all", "all"},
        {"ALL,", "all"},
        {"All RFCs", "all"},
        {"Missing", "all"},
    };
    CHECK(cases);
}

TEST(other_words_are_handed_back)
{
    static const char *const cases[][2] = {
        {"0", "word(0)"},
        {"5-0-3", "word(5-0-3)"},
        {"1-2-3", "word(1-2-3)"},
        {"100000000", "word(100000000)"},
        {"1-100000000", "word(1-100000000)"},
        {"18446744073709551617", "word(18446744073709551617)"},
        {"8600-610", "word(8600-610)"},
        {"791-3", "word(791-3)"},
        {"8610-00", "word(8610-00)"},
        {"all -8609", "word(all) 1-8609"},
        {"8601 -------- 9110", "8601 word(--------) 9110"},
        {"- RFC 8601", "word(-) 8601"},
        {"1 - RFC 8601", "word(1) word(-) 8601"},
        {"1. RFC 8601", "word(1.) 8601"},
        {"[1] RFC 8601", "word(1]) 8601"},
        {"RFC 9110 (2022)", "9110 word(2022))"},
        {"0x10", "word(0x10)"},
        {"802.11", "word(802.11)"},
        {"8609bis", "word(8609bis)"},
        {"6to4", "word(6to4)"},
        {"86*", "word(86*)"},
        {"86?", "word(86?)"},
        {"8600-abc", "word(8600-abc)"},
        {"8600->8610", "word(8600->8610)"},
        {"-", "word(-)"},
        {"rfc8650.pdf", "word(rfc8650.pdf)"},
        {"allow", "word(allow)"},
        {"TCP/IP", "word(TCP/IP)"},
        {"8609 serial", "8609 word(serial)"},
        {"9000- serial", "9000-99999999 word(serial)"},
        {"caching \"architecture\"", "word(caching) word(architecture)"},
        {"8609 to", "8609 word(to)"},
        {"\xff\xfe", "word(\xff\xfe)"},
    };
    CHECK(cases);
}

TEST(what_was_probably_meant_is_explained)
{
    static const char *const cases[][2] = {
        {"BCP", "specify the RFC number instead"},
        {"std13", "specify the RFC number instead"},
        {"8600-10", "write 8600-8610 or 10-8600"},
        {"8600\u201310", "write 8600-8610 or 10-8600"},
        {"8586-600", "write 8586-8600 or 600-8586"},
        {"791-3", "write 791-793 or 3-791"},
        {"8698-2", "write 8698-8702 or 2-8698"},
        {"8610-00", "such as 8609 or 8600-8610"},
        {"8600-8610", "followed by a dash"}, /* else it would not have come back as a word */
        {"all", "followed by a dash"},
        {"2022)", "a list marker or a year"},
        {"rfc8650.pdf", "write 8650"},
        {"https://example.org/rfc8650.pdf", "write 8650"},
        {"8600:8610", "such as 8609 or 8600-8610"},
        {"1-9999999999", "such as 8609 or 8600-8610"},
    };
    char why[RFC_SET_WHY_SIZE];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_true(rfc_set_explain_invalid(slice_of(cases[i][0]), why));
        if (strstr(why, cases[i][1]) == NULL)
            fail_msg("'%s': '%s' does not say '%s'", cases[i][0], why, cases[i][1]);
    }
    assert_false(rfc_set_explain_invalid(slice_of("caching"), why));
    assert_false(rfc_set_explain_invalid(slice_of("rfcs"), why));
    assert_false(rfc_set_explain_invalid(slice_of("4over6"), why));
}
