/* Where the sections of an obsolete RFC went, which updates name them, and what errata change. */
#include "../../support/test.h"

#include <stdio.h>
#include <string.h>

#include "p2pdi/rfc/compare/change_list.h"
#include "p2pdi/rfc/compare/later_rfcs.h"
#include "p2pdi/rfc/notes/word_diff.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define SECTION(heading, words) heading "\n\n   " words "\n\n"
#define FOOD "Give each bird millet, barley and clean water at dawn."
#define RINGS "A numbered ring of aluminium goes around the left leg."
#define LIMIT "The limit is a count of grams, written in decimal digits."
#define WEATHER "Fog, hail and gales delay a flight by several days."

/* RFC 1 is obsolete, 2 and 3 are in force in its place, and 4 updates it. */
/* clang-format off */
static const char *const texts[] = {
    [1] = "Top\n\n"
        SECTION("1.  Feeding", FOOD)
        SECTION("2.  Rings", RINGS)
        SECTION("3.  Letters", "Thin paper is rolled into a capsule.")
        SECTION("3.1.  Limit", LIMIT)
        SECTION("4.  Parcels", "Small boxes hang from a harness.")
        SECTION("4.1.  Limit", LIMIT)
        SECTION("5.  Hawks", "Nobody has found a defence against raptors.")
        SECTION("6.  Weather", WEATHER)
        SECTION("7.  Lofts", "Perches need straw, and roofs need tar."),
    [2] = "Top\n\n"
        SECTION("1.  Parcels", "Small boxes hang from a harness.")
        SECTION("1.1.  Limit", LIMIT)
        SECTION("2.  Letters", "Thin paper is rolled into a capsule.")
        SECTION("2.1.  Limit", LIMIT)
        SECTION("3.  Diet", FOOD)
        SECTION("4.  Summer", WEATHER)
        SECTION("5.  Winter", WEATHER)
        SECTION("6.  Lofts", "Perches need straw, and roofs need tar."),
    [3] = "Top\n\n"
        SECTION("1.  Names", "Every owner chooses them freely.")
        SECTION("2.  Identity", RINGS),
    [4] = "Top\n\n"
        SECTION("1.  Introduction", "This changes Section 2 of RFC 1, and Section 9 of RFC 1.")
        SECTION("2.  Colours", "In Section 2 of RFC 1, a ring is red. See Section 1 of RFC 3."),
};
/* clang-format on */

static enum di_err read_text(void *missing, uint32_t rfc, struct buf *out)
{
    if (rfc == *(const uint32_t *)missing)
        return DI_NOT_FOUND;
    buf_append_str(out, texts[rfc]);
    return DI_OK;
}

/* Fills the notes of RFC 1, and returns its text. */
static struct rfc_text *find(struct rfc_notes *notes, uint32_t missing)
{
    struct rfc_text *t = NULL;

    *notes = (struct rfc_notes){.current_replacements = {{2, 3}, 2}, .updated_by = {{4}, 1}};
    assert_int_equal(rfc_text_new(1, slice_of(texts[1]), &t), DI_OK);
    assert_int_equal(rfc_findings_add(notes, t, RFC_FINDINGS_ALL, read_text, &missing), DI_OK);
    return t;
}

static void assert_found(uint32_t missing, const char *expected)
{
    struct rfc_notes notes;
    struct rfc_text *t = find(&notes, missing);
    struct buf seen;

    buf_init(&seen, 4096);
    for (size_t i = 0; i < notes.finding_count; i++) {
        const struct rfc_finding *f = &notes.findings[i];

        buf_printf(&seen, "%s %s %u#%s; ", t->sections[f->old_section].number,
                   f->kind == RFC_FINDING_SUCCESSOR ? "is" : "in", f->rfc, f->section);
    }
    buf_append_char(&seen, '\0');
    assert_string_equal(buf_bytes(&seen), expected);
    buf_fini(&seen);
    rfc_notes_fini(&notes);
    rfc_text_free(t);
}

/* Section 5 was dropped, and two sections are equally like section 6. */
TEST(sections_are_found_by_their_words_and_parents_and_none_in_doubt)
{
    assert_found(0, "1 is 2#3; 2 is 3#2; 2 in 4#2; 3 is 2#2; 3.1 is 2#2.1; 4 is 2#1; "
                    "4.1 is 2#1.1; 7 is 2#6; ");
}

TEST(a_missing_text_leaves_the_findings_that_are_sure)
{
    assert_found(2, "2 is 3#2; 2 in 4#2; ");
}

static enum di_err read_later(void *text, uint32_t rfc, struct buf *out)
{
    (void)rfc;
    buf_append_str(out, text);
    return DI_OK;
}

