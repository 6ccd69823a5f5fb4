/* Which lines are rules, where their names lead, and how they are written as ABNF. */
#include "../../support/test.h"

#include "p2pdi/rfc/extract/grammar.h"

#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define HEAD "Network Working Group\n\n   Lamps\n\n1.  Wicks\n\n   This is ABNF.\n\n"

static const struct {
    uint32_t rfc;
    const char *text;
} others[] = {
    {5234, HEAD "   DIGIT = \"example\"\n\nAppendix B.  Core\n\nB.1.  Rules\n\n"
                "   DIGIT = %x30-39\n   WSP = %x20\n"},
    {200, HEAD "   oil = 1*drop\n   drop = \"o\"\n   loop = <loop, see RFC 300>\n"},
    {300, HEAD "   oil = \"wrong\"\n   loop = <loop, see RFC 200>\n"},
};

static enum di_err open_other(void *arg, uint32_t rfc, struct rfc_text **text,
                              struct rfc_notes *notes)
{
    (void)arg;
    (void)notes;
    for (size_t i = 0; i < COUNT(others); i++)
        if (others[i].rfc == rfc)
            return rfc_text_new(rfc, slice_of(others[i].text), text);
    return rfc == 666 ? DI_CANCELLED : DI_OK;
}

/* The text has no number, as a draft. seen gets the ABNF with a NUL. */
static enum di_err collect(const char *body, const char *rule, const char *section,
                           const struct rfc_notes *notes, struct buf *seen)
{
    struct rfc_text *t;
    buf_init(seen, 1 << 24);
    buf_printf(seen, HEAD "%s", body);
    assert_int_equal(rfc_text_new(0, (struct slice){buf_bytes(seen), seen->len}, &t), DI_OK);
    struct rfc_grammar g = {.rule_name = rule, .section = rfc_text_find_section(t, section)};
    const enum di_err err = rfc_grammar_make(t, notes, open_other, NULL, &g);
    buf_clear(seen);
    buf_append(seen, buf_bytes(&g.abnf), g.abnf.len);
    buf_append_char(seen, '\0');
    rfc_grammar_fini(&g);
    rfc_text_free(t);
    return err;
}

struct example {
    const char *body, *rule, *has, *has_not; /* has NULL: nothing is found */
};

static void expect(const struct example *examples, size_t count, const struct rfc_notes *notes)
{
    for (const struct example *e = examples; e < examples + count; e++) {
        struct buf seen;
        assert_int_equal(collect(e->body, e->rule, "", notes, &seen), DI_OK);
        if ((e->has == NULL ? seen.len > 1 : strstr(buf_bytes(&seen), e->has) == NULL) ||
            (e->has_not != NULL && strstr(buf_bytes(&seen), e->has_not) != NULL))
            fail_msg("%s\ngave\n%s", e->body, buf_bytes(&seen));
        buf_fini(&seen);
    }
}

TEST(case_counts_only_where_both_spellings_have_a_meaning)
{
    static const struct example examples[] = {
        {"   oil is from RFC 200.\n\n   Oil = \"Oil:\" oil\n", "Oil", "Oil = \"Oil:\" oil-rfc200\n",
         NULL},
        {"   a = \"x\"\n   A = \"y\" a\n", "A", "A = \"y\" a-case2\n", "a different definition"},
        {"   a = \"x\"\n   A = \"y\" a\n", "a", "a = \"x\"\n", "\"y\""},
        {"   Note = \"(\" *note \")\"\n", "NOTE", "Note = \"(\" *Note \")\"\n", NULL},
    };
    expect(examples, COUNT(examples), &(struct rfc_notes){0});
}

