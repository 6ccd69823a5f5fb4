/* Which citations are found in source code and documents. */
#include "../../support/test.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/cite/citations.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* Writes "LINE:RFC#ANCHOR ", with a "?" if the anchor may mean something else, and "!" if marked. */
static void add(void *out, const struct rfc_citation *c)
{
    const bool has_anchor = c->anchor[0] != '\0';

    buf_printf(out, "%zu:%u%s%s%s%s ", c->line, c->rfc, has_anchor ? "#" : "", c->anchor,
               has_anchor && !c->is_anchor_certain ? "?" : "", c->is_suppressed ? "!" : "");
}

static void expect_all(const char *const (*cases)[2], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct buf seen;

        buf_init(&seen, 1024);
        rfc_citations_find(cases[i][0], add, &seen);
        buf_append_char(&seen, '\0');
        assert_string_equal(buf_bytes(&seen), cases[i][1]);
        buf_fini(&seen);
    }
}

TEST(a_section_stands_before_or_behind_its_rfc)
{
    static const char *const cases[][2] = {
        {"RFC 793, rfc-0791 and [RFC1122]", "1:793 1:791 1:1122 "},
        {"RFC 7231 section 6.5.1.", "1:7231#6.5.1 "},
        {"[RFC7231], Sec. 6", "1:7231#6 "},
        {"RFC 7231 \xc2\xa7"
         "6.1",
         "1:7231#6.1 "},
        {"RFC 7231 (appendix B.1)", "1:7231#B.1 "},
        {"RFC 3220 (Mobility) ch. 4.6", "1:3220#4.6 "},
        {"Section 4 (Framing) of [RFC9112]", "1:9112#4 "},
        {"see section 4 of RFC 9112", "1:9112#4 "},
        {"Sections 4, 5.1 and 6 of RFC 9112", "1:9112#4 1:9112#5.1 1:9112#6 "},
        {"RFC 9112 section 4 and 20 others", "1:9112#4 "},
        {"RFC 793, section 4 of RFC 1122", "1:793 1:1122#4 "},
        {"RFC 793, section 4 of the manual", "1:793 "},
        {"RFC 793. Section 4 below", "1:793 "},
        {"RFCs 793, 879 and 1122; RFC 1034/1035", "1:793 1:879 1:1122 1:1034 1:1035 "},
        {"RFC 7231/6.4.4, RFC 6749 2.0, RFC 20 7 bits", "1:7231#6.4.4? 1:6749#2.0? 1:20 "},
        {"RFC 7230-7232, RFCs 793 and 1034--1035", "1:7230 1:7231 1:7232 1:793 1:1034 1:1035 "},
        {"RFC 822-1982, RFC 7231-7", "1:822 1:7231 "},
        {"Sections 4.1-4.3 of RFC 10; RFC 11 section 4.1-2", "1:10#4.1 1:10#4.3 1:11#4.1 "},
        {"Sec 3.5 RFC 2616", "1:2616#3.5? "},
    };

    expect_all(cases, COUNT(cases));
}

TEST(a_citation_goes_on_in_the_next_line_of_a_comment)
{
    static const char *const cases[][2] = {
        {"\n/* see RFC\n * 7231, section\n * 6.5 */\nRFC 20", "2:7231#6.5 5:20 "},
        {"// Section 6.5 of\r\n// RFC 7231", "1:7231#6.5 "},
        {"# RFC 7231\n#   section 6.5", "1:7231#6.5 "},
        {"/* RFC 7231, */\n/* section 6.5 */", "1:7231#6.5 "},
        {"# RFC 7231\n#\n# Section 2", "1:7231 "},
        {"RFC 7231\n1.2 Next", "1:7231 "},
        {"// RFC 7231\n// Section 2 of RFC 9110", "1:7231 2:9110#2 "},
    };

    expect_all(cases, COUNT(cases));
}

TEST(a_link_is_a_citation)
{
    static const char *const cases[][2] = {
        {"<https://tools.ietf.org/html/rfc7231#section-6.5>", "1:7231#section-6.5 "},
        {"https://example.org/rfc/rfc9111.html#name-freshness", "1:9111#name-freshness? "},
        {"https://example.org/rfc2616/rfc2616-sec10.html#sec10.4", "1:2616#sec10.4 "},
        {"section 3 of www.example.org/rfc/rfc793.txt", "1:793#3 "},
        {":rfc:`7231#section-6`", "1:7231#section-6 "},
    };

    expect_all(cases, COUNT(cases));
}

