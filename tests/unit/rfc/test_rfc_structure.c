/* What is found in an RFC text: sections, parts, references, links, the head, blocks, errata. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/notes/annotations.h"
#include "p2pdi/rfc/notes/errata_place.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/blocks.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define WORDS "\n\n   Some words.\n\n"
#define RUNS_ON " called while its wick burns, and while there\n   is oil in it.\n\n"
#define PROSE                                                                                      \
    "   The sender waits for an answer, and then it sends the next message\n"                      \
    "   to the receiver, which looks at each of them and keeps a copy of\n"                        \
    "   the last one.\n"

static struct rfc_text *t;
static struct buf seen;

static int stop(void **state)
{
    (void)state;
    rfc_text_free(t);
    t = NULL;
    buf_fini(&seen);
    return 0;
}
#define TEXT_TEST(f) TEST_WITH(f, NULL, stop)

/* Reads the text as RFC 100, and begins a new list of what is seen. */
static void read_text(const char *text)
{
    stop(NULL);
    buf_init(&seen, 4096);
    assert_int_equal(rfc_text_new(100, slice_of(text), &t), DI_OK);
}

static void assert_seen(const char *expected)
{
    buf_append_char(&seen, '\0');
    assert_string_equal(buf_bytes(&seen), expected);
}

TEXT_TEST(headings_of_every_age_are_found)
{
    static const char *const cases[][2] = {
        {"Abstract" WORDS "Table of Contents\n\n   1. Intro .... 3\n\n1.  Intro" WORDS
         "1.1.  Terms" WORDS "Appendix A.  more" WORDS "A.1.  1994" WORDS "Index" WORDS,
         "=Abstract;=Table of Contents;1=Intro;1.1=Terms;A=more;A.1=1994;=Index;"},
        {"     1.  SCOPE" WORDS "     1.1.  GOALS" WORDS "     2.  MODEL" WORDS,
         "1=SCOPE;1.1=GOALS;2=MODEL;"},
        {"                               I.  SCOPE" WORDS
         "                              II.  MODEL" WORDS,
         "I=SCOPE;II=MODEL;"},
        {"                             CHAPTER 1\n\n                               Scope" WORDS
         "1.1.gss_name" WORDS "APPENDIX A - Codes" WORDS "A-1. Errors" WORDS,
         "1=Scope;1.1=gss_name;A=Codes;A-1=Errors;"},
        {"1.  A title that is so long that it has no room in a single line and\n    goes on" WORDS,
         "1=A title that is so long that it has no room in a single line and goes on;"},
        {"1.  One" WORDS "A Grammar" WORDS "A.1 Rules" WORDS "B Examples" WORDS,
         "1=One;A=Grammar;A.1=Rules;B=Examples;"},
        {"1.  One" WORDS "A Short Digression" WORDS "2.  Two" WORDS, "1=One;2=Two;"},
        {"Format\n------" WORDS, "=Format;"},
        /* The text may run on in the line. With a simple number it needs a gap, or other headings. */
        {"1. ON   It is so" RUNS_ON "2. NOT ON  It is so" RUNS_ON, "1=ON;2=NOT ON;"},
        {"1. Lit. It is so" RUNS_ON "2. Dim - It is so" RUNS_ON "3. End" WORDS,
         "1=Lit.;2=Dim;3=End;"},
        {"1. One\n\n1.1. Dr. Lamp: It is so" RUNS_ON, "1=One;1.1=Dr. Lamp:;"},
        {"1. Open it.  It is so" RUNS_ON "2. Shut it.  It is so" RUNS_ON, ""},
        {"1.  Steps\n\n   1. ON   It is so" RUNS_ON "   2. OFF   It is so" RUNS_ON "2.  End" WORDS,
         "1=Steps;2=End;"},
        {"1. One\n\n1.1.  Example 2:  Sending a short one." WORDS,
         "1=One;1.1=Example 2: Sending a short one.;"},
        /* Lists, tables, sentences, quotations, and contents without pages are no headings. */
        {"1.  Steps\n\n   1.  Open" WORDS "   2.  Send" WORDS "   3.  Close" WORDS "2.  End" WORDS,
         "1=Steps;2=End;"},
        {"1.  Codes\n\n   2    Busy     Try again\n\nAppendix A has more of them.\n", "1=Codes;"},
        {"1.  Old" WORDS "1.1.  Change" WORDS "   1.6.  Quoted" WORDS "2.  New" WORDS,
         "1=Old;1.1=Change;2=New;"},
        {"1. One\n\n2. Two\n\n1. One" WORDS "2. Two" WORDS, "1=One;2=Two;"},
        /* An initial is not the letter of an appendix. */
        {"   1.  Author" WORDS "   Q. Doe" WORDS, "1=Author;"},
        /* The title below "CHAPTER 1" is not another heading. */
        {"                               CHAPTER 1\n\n                                A  LOFT" WORDS
         "                               CHAPTER 2\n\n                                 BIRDS" WORDS,
         "1=A LOFT;2=BIRDS;"},
        /* No number is given twice. */
        {"1.  One" WORDS "2.  Two" WORDS "3.  End" WORDS "2.  Again" WORDS,
         "1=One;2=Two;3=End;=2. Again;"},
        {"1.  One" WORDS "Appendix A.  Old" WORDS "1 Intro" WORDS "2 More" WORDS,
         "1=One;A=Old;=1 Intro;=2 More;"},
    };
    char text[1024];

    for (size_t i = 0; i < COUNT(cases); i++) {
        snprintf(text, sizeof(text), "Top\n\n%s", cases[i][0]);
        read_text(text);
        for (size_t k = 0; k < t->section_count; k++)
            buf_printf(&seen, "%s=%s;", t->sections[k].number, t->sections[k].title);
        assert_seen(cases[i][1]);
    }
}