/* Writes "1>2.1 " for each finding of RFC 1 in the later RFC 2. */
static void assert_leads(const char *old, const char *later, unsigned kind, const char *expected)
{
    struct rfc_notes notes = {.current_replacements = {{2}, 1}, .updated_by = {{2}, 1}};
    struct rfc_text *t = NULL;
    char seen[256] = "", copy[4096];

    (void)snprintf(copy, sizeof(copy), "%s", later);
    assert_int_equal(rfc_text_new(1, slice_of(old), &t), DI_OK);
    assert_int_equal(rfc_findings_add(&notes, t, kind, read_later, copy), DI_OK);
    for (size_t i = 0; i < notes.finding_count; i++)
        (void)snprintf(seen + strlen(seen), sizeof(seen) - strlen(seen), "%s>%s ",
                       t->sections[notes.findings[i].old_section].number,
                       notes.findings[i].section);
    assert_string_equal(seen, expected);
    rfc_notes_fini(&notes);
    rfc_text_free(t);
}

#define SEAL "seal keeps rain, dust and curious neighbours away from rolled paper during transport."
#define COMMON "Top\n\n" SECTION("1.  Feeding", FOOD) SECTION("2.  Weather", WEATHER)

/* clang-format off */
TEST(a_dropped_section_is_not_sent_to_its_sister)
{
    static const char old[] = COMMON
        SECTION("3.  Wax as a Seal", "A wax " SEAL)
        SECTION("4.  Tar as a Seal", "A tar " SEAL);

    assert_leads(old, COMMON SECTION("3.  Wax as a Seal", "A wax " SEAL),
                 RFC_FINDING_SUCCESSOR, "1>1 2>2 3>3 ");
    assert_leads(old, COMMON SECTION("3.  Wax as a Seal", "A wax " SEAL)
                             SECTION("4.  Tar as a Seal", "Tar is withdrawn."),
                 RFC_FINDING_SUCCESSOR, "1>1 2>2 3>3 4>4 ");
    assert_leads(old, COMMON SECTION("3.  Wax as a Seal", "A wax or tar " SEAL),
                 RFC_FINDING_SUCCESSOR, "1>1 2>2 3>3 4>3 ");
    assert_leads(COMMON SECTION("3.  Non-Wax Seals", "A non-wax " SEAL) SECTION("4.  Wax Seals", "A wax " SEAL),
                 COMMON SECTION("3.  Non-Wax Seals", "A non-wax " SEAL) SECTION("4.  Wax Seals", "Wax is withdrawn."),
                 RFC_FINDING_SUCCESSOR, "1>1 2>2 3>3 4>4 ");
}

static enum di_err read_all_but_3(void *text, uint32_t rfc, struct buf *out)
{
    return rfc == 3 ? DI_NOT_FOUND : read_later(text, rfc, out);
}

/* The true successor might be in the text that is missing. */
TEST(a_loose_likeness_counts_only_if_no_later_text_is_missing)
{
    static const char old[] = COMMON SECTION("3.  Rings", RINGS);
    char later[] = COMMON SECTION("3.  Identity", "A numbered ring of plastic tells the keeper whose leg it is.");
    struct rfc_notes notes = {.current_replacements = {{2, 3}, 2}};
    struct rfc_text *t = NULL;

    assert_leads(old, later, RFC_FINDING_SUCCESSOR, "1>1 2>2 3>3 ");
    assert_int_equal(rfc_text_new(1, slice_of(old), &t), DI_OK);
    assert_int_equal(rfc_findings_add(&notes, t, RFC_FINDING_SUCCESSOR, read_all_but_3, later), DI_OK);
    assert_int_equal(notes.finding_count, 2);
    rfc_notes_fini(&notes);
    rfc_text_free(t);
}

TEST(a_list_of_changes_has_no_successor)
{
    assert_leads(COMMON SECTION("3.  Changes from RFC 100", RINGS) SECTION("3.1.  Limit", LIMIT),
                 COMMON SECTION("3.  Rings", RINGS) SECTION("3.1.  Limit", LIMIT),
                 RFC_FINDING_SUCCESSOR, "1>1 2>2 ");
}

TEST(a_split_section_names_its_parts_with_the_best_first)
{
    assert_leads(COMMON SECTION("3.  Marks", RINGS "\n   " LIMIT "\n   A wax " SEAL),
                 COMMON SECTION("3.  Legs", RINGS) SECTION("4.  Lofts", "Perches need straw.")
                        SECTION("5.  Capsules", LIMIT "\n   A wax " SEAL),
                 RFC_FINDING_SUCCESSOR, "1>1 2>2 3>5 3>3 ");
}

TEST(a_hint_leads_to_the_place_that_makes_the_change)
{
#define PASSING SECTION("3.  Colours", "Birds are grey (see Section 2 of RFC 1).")
    static const char *const later[] = {
        "Top\n\n" SECTION("1.  Introduction", "This replaces Section 2 of RFC 1.")
            SECTION("2.  Replacement of RFC 1, Section 2", "Fog is fine.") PASSING,
        "Top\n\n" SECTION("1.  Introduction", "This replaces Section 2 of RFC 1.")
            SECTION("2.  Fog", "Section 2 of RFC 1 is amended.") PASSING,
        "Network Working Group          A. Bird\nRequest for Comments: 2\nUpdates: 1\n\n"
            SECTION("1.  Introduction", "Fog is common.")
            SECTION("2.  Update to Section 2", "Fog is fine.") PASSING,
    };

    for (size_t i = 0; i < COUNT(later); i++)
        assert_leads(COMMON, later[i], RFC_FINDING_UPDATE, "2>2 ");
}
/* clang-format on */