TEST(a_rule_is_read_to_its_end_and_written_as_abnf)
{
    static const struct example examples[] = {
        {"   a = \"x\" ; \xc3\xa9\n     / %x41-5A\n   So it is.\n", "A",
         "; #1 Wicks\na = \"x\" ; ??\n  / %x41-5A\n", "So"},
        {"   a = ( \"x\"\n\n   \"y\" )\n\n   / %d13.10\n", "a", "\n \"y\" )\n / %d13.10\n", NULL},
        {"   a = \"x\"\n\n            Figure 1: Wicks\n", "a", "a = \"x\"\n", "Figure"},
        {"   a := \"x\"\"y\" | 1* \"z\"\n", "a", "a = \"x\" \"y\" / 1*\"z\"\n", NULL},
        {"   a\n     = %s\"x\"\n", "a", "a= %s\"x\"\n", NULL},
        {"   a = <any but\n      <\">>\n", "a", "a = <any but DQUOTE>\n", NULL},
        {"   a = #\"x\"\n", "a", "a = [ \"x\" *( *WSP \",\" *WSP \"x\" ) ]\n", NULL},
        {"   a = 2#4(a) \"!\"\n", "a", "a = ( (a) 1*3( *WSP \",\" *WSP (a) ) ) \"!\"\n", NULL},
        {"   a = \"x\"\n     y + 1\n", "a", NULL, NULL},
        {"   a = ( \"x\" ]\n", "a", NULL, NULL},
        {"   a = \"x\" /\n", "a", NULL, NULL},
        {"   a=\"x\"\n", "a", NULL, NULL},
        {"   a = \"x\"\n", "b", NULL, NULL},
        {"   a = b\n   b = \"x\"\n   speed = way / time\n", "", "a = b\nb = \"x\"\n", "speed ="},
    };
    expect(examples, COUNT(examples), &(struct rfc_notes){0});
}

TEST(names_lead_to_their_rules)
{
    static const struct example examples[] = {
        {"   b = a\n   a = a b\n   c = \"c\"\n", "a", "a = a b\nb = a\n", "c ="},
        {"   a = digit\n", "a", "a = DIGIT\n\n; 5234#B.1 Rules\nDIGIT = %x30-39\n", "example"},
        {"   oil = <see RFC 200>\n", "oil", "; 200#1 Wicks\noil = 1*drop\ndrop = \"o\"\n", "<see"},
        {"   drop = <oil, see RFC 200>\n", "drop", "oil = 1*drop-rfc200\ndrop-rfc200 = ", NULL},
        {"   oil = <oil except x, see RFC 200>\n", "oil", "oil = <oil except", "drop"},
        {"   a = oil\n\n   RFC 300 is old.\n   Take oil from RFC 200.\n", "a",
         "; oil is assumed to come from RFC 200", "wrong"},
        {"   oil =/ \"x\" ; RFC 200\n", "oil", "oil = 1*drop\n\n; #1 Wicks\noil =/ \"x\"", NULL},
        {"   a = loop ; RFC 200\n", "a", "loop = <loop, see RFC 200>\n", NULL},
        {"   a = b ; RFC 400\n", "a", "; RFC 400 could not be read\n; Not found: b\n", NULL},
        {"   a = \"example\"\n\n2.  Meaning\n\n   a = \"x\"\n\n3.  All\n\n   a  = \"X\"\n   b = "
         "a\n",
         "a", "; #2 Meaning\na = \"x\"\n", "example"},
    };
    expect(examples, COUNT(examples), &(struct rfc_notes){0});
}

#define PAGE "\n\nBird    Informational    [Page 1]\n\f\nRFC 100    Lamps    May 2001\n\n\n"
#define RIVALS "   b = \"near\"\n   a = b\n\n2.  Oil\n\n   b = \"far\"\n   c = b\n   d = c\n"