TEXT_TEST(a_section_is_found_by_number_or_line_and_includes_its_subsections)
{
    read_text("Top\n\n1.0  One" WORDS "1.1  Sub" WORDS "2.0  Two" WORDS "A.1.  Extra" WORDS);
    assert_ptr_equal(rfc_text_find_section(t, "1"), rfc_text_find_section(t, "1.0"));
    assert_int_equal(rfc_text_find_section(t, "1")->end, rfc_text_find_section(t, "2")->line);
    assert_int_equal(rfc_text_find_section(t, "1.1")->depth, 1);
    assert_true(rfc_text_find_section(t, "a.1")->is_appendix);
    assert_null(rfc_text_find_section(t, "3"));
    assert_null(rfc_text_find_section(t, ""));
    assert_null(rfc_text_section_at(t, 1));
    assert_string_equal(rfc_text_section_at(t, 8)->number, "1.1");
}

TEXT_TEST(each_line_belongs_to_a_part)
{
    read_text("Top\n\nAbstract" WORDS "Copyright Notice" WORDS "Contents\n\n   1. A ... 2\n\n" PROSE
              "\n1.  Relative References" WORDS "2.  References" WORDS "2.1.  Books" WORDS);
    for (size_t i = 0; i < t->count; i++)
        if (t->lines[i].len > 0)
            buf_append_char(&seen, "bhatxcr"[t->lines[i].part]);
    assert_seen("txaxxccbbbhbrrrr");
}

TEXT_TEST(thanks_are_told_from_the_acknowledgments_of_a_protocol)
{
    static const struct {
        const char *section;
        bool is_boilerplate;
    } cases[] = {
        {"2.  Acknowledgments" WORDS, true},
        {"2.  ACKNOWLEDGEMENTS AND CONTRIBUTORS:" WORDS, true},
        {"2.  Acknowledgements from RFC 99 (Informative)" WORDS, true},
        {"2.  Authors' and Editor's Addresses" WORDS, true},
        {"2.  Intellectual Property Rights Notice" WORDS, true},
        {"2.  Acknowledgment\n\n   A special acknowledgment goes to them.\n", true},
        {"1.1.  Acknowledgments\n\n   We thank them for the delayed acknowledgment.\n", true},
        {"1.1.  Acknowledgment\n\n   An acknowledgment has eight bytes.\n", false},
        {"2.  Acknowledgments\n\n   Each acknowledgment is sent once.\n   No ACK is lost.\n",
         false},
        {"2.  Acknowledgment Frequency" WORDS, false},
        {"2.  Acknowledgements of Chains" WORDS, false},
        {"2.  Acknowledging Data" WORDS, false},
        {"2.  Copyrighted Copies" WORDS, false},
    };
    char text[256];

    for (size_t i = 0; i < COUNT(cases); i++) {
        snprintf(text, sizeof(text), "Top\n\n1.  One" WORDS "%s", cases[i].section);
        read_text(text);
        assert_int_equal(t->section_count, 2);
        if ((t->lines[t->sections[1].line].part == RFC_PART_BOILERPLATE) != cases[i].is_boilerplate)
            fail_msg("%s", cases[i].section);
    }
}