TEST(markup_may_stand_for_a_space_or_a_reference)
{
    static const char *const cases[][2] = {
        {"RFC\\ 10, RFC\\~11, RFC\\-12, \\fBRFC\\fR 13", "1:10 1:11 1:12 1:13 "},
        {"\\fIRFC\\ 10\\fP, Section\\ 4", "1:10#4 "},
        {".\\\" see RFC\n.\\\" 10", "1:10 "},
        {"RFC{nbsp}10 RFC&#160;11 RFC&#xA0;12 RFC@tie{}13 RFCE<nbsp>14",
         "1:10 1:11 1:12 1:13 1:14 "},
        {"RFC\xe2\x80\xaf"
         "10, <abbr>RFC</abbr> 11, \"a\\nRFC 12\"",
         "1:10 1:11 1:12 "},
        {"Section~4 of RFC~10; \\rfc{11}; Section 5 of \\cite{RFC12}", "1:10#4 1:11 1:12#5 "},
        {"Section 4 of {{!RFC10}}; {{RFC11}}, Section 5", "1:10#4 1:11#5 "},
        {"<xref target=\"RFC10\"/> <xref format='title'\n target='RFC11'/>", "1:10 2:11 "},
        {"<xref target=\"RFC10\" section=\"4.1\"/><xref section='A' target='RFC11'/>",
         "1:10#4.1 1:11#A "},
        {"Section 4 of <xref target=\"RFC10\"/>; <xref target=\"RFC11\"/>, Section 5",
         "1:10#4 1:11#5 "},
        {"<seriesInfo name=\"RFC\" value=\"10\"/><seriesInfo value='11'\n name='RFC'/>",
         "1:10 2:11 "},
        {"<input name=\"RFC\" value=\"10\"/><seriesInfo name='RFC' value='TBD'/>", ""},
        {"<?rfc include=\"reference.RFC.0010.xml\"?> href='bib/reference.RFC.11.xml'",
         "1:10 1:11 "},
        {":rfc:`404 Not Found <10#section-4>` {rfc}`11` {rfc}`Mail\n<12>`",
         "1:10#section-4 1:11 1:12 "},
        {"Section 4 of :rfc:`10`; :rfc:`RFC 11, Section 5 <11>`", "1:10#4 1:11 1:11#5 "},
        {"<a target=\"RFC10\">\ntarget=\"RFC11\"\n<xref target=\"RFC12-x\"/>\nrfc{13,14}", ""},
    };

    expect_all(cases, COUNT(cases));
}

TEST(a_name_is_no_citation)
{
    static const char *const cases[][2] = {
        {"rfc822Name time.RFC822 USE_RFC822 rfc822_parse rfc822(x) RFC822.SIZE RFC1213-MIB", ""},
        {"parse_rfc822 _rfc793_", "1:793 "},
        {"message/rfc822 draft-ietf-x-rfc6265bis-1 RFC 0 RFC 12345678 RFC", ""},
        {"// Date::RFC850 $rfc822 x->rfc822 --rfc-2822 --date=rfc2822 `Rfc2822`", ""},
        {"/* a */ pub struct Rfc2822 of ours", ""},
        {"# a\nopenssl x509 -nameopt RFC2253", ""},
        {"kinds: ['rfc822', \"(RFC822)\"]", ""},
        {"rfc2965 = 1\nwhile old and not rfc2965:", ""},
        {"public static final String RFC1123 = x", ""},
        {"switch (x) {\ncase RFC850:\n  put(RFC850)\n  y = RFC850\n  RFC850,\n  int rfc850;", ""},
        {"accept = \"*/*\"\nput(RFC850)", ""},
    };

    expect_all(cases, COUNT(cases));
}

TEST(the_same_word_in_a_comment_or_a_sentence_is_a_citation)
{
    static const char *const cases[][2] = {
        {"x = 1; /* RFC850 */ y = 2;// Rfc851", "1:850 1:851 "},
        {"x = 1 # \"RFC850\"\ny = 2 -- ref=RFC851\nz(2) ; RFC852", "1:850 2:851 3:852 "},
        {"/*\n  RFC850: a=b;\n*/\nr\"\"\"\n  RFC851: a=b\n\"\"\"\nf(RFC852)", "2:850 5:851 "},
        {"fail(\"violates RFC850\");", "1:850 "},
        {"Set a=b, as RFC850 says;\nRFC851\n| a=b | [RFC852] |", "1:850 2:851 3:852 "},
        {"x = \"RFC 850\"; y = \"RFC851 section 2\";", "1:850 1:851#2 "},
        {"// a -> RFC850, b->RFC 851, old--RFC852", "1:850 1:851 1:852 "},
    };

    expect_all(cases, COUNT(cases));
}

TEST(a_mark_accepts_its_line_and_the_next)
{
    static const char *const cases[][2] = {
        {"RFC 10\n// p2pdi: ignore\nRFC 11, RFC 12\nRFC 13", "1:10 3:11! 3:12! 4:13 "},
        {"RFC 10 p2pdi:ignore\nRFC 11", "1:10! 2:11 "},
        {"p2pdi: ignore, RFC 10 is meant\r\nRFC 11", "1:10! 2:11! "},
        {"p2pdi: ignore\np2pdi: ignore\nRFC 11\np2pdi: ignore\n\nRFC 12", "3:11! 6:12 "},
        {"// RFC 10,\n// section 2 (p2pdi: ignore)", "1:10#2! "},
        {"RFC 10 p2pdi:\u00a0ignore\nRFC 11 p2pdi:&nbsp;ignore\nRFC 12 p2pdi:\xa0ignore",
         "1:10! 2:11! 3:12! "},
        {"p2pdi: cannot read RFC 10", "1:10 "},
        {"puts(\"p2pdi: no RFC 10\"); // p2pdi: ignore", "1:10! "},
    };

    expect_all(cases, COUNT(cases));
}