TEST(a_grammar_is_whole_or_says_what_it_left_out)
{
    static const struct example examples[] = {
        {"   wick = \"x\"\n" PAGE "     \"y\"\n", "wick", "\"x\"\n  \"y\"\n", NULL},
        {"   wick = \"x\"\n" PAGE "     So it is\n     written.\n", "wick", "\"x\"\n", "So"},
        {"   a = \"x\"\n   \"y\"\n", "a", "the next line in the RFC was omitted: \"y\"\n", NULL},
        {RIVALS, "a", "b = \"near\"\n; b has a different definition in #2 Oil\n", "far"},
        {RIVALS, "", "b = \"near\"\n; b has a different definition in #2 Oil\n", "far"},
        {RIVALS, "c", "b = \"far\"\n; b has a different definition in #1 Wicks\n", "near"},
        {"   a = \"x\"\n   a =/ 'y'\n", "a", "; a has an invalid definition in #1", NULL},
        {"   a=1*b\n   c = (\n   d_e = a\n   f = g\n", "", "may not be ABNF: c, d_e, f\n", NULL},
        {"   a = \"x\"\n   c = (\n   d = (\n   c = [\n", "", "may not be ABNF: c, d\n",
         "<not found>"},
    };
    expect(examples, COUNT(examples), &(struct rfc_notes){0});
}

TEST(a_section_gives_its_own_rules_and_what_they_need)
{
    struct buf seen;
    assert_int_equal(collect("   a = \"a\"\n   b = \"b\"\n   c = \"x\"\n\n2.  Oil\n\n   c = b\n",
                             NULL, "2", &(struct rfc_notes){0}, &seen),
                     DI_OK);
    assert_string_equal(buf_bytes(&seen),
                        "; #1 Wicks\nb = \"b\"\n\n; #2 Oil\nc = b\n; c has "
                        "a different definition in #1 Wicks\n\n; End of the grammar\n");
    buf_fini(&seen);
}

TEST(only_verified_errata_of_a_rule_are_named)
{
    struct rfc_erratum errata[] = {
        {7, 0, RFC_ERRATUM_VERIFIED, true, "1", "x", "a = \"mended\"", "", "", ""},
        {8, 0, RFC_ERRATUM_REPORTED, true, "1", "x", "a = \"other\"", "", "", ""},
        {9, 0, RFC_ERRATUM_VERIFIED, true, "1", "/ \"a long and wrong word\"", "", "", "", ""}};
    static const char body[] = "   a = \"x\"\n\n   b = \"y\"\n     / \"a long and wrong word\"\n";
    static const struct example examples[] = {{body, "a", "erratum 7 ", "erratum 8"},
                                              {body, "b", "erratum 9 ", "erratum 7"}};
    expect(examples, COUNT(examples), &(struct rfc_notes){.errata = errata, .errata_count = 3});
}

TEST(a_grammar_may_cite_more_rfcs_than_are_opened)
{
    struct buf body, seen;
    buf_init(&body, 1 << 24);
    for (int i = 1000; i < 1200; i++)
        buf_printf(&body, "   r%d = <see RFC %d>\n", i, i);
    buf_append_char(&body, '\0');
    assert_int_equal(collect(buf_bytes(&body), "", "1", &(struct rfc_notes){0}, &seen), DI_OK);
    assert_non_null(strstr(buf_bytes(&seen), "r1000 = <see RFC 1000>\n"));
    assert_non_null(strstr(buf_bytes(&seen), "r1199 = <see RFC 1199>\n"));
    buf_fini(&seen);
    buf_fini(&body);
}

TEST(a_huge_grammar_or_a_failing_source_ends_the_work)
{
    struct buf body, seen;
    buf_init(&body, 1 << 24);
    for (int i = 0; i < 5000; i++)
        buf_printf(&body, "   r%d = r%d\n", i, i + 1);
    buf_append_char(&body, '\0');
    assert_int_equal(collect(buf_bytes(&body), "r0", "", &(struct rfc_notes){0}, &seen), DI_LIMIT);
    buf_fini(&seen);
    assert_int_equal(collect("   a = b ; RFC 666\n", "a", "", &(struct rfc_notes){0}, &seen),
                     DI_CANCELLED);
    buf_fini(&seen);
    buf_fini(&body);
}