#define LISTS                                                                                      \
    "\n\n3.  References\n\n3.1.  Normative References\n\n"                                         \
    "   [HTTP]  Doe, J., \"More on RFC 7\", STD 1, RFC\n           200, May 2001.\n"               \
    "   [RFC201]  Doe, J., \"No number\", May 2001.\n\n"                                           \
    "3.2.  Informative References\n\n   [1]  Doe, J., \"A book\", 2001.\n\n"                       \
    "   [BCP9]  Doe, J., \"Part one\", RFC 202.\n\n           Doe, J., \"Part two\", RFC 203.\n\n" \
    "   [Err1]  RFC Errata, Erratum ID 1, RFC 204.\n"

static void see_references(const char *text)
{
    read_text(text);
    for (size_t i = 0; i < t->reference_count; i++)
        buf_printf(&seen, "%c %s %u;", "uni"[t->references[i].kind], t->references[i].label,
                   t->references[i].rfc);
}

TEXT_TEST(references_are_normative_informative_or_undivided)
{
    char title[RFC_TITLE_SIZE];

    see_references("Top\n\n2.  Body" LISTS);
    assert_seen("n HTTP 200;n RFC201 201;i 1 0;i BCP9 202;i BCP9 203;i Err1 0;");
    assert_true(t->has_split_references);
    assert_true(rfc_text_reference_title(t, 203, title));
    assert_string_equal(title, "Part two");
    assert_false(rfc_text_reference_title(t, 7, title));

    see_references("Top\n\nREFERENCES\n\n   1. Doe, J., \"Mail\", RFC-200.\n");
    assert_seen("u 1 200;");
    assert_false(t->has_split_references);
}

TEXT_TEST(a_wrapped_line_is_no_reference)
{
    static const char *const endings[] = {", and [RFC202].", " and [RFC202].", "; see RFC 202.",
                                          "."};
    char text[256];

    for (size_t i = 0; i < COUNT(endings); i++) {
        snprintf(text, sizeof(text),
                 "Top\n\nREFERENCES\n\n   [ALL] means [RFC200],\n   [RFC201]%s\n"
                 "   [1] Doe, J., \"Mail\", RFC 203.\n",
                 endings[i]);
        see_references(text);
        assert_seen("u ALL 200;u 1 203;");
    }
    see_references("Top\n\nREFERENCES\n\n   [1]. Doe, RFC 200.\n   [2]. Doe, RFC 201.\n");
    assert_seen("u 1 200;u 2 201;");
}

TEXT_TEST(a_link_opens_the_rfc_that_its_label_shows)
{
    see_references("Top\n\n1.  One\n\n   Section 4 of [RFC203]\n\n2.  References\n\n"
                   "   [RFC203]  Doe, J., \"Mail\", RFC 230.\n");
    assert_seen("u RFC203 230;");
    assert_int_equal(t->links[0].rfc, 203);
    assert_int_equal(t->links[1].rfc, 203);
}