TEST(the_list_of_changes_is_known_by_its_title)
{
    static const struct {
        const char *titles[3];
        size_t best; /* from 1; 0: none */
    } cases[] = {
        {{"Changes from Previous RFCs", "Changes from RFC 7230", "Changes since RFC7231"}, 3},
        {{"Changes from RFC 2616", "Summary of Changes", "Change Control"}, 2},
        {{"Key Exchange", "Major Differences from TLS 1.2", "Routing Changes"}, 2},
        {{"Changes in RFC 7231 Relative to RFC 2616", "Differences from RFCs 7230 and 7231", ""},
         2},
        {{"Changes between RFC 2616 and RFC 7231", "Changes Relative to RFC 7231", ""}, 2},
        {{"Changes from RFC 2616 to RFC 7231", "Changes from RFC 7231 to RFC 9110", ""}, 2},
        {{"Changes from RFC 7231 to RFC 8000", "Change History: RFC 2616 to 7231", ""}, 0},
        {{"Changes between RFCs 7230 and 7231 and This Document", "", ""}, 1},
        {{"Changes from RFC 7230 and from RFC 7231", "", ""}, 1},
        {{"Lofts", "Changes since the 1999 Version", ""}, 2},
        {{"Differences from OSPF", "Changes from RFC 72310", "Updates to Registries"}, 0},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct rfc_change_search best = {.old_rfc = 7231, .own_rfc = 9110};

        for (size_t k = 0; k < COUNT(cases[i].titles); k++)
            rfc_change_list_keep_best(&best, k + 1, cases[i].titles[k]);
        assert_int_equal(best.section_index, cases[i].best);
    }
}

TEST(a_finding_is_a_link_behind_its_heading)
{
    struct rfc_notes notes;
    struct rfc_text *t = find(&notes, 0);
    size_t count = 0;

    assert_int_equal(rfc_notes_insert(t, &notes, RFC_NOTES_SUCCESSORS), DI_OK);

    const size_t line = rfc_text_find_section(t, "2")->line + 1;
    const struct rfc_link *link = rfc_text_line_links(t, line, &count);

    assert_string_equal(t->lines[line].text,
                        "!! In force, by p2pdi's comparison of the texts: RFC 3#2 (Identity)");
    assert_string_equal(t->lines[line + 1].text,
                        "!! Mentioned in RFCs that update this one (found by p2pdi; there may be");
    assert_non_null(strstr(t->lines[line + 2].text, "more): RFC "));
    assert_int_equal(count, 1);
    assert_int_equal(link->rfc, 3);
    assert_string_equal(link->section, "2");
    rfc_notes_fini(&notes);
    rfc_text_free(t);
}

TEST(an_erratum_marks_the_words_that_change)
{
    static const struct {
        const char *before, *before_marks, *after, *after_marks;
    } cases[] = {
        /* clang-format off */
        {"it MUST be dry",
         "              ",
         "it MUST NOT be dry",
         "        ^^^       "},
        {"a red ring on one leg or two",
         "  ^^^         ^^^^^^^       ",
         "a blue ring on three legs or two",
         "  ^^^^         ^^^^^^^^^^       "},
        {"wrapped\nanew and teh end",
         "                 ^^^    ",
         "|  wrapped anew\n|  and the end\n   ^^^",
         "                       ^^^           "},
        {"nothing stays here",
         "                  ",
         "all words are new",
         "                 "},
        {"", "", "added", "     "},
        /* clang-format on */
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        char before[64] = "", after[64] = "";

        word_diff_mark_changes(slice_of(cases[i].before), slice_of(cases[i].after), before, after);
        assert_string_equal(before, cases[i].before_marks);
        assert_string_equal(after, cases[i].after_marks);
    }
}

TEST(a_section_is_not_succeeded_by_the_successor_of_its_subsection)
{
#define METAL RINGS " " WEATHER " " LIMIT " Aluminium rings resist fog and hail."
#define FITTING "Fit the rings while each chick eats millet."
#define LOFTS "Perches need straw, and roofs need tar."
    assert_leads("Top\n\n1.  Rings\n\n" SECTION("1.1.  Metal", METAL)
                     SECTION("1.2.  Fitting", FITTING) SECTION("2.  Lofts", LOFTS),
                 "Top\n\n" SECTION("1.  Metal", METAL) SECTION("2.  Rings", FITTING)
                     SECTION("3.  Lofts", LOFTS),
                 RFC_FINDINGS_ALL, "1>2 1.1>1 1.2>2 2>3 ");
}
