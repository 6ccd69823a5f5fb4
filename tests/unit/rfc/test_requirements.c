/* Which sentences of a text are requirements, and how a checklist shows them. */
#include "../../support/test.h"

#include "p2pdi/rfc/extract/requirements.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define HEAD "Network Working Group\nRequest for Comments: 100\n\n   Lamps\n\n1.  Wicks\n\n"
#define FILLED "   A lamp that has been burning for more than an hour or for a night\n"

static void add_plain(void *out, const struct rfc_requirement *r)
{
    buf_printf(out, "%s|%s|%s\n", r->section->number, r->level, r->text);
}

static void add_markdown(void *out, const struct rfc_requirement *r)
{
    rfc_requirement_markdown(out, r);
}

static void expect(const char *body, const char *section, const struct rfc_notes *notes,
                   rfc_requirement_fn *add, const char *wanted)
{
    struct buf text, seen;
    struct rfc_text *t;

    buf_init(&text, 1 << 20);
    buf_init(&seen, 1 << 20);
    buf_printf(&text, HEAD "%s", body);
    assert_int_equal(rfc_text_new(100, (struct slice){buf_bytes(&text), text.len}, &t), DI_OK);
    assert_int_equal(rfc_requirements_find(t, rfc_text_find_section(t, section), notes, add, &seen),
                     DI_OK);
    buf_append_char(&seen, '\0');
    assert_string_equal(buf_bytes(&seen), wanted);
    rfc_text_free(t);
    buf_fini(&seen);
    buf_fini(&text);
}

TEST(a_requirement_is_a_whole_sentence_with_its_strongest_key_word)
{
    static const char *const cases[][2] = {
        {"   Oil is cheap.  A lamp MAY smoke, e.g. Lamp 2, but it MUST\n"
         "   NOT drip (see Section 1.2).  It must shine.\n",
         "1|MUST NOT|A lamp MAY smoke, e.g. Lamp 2, but it MUST NOT drip (see Section 1.2).\n"},
        {FILLED "\nDoe                 Standards Track                 [Page 1]\n\f\n"
                "RFC 100                  Lamps                  June 2000\n\n\n"
                "   SHOULD be filled.\n",
         "1|SHOULD|A lamp that has been burning for more than an hour or for a night SHOULD be "
         "filled.\n"},
        {"   A lamp MUST have these parts:\n\n   *  a wick\n\n   *  a tank\n\n   That is all.\n",
         "1|MUST|A lamp MUST have these parts: * a wick * a tank\n"},
        {"   A lamp that is empty:\n\n   *  MUST go out;\n\n   *  MAY cool down.\n\n"
         "   Wicks are NOT RECOMMENDED.\n",
         "1|MUST|A lamp that is empty: [...] MUST go out;\n"
         "1|MAY|A lamp that is empty: [...] MAY cool down.\n"
         "1|NOT RECOMMENDED|Wicks are NOT RECOMMENDED.\n"},
        {"   It is simple.  max_oil MUST be two.  min_oil is one.\n",
         "1|MUST|max_oil MUST be two.\n"},
        {"      |  Note: A lamp that has been burning for more than an hour MAY\n      |  be hot.  "
         "Take care.\n",
         "1|MAY|Note: A lamp that has been burning for more than an hour MAY be hot.\n"},
        {"   +-----+--------------+\n   | oil | MUST be full |\n   | gas | is unused    |\n",
         "1|MUST|| oil | MUST be full |\n"},
    };

    for (size_t i = 0; i < COUNT(cases); i++)
        expect(cases[i][0], "", &(struct rfc_notes){0}, add_plain, cases[i][1]);
}

TEST(a_key_word_that_is_only_named_or_is_code_demands_nothing)
{
    static const char *const cases[] = {
        "   This text has the words \"MUST\" and \"NOT RECOMMENDED\" in capitals.\n",
        "   We use MUST, SHALL, SHOULD, MAY and OPTIONAL in the usual way.\n",
        "   MUST and MAY have the meanings of RFC 2119.\n",
        "   Lamp ::= SEQUENCE {\n       wick  Wick OPTIONAL,\n       tank  Tank OPTIONAL }\n",
        "   Oil burns.\n\n2.  REQUIRED Parts\n\n   There are two.\n",
        "   <!ATTLIST lamp wick CDATA #REQUIRED>\n",
        "   ( 1.2.3 NAME 'lamp' MUST ( wick $ tank ) )\n",
        "   The flag MUST_BURN and the MAYOR are set since MAY 1990.\n",
    };

    for (size_t i = 0; i < COUNT(cases); i++)
        expect(cases[i], "", &(struct rfc_notes){0}, add_plain, "");
}

TEST(a_section_has_those_of_its_subsections)
{
    expect("   It MUST burn.\n\n2.  Tanks\n\n   It MAY leak.\n\n2.1.  Caps\n\n   It SHALL fit.\n\n"
           "3.  Glass\n\n   It SHOULD be clear.\n",
           "2", &(struct rfc_notes){0}, add_plain, "2|MAY|It MAY leak.\n2.1|SHALL|It SHALL fit.\n");
}

TEST(only_a_verified_erratum_that_quotes_the_sentence_is_named)
{
    struct rfc_erratum errata[] = {
        {.id = 7, .section = "1", .original_text = "The tank MUST hold\n| two litres."},
        {.id = 8,
         .section = "1",
         .original_text = "The wick MUST be short.",
         .state = RFC_ERRATUM_HELD},
    };

    expect("   The wick MUST be short.  The tank MUST hold two litres.\n", "",
           &(struct rfc_notes){.errata = errata, .errata_count = COUNT(errata)}, add_markdown,
           "- [ ] 100#1: The wick MUST be short.\n"
           "- [ ] 100#1: The tank MUST hold two litres. **(verified erratum 7)**\n");
}

TEST(the_words_of_the_text_are_no_markup)
{
    expect("   It MUST send <b>, *x*, `y`, _z_, max_age, &lt; [HTTP] and ![a](b).\n", "",
           &(struct rfc_notes){0}, add_markdown,
           "- [ ] 100#1: It MUST send \\<b>, \\*x\\*, \\`y\\`, \\_z\\_, max_age, \\&lt; [HTTP] and "
           "![a]\\(b).\n");
}

TEST(the_items_of_a_list_get_lines_of_their_own)
{
    static const char body[] = "   A keeper MUST do one of these:\n\n"
                               "   *  trim the wick, which is a long\n      and dull task;\n\n"
                               "   *  fill the tank:\n\n"
                               "      1.  open the *cap*,\n\n"
                               "      2.  pour.\n\n"
                               "   A keeper MAY rest.\n";

    expect(body, "", &(struct rfc_notes){0}, add_markdown,
           "- [ ] 100#1: A keeper MUST do one of these:\n"
           "  - trim the wick, which is a long and dull task;\n"
           "  - fill the tank:\n"
           "    - 1\\. open the \\*cap\\*,\n"
           "    - 2\\. pour.\n"
           "- [ ] 100#1: A keeper MAY rest.\n");
    expect(body, "", &(struct rfc_notes){0}, add_plain,
           "1|MUST|A keeper MUST do one of these: * trim the wick, which is a long and dull task; "
           "* fill the tank: 1. open the *cap*, 2. pour.\n"
           "1|MAY|A keeper MAY rest.\n");
}