TEXT_TEST(links_lead_to_documents_and_sections)
{
    static const char *const cases[][2] = {
        {"RFC 793, [RFC2119], RFC-1, not RFC 100 or RFC 12345678",
         "RFC 793>793#;[RFC2119]>2119#;RFC-1>1#;"},
        {"RFCs 1, 2 and 3; RFC 4 and 5; RFC\n   6", "RFCs 1>1#;2>2#;3>3#;RFC 4>4#;6>6#;"},
        {"[HTTP] and [1, HTTP], not a[1] or [Other]", "[HTTP]>200#;[1>0#;HTTP]>200#;"},
        {"Section 1, sections 1 and 3.1, not Section 9", "Section 1>0#1;sections 1>0#1;3.1>0#3.1;"},
        {"Section 13.9 of [HTTP]", "Section 13.9>200#13.9;[HTTP]>200#13.9;"},
        {"Section 1 (Terms) of the Mail Model, RFC 5", "Section 1>5#1;RFC 5>5#1;"},
        {"Section 1 and Section 4 of RFC 5", "Section 1>5#1;Section 4>5#4;RFC 5>5#4;"},
        {"[HTTP], Appendix\n   B.1", "[HTTP]>200#;B.1>200#B.1;"},
        {"[HTTP], Section 1 of this memo", "[HTTP]>200#;Section 1>0#1;"},
        {"Section 1 of [1], Section 1 of that book. RFC 5", "[1]>0#;RFC 5>5#;"},
        {"Section 1.e of the Loft Rules, Section 1(a) of them", ""},
        {"RFC 5: Section 1; RFC 6-Section 2", "RFC 5>5#;Section 1>5#1;RFC 6>6#;Section 2>6#2;"},
        {"reference \"RFC 5: Lofts, Section 1\"", "RFC 5>5#;Section 1>5#1;"},
        {"reference \"RFC 5: Lofts, Section 1\n   RFC 6: Seeds, Section 2\"",
         "RFC 5>5#;Section 1>5#1;RFC 6>6#;Section 2>6#2;"},
        {"RFC 5, Sections 1,\n   2\nRFC 6", "RFC 5>5#;Sections 1>5#1;2>5#2;RFC 6>6#;"},
        {"See\n   Section 1 RFC 5, Section 2 of\n   RFC 6",
         "Section 1>5#1;RFC 5>5#1;Section 2>6#2;RFC 6>6#2;"},
        {"Section 1\n   [HTTP]", "Section 1>200#1;[HTTP]>200#1;"},
        {"reference \"RFC 5\"; see Section 1", "RFC 5>5#;Section 1>0#1;"},
        {"Section 1 in [LOFT:5], Section 1 within [HTTP]", "Section 1>200#1;[HTTP]>200#1;"},
        {"Section 1 in the Loft Rules; [Other], Section 1", ""},
        {"[HTTP] (Section 1)", "[HTTP]>200#;Section 1>200#1;"},
        {"Section 6 of [HTTP] (Section 1)", "Section 6>200#6;[HTTP]>200#6;Section 1>0#1;"},
        {"Section 6 of RFC 200 [HTTP] (Section 1)",
         "Section 6>200#6;RFC 200>200#6;[HTTP]>200#;Section 1>0#1;"},
        {"Section 6 of RFC 5 and [HTTP], Section 1",
         "Section 6>5#6;RFC 5>5#6;[HTTP]>200#;Section 1>200#1;"},
        {"| old | [HTTP], Section 1 |\n   |     | of RFC 100 |", "[HTTP]>200#;Section 1>0#1;"},
        {"| size | Section 1 |\n   | of rings | |", "Section 1>0#1;"},
        {"Section 1.e; Section 1(a) of [HTTP]", "Section 1>0#1;Section 1>200#1;[HTTP]>200#1;"},
    };
    char text[1024];

    for (size_t i = 0; i < COUNT(cases); i++) {
        snprintf(text, sizeof(text), "Top\n\n1.  One" WORDS "2.  Two\n\n   %s" LISTS, cases[i][0]);
        read_text(text);
        for (const struct rfc_link *l = t->links; l->line < rfc_text_find_section(t, "3")->line;
             l++) {
            buf_printf(&seen, "%.*s>%u#%s;", l->to - l->from, t->lines[l->line].text + l->from,
                       l->rfc, l->section);
            if (l->rfc == 0 && l->kind == RFC_LINK_SECTION)
                assert_int_equal(l->target_line, rfc_text_find_section(t, l->section)->line);
        }
        assert_seen(cases[i][1]);
    }
}

TEXT_TEST(the_head_tells_authors_date_category_and_older_documents)
{
    struct rfc_header_fields h;
    size_t count;

    read_text("Request for Comments: 100                          J. Doe, Ed.\n"
              "Obsoletes: 7, 8,                                  Example Inc.\n"
              "           9                                        A-B. Roe\n"
              "Updates: RFC 12 (NIC 4711)                        1 April 1999\n"
              "Category: Experimental\n\n                 Updates to 20 Things\n\nAbstract" WORDS);
    rfc_text_parse_header(t, &h);
    assert_string_equal(h.authors, "J. Doe, Ed., A-B. Roe");
    assert_string_equal(h.category, "Experimental");
    assert_int_equal(h.year * 100 + h.month, 199904);
    assert_int_equal(h.obsoletes_count, 3);
    assert_int_equal(h.obsoletes[2], 9);
    assert_int_equal(h.updates_count, 1);
    assert_int_equal(h.updates[0], 12);
    assert_int_equal(rfc_text_line_links(t, 2, &count)->rfc, 9);
    assert_int_equal(count, 1);
}

TEXT_TEST(paragraphs_flow_and_all_else_keeps_its_shape)
{
    static const char *const cases[][2] = {
        {PROSE, "P3"},
        {"   An example of such a message to a loft is\n\n     To: loft\n", "P1S1"},
        {"   *  One item\n   *  Another one\n", "P1P1"},
        {"Term:\n" PROSE, "P1P3"},
        {"   +---+\n   | A |\n\n   +---+\n\n" PROSE, "S4P3"},
        {"   Name     Value that the sender has to put into each of its messages\n   Type     "
         "Any.\n",
         "S2"},
        {"   sender  waits for an answer and then sends the next message to the\n"
         "   keeper  looks at each of the messages and keeps a copy of it all too\n"
         "   pigeon  flies home.\n",
         "S3"},
        {"   rule = first second third fourth fifth sixth seventh eighth ninth\n          tenth\n",
         "S2"},
        {"   To: loft\n   Subject: seeds\n", "S2"},
        {"   Received: from the loft on the hill by the loft in the old valley\n"
         "   Subject: the seeds that the birds are to be given in the winter\n   To: the keeper.\n",
         "P1P1P1"},
        {"   0000: 96 1b 9b 21 4f 7e e9 83 ec 27 a0 64 0c 77 4f be ba 2c f7 31\n"
         "   0014: 78 31 be fd 1e 63 7d 6e 76 eb 2f 81 23 80 62 87 d3 18 f6 bc\n",
         "S2"},
        {"   Loft: a house on a roof or in a garden, in which the birds sit when\n"
         "   they have come back from a long flight, and which is known as the\n"
         "   Cote: the word is an old one.\n",
         "P3"},
        {"   00C1C2B3 05419F5A 41344D7E 4359933D 734096F5 56197A9B 244342B8\n   6C2F0A11\n", "S2"},
        {"   name = first / second ; the name of a bird that is in the loft.\n", "S1"},
        {"   1.   o-------Feed------->\n", "S1"},
        /* Sentences with numbers and signs. */
        {"   It amends RFCs 8001, 8002, 8003, 8004, 8005, 8006, 8007, 8008, and\n   8009.\n", "P2"},
        {"   A loft has a table that is called its `bird-->perch map', and it\n   looks into it.\n",
         "P2"},
        {"   The goals are:\n   o  speed;\n   o  rest.\n", "P1P1P1"},
        {"   A bird is sent to the loft like this:\n      fly(bird, loft);\n", "P1S1"},
        {"   |  Note: a bird is not\n   |  in the loft.\n", "A2"},
        {"   |  a bird is not |\n   |  in the loft   |\n", "S2"},
        /* Definitions and labels, unless they belong to a table or a drawing. */
        {"   Jane Doe\n   Example Inc.\n", "P1P1"},
        {"   The loft is kept by\n\n     Jane Doe\n", "P1P1"},
        {"   <perch>\n      The place of a bird.\n", "P1P1"},
        {"   Perch      The place in the loft on which a bird sits when it has\n"
         "              come back.\n",
         "P2"},
        {"   Name       Meaning\n   ----       -------\n\n   Perch      The place of a bird.\n",
         "S4"},
        {"   +---+\n\n   Type\n\n" PROSE, "S1P1P3"},
        {"         Loft\n\n        +---+\n\n   Figure 1: The roof of a loft\n\n" PROSE, "S5P3"},
        {"   <CODE BEGINS>\n\n" PROSE "\n   <CODE ENDS>\n\n" PROSE, "S7P3"},
    };
    char text[1024];

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct rfc_block *blocks;
        size_t count;

        snprintf(text, sizeof(text), "Top\n\n1.  One\n\n%s", cases[i][0]);
        read_text(text);
        assert_int_equal(rfc_blocks_find(t, &blocks, &count), DI_OK);
        assert_int_equal(blocks[1].kind, RFC_BLOCK_HEADING);
        for (size_t k = 2; k < count; k++)
            buf_printf(&seen, "%c%zu", "SPHA"[blocks[k].kind], blocks[k].end - blocks[k].line);
        free(blocks);
        assert_seen(cases[i][1]);
    }
    read_text("Retry-\nsee <http://example.\nends -\n");
    assert_true(rfc_line_joins_next(&t->lines[0]) && rfc_line_joins_next(&t->lines[1]));
    assert_false(rfc_line_joins_next(&t->lines[2]));
}

TEXT_TEST(an_erratum_is_placed_by_text_else_by_section_else_at_the_top)
{
    static const struct {
        const char *section, *original;
        struct rfc_erratum_place place;
    } cases[] = {
        {"9",
         "the next message to the\r\n|  receiver\r\n   ^^^^",
         {RFC_PLACED_BY_TEXT, 6, 8, 9, NULL, NULL, NULL, false}},
        {"",
         "message\n\nDoe   [Page 3]\n\f\nRFC 100  T  May 1999\n\nto",
         {RFC_PLACED_BY_TEXT, 6, 8, 9, NULL, NULL, NULL, false}},
        {"",
         "...\nlooks at each of them and keeps a copy\n...",
         {RFC_PLACED_BY_TEXT, 7, 8, 9, NULL, NULL, NULL, false}},
        {"Section 2.", "Some words.", {RFC_PLACED_BY_TEXT, 12, 13, 13, NULL, NULL, NULL, false}},
        {"2, pg. 3", "Other words.", {RFC_PLACED_BY_SECTION, 10, 11, 11, NULL, NULL, NULL, false}},
        {"two", "", {RFC_PLACED_BY_SECTION, 10, 11, 11, NULL, NULL, NULL, false}},
        {"GLOBAL", "Some words.", {RFC_PLACED_AT_TOP, 0, 0, 0, NULL, NULL, NULL, false}},
    };

    read_text("Top\n\n1.  One" WORDS PROSE "\n2.  Two" WORDS);
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct rfc_erratum e = {.section = cases[i].section, .original_text = cases[i].original};
        struct rfc_erratum_place *places;

        assert_int_equal(rfc_errata_place(t, &e, 1, &places), DI_OK);
        assert_null(places[1].erratum);

        const struct rfc_erratum_place p = places[0];

        free(places);
        if (p.placement != cases[i].place.placement || p.line != cases[i].place.line ||
            p.end != cases[i].place.end || p.insert_before != cases[i].place.insert_before)
            fail_msg("case %zu: %d, %zu..%zu, before %zu", i, p.placement, p.line, p.end,
                     p.insert_before);
    }
}

TEXT_TEST(an_erratum_is_placed_in_each_section_that_it_lists)
{
    /* The field, the quotation, and each place's section, with "*" if the quotation is there. */
    static const char *const cases[][3] = {
        {"1; 2.2", "", "1 2.2 "},
        {"2.2, 1", "Some words.", "1* 2.2* "},
        {"Sections 1, 2.1, and 3 say:", "", "1 2.1 3 "},
        {"2.1. and 2.2.", "", "2.1 2.2 "},
        {"2 & 2.1", "the next message", "2 2.1* "},
        {"2.1, 3", "the next message", "2.1* 3 "},
        {"1 and 2", "the next message", "1 2.1* "},
        {"1/3", "the next message", "1 2.1* 3 "},
        {"2.1 2.2 3", "", "2.1 2.2 3 "},
        {"2.1-2.3", "", "2.1 2.2 2.3 "},
        {"1 .. 3", "", "1 2 3 "},
        {"2.1 + .3", "", "2.1 2.3 "},
        {"1 & Appx B", "", "1 B "},
        {"3, appA", "", "3 A "},
        {"Appendix A,B", "", "A B "},
        {"1, 1, 9", "", "1 "},
        {"1, page 2; section 3, page 4", "", "1 3 "},
        {"section-2.1", "", "2.1 "},
        {"In Example 2.1", "", "2.1 "},
        {"1, page 3", "", "1 "},
        {"1, pg.2/3", "", "1 "},
        {"1, 2nd para", "", "1 "},
        {"1, tables 2-3", "", "1 "},
        {"2.1 (2,3)", "", "2.1 "},
        {"2.1-3", "", "2.1 "},
        {"1. TLS 2.1", "", "1 "},
        {"On p. 2 and 3, it says:", "", "top "},
        {"Figure 2.1", "", "top "},
        {"A number of details", "", "top "},
    };

    read_text("Top\n\n1.  One" WORDS "2.  Two" WORDS "2.1.  Sub" WORDS PROSE "\n2.2.  Next" WORDS
              "2.3.  Last" WORDS "3.  Three" WORDS "Appendix A.  More" WORDS
              "Appendix B.  Most" WORDS);
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct rfc_erratum e = {.section = cases[i][0], .original_text = cases[i][1]};
        struct rfc_erratum_place *places;

        assert_int_equal(rfc_errata_place(t, &e, 1, &places), DI_OK);
        for (const struct rfc_erratum_place *p = places; p->erratum != NULL; p++)
            buf_printf(&seen, "%s%s ", p->section != NULL ? p->section->number : "top",
                       p->placement == RFC_PLACED_BY_TEXT ? "*" : "");
        free(places);
        assert_seen(cases[i][2]);
        buf_clear(&seen);
    }
}

TEXT_TEST(an_anchor_names_a_section_by_number_or_title)
{
    static const char *const cases[][2] = {
        {"1.1", "Sub Part"},
        {"section-1.1", "Sub Part"},
        {"section-1.1-3.2", "Sub Part"},
        {"Section 1.1.", "Sub Part"},
        {"appendix-a", "Extra"},
        {"appendix-A-2", "Extra"},
        {"section-appendix.a", "Extra"},
        {"B", "APPENDIX B: Codes"},
        {"appendix-b", "APPENDIX B: Codes"},
        {"C", ""},
        {"name-sub-part", "Sub Part"},
        {"abstract", "Abstract"},
        {"name-sub", ""},
        {"1.1-2", "Sub Part"},
        {"1.1-1.3", ""},
        {"1.1..1.3", ""},
        {"page-3", ""},
        {"3", ""},
        {"", ""},
    };

    read_text("Top\n\nAbstract" WORDS "1.  One" WORDS "1.1.  Sub Part" WORDS
              "2.  APPENDIX B: Codes" WORDS "Appendix A.  Extra" WORDS);
    for (size_t i = 0; i < COUNT(cases); i++) {
        const struct rfc_section *s = rfc_anchor_find(t, cases[i][0]);

        if (strcmp(s == NULL ? "" : s->title, cases[i][1]) != 0)
            fail_msg("#%s", cases[i][0]);
    }
}

TEXT_TEST(notes_stand_between_the_lines_and_links_still_land)
{
    static const struct rfc_erratum errata[] = {
        {3, 100, RFC_ERRATUM_VERIFIED, true, "1", "See Section",
         "\r\nRead\033[2J\r\n\r\n\r\nRFC 5\r\n", "", "", ""},
        {4, 100, RFC_ERRATUM_REPORTED, true, "2", "", "Unsure", "", "", ""},
        {5, 100, RFC_ERRATUM_REJECTED, true, "2", "", "Wrong", "", "", ""},
    };
    struct rfc_notes notes = {.current_replacements = {{7, 8}, 2}};

    for (size_t i = 0; i < COUNT(errata); i++)
        assert_true(rfc_notes_add_erratum(&notes, &errata[i]));
    assert_int_equal(rfc_notes_count_unverified(&notes), 1);
    read_text("Top\n\n1.  One\n\n   See Section 2.\n\n2.  Two\n");
    assert_int_equal(rfc_notes_insert(t, &notes, RFC_NOTES_VERIFIED | RFC_NOTES_SUCCESSORS), DI_OK);
    rfc_notes_fini(&notes);
    for (size_t i = 0; i < t->count; i++)
        buf_printf(&seen, "%s|", t->lines[i].text);
    assert_seen("!! Obsolete. Replaced by: RFC 7, RFC 8||Top||1.  One||   See Section 2.||"
                "!! Erratum 3: Verified, technical|!! The RFC says:|!!  See Section|"
                "!! It should say:|!!  Read [2J|!!|!!  RFC 5||2.  Two|");
    assert_int_equal(t->link_count, 4);
    assert_int_equal(t->links[2].target_line, t->count - 1);
    assert_int_equal(t->links[3].rfc, 5);
    assert_int_equal(rfc_text_find_section(t, "1")->end, rfc_text_find_section(t, "2")->line);
    assert_int_equal(rfc_text_find_section(t, "2")->line, t->count - 1);
}
