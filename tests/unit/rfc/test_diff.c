/* What a diff says of words, requirements and sections, and where it gives up. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "p2pdi/rfc/compare/diff.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define SECTION(heading, words) heading "\n\n   " words "\n\n"
#define FOOD "Give each bird millet, barley and clean water at dawn."
#define RING "A numbered ring of aluminium goes around the left leg."
#define CAPSULE "Thin paper is rolled into a capsule, which hangs from a harness."
#define WASH "Keepers MUST wash every perch weekly."
#define WIDE 200

static const char *later_text;
static char written[1 << 16];

static enum di_err read_later(void *arg, uint32_t rfc, struct buf *out)
{
    (void)arg;
    (void)rfc;
    buf_append_str(out, later_text != NULL ? later_text : "");
    return later_text != NULL ? DI_OK : DI_NOT_FOUND;
}

/* Compares RFC 7001 with RFC 7002, which replaces it. Returns the end of the text, or the failure. */
static const char *diff(const char *old, const char *later, struct rfc_diff_request q,
                        size_t columns)
{
    const struct rfc_notes notes = {.current_replacements = {{7002}, 1}};
    struct rfc_text *t = NULL;
    struct rfc_diff d = {0};
    struct buf out;

    later_text = later;
    buf_init(&out, SIZE_MAX / 2);
    assert_int_equal(rfc_text_new(7001, slice_of(old), &t), DI_OK);
    assert_int_equal(
        rfc_diff_make(&q, t, &notes, &notes.current_replacements, read_later, NULL, &d), DI_OK);
    for (size_t i = 0; i < d.count; i++)
        rfc_diff_write(&out, &d, i, columns, NULL);
    buf_printf(&out, "%s%c", d.failure, '\0');
    (void)snprintf(written, sizeof(written), "%s",
                   buf_bytes(&out) + (out.len > sizeof(written) ? out.len - sizeof(written) : 0));
    buf_fini(&out);
    rfc_diff_fini(&d);
    rfc_text_free(t);
    return written;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("`%s` is not in:\n%s", part, text);
}

static const char *diff_of_bodies(const char *before, const char *after, size_t columns)
{
    const size_t size = strlen(before) + strlen(after) + 64;
    char *old = malloc(size), *later = malloc(size);

    assert_non_null(old);
    assert_non_null(later);
    (void)snprintf(old, size, "Top\n\n" SECTION("1.  Care", "%s"), before);
    (void)snprintf(later, size, "Top\n\n" SECTION("1.  Care", "%s"), after);
    (void)diff(old, later, (struct rfc_diff_request){"1", 7002, "1"}, columns);
    free(old);
    free(later);
    return written;
}

TEST(words_and_requirements_are_marked)
{
    static const char *const cases[][3] = {
        {FOOD, "Give each bird millet, oats and clean water at dawn.",
         "   Give each bird millet, [-barley-] {+oats+} and clean water at dawn.\n"},
        {"o  " FOOD, "*  Give each bird millet, barley and clean water at\n      dawn.",
         "   same\n"},
        {"Old birds sleep. " FOOD, FOOD, "\n   [-Old birds sleep.-] Give each"},
        {FOOD "\n\n   Hawks hunt.\n\n   " RING, FOOD "\n\n   " RING,
         "dawn.\n\n   [-Hawks hunt.-]\n\n   A numbered"},
        {FOOD, CAPSULE, "-- 7001#1 Care\n\n   " FOOD "\n\n-- 7002#1 Care\n\n   " CAPSULE "\n"},
        {FOOD, FOOD " " WASH, "came     7002#1\n         {+" WASH "+}\n"},
        {FOOD " " WASH, FOOD, "went     7001#1\n         [-" WASH "-]\n"},
        {WASH, "Keepers SHOULD wash every perch weekly.", "MUST became SHOULD\n"},
        {WASH, "Keepers MUST NOT wash every perch weekly.",
         "rules\n         [-" WASH "-]\n         {+Keepers MUST NOT wash every perch weekly.+}\n"},
        {WASH, WASH " Keepers MAY wash every perch weekly.",
         "Requirements: 1 added, 1 unchanged.\n"},
        {WASH " Keepers MAY wash every perch weekly.", WASH,
         "Requirements: 1 removed, 1 unchanged.\n"},
        {"| ring   | leg |", "| ring | leg   |", "changed: diagram alignment only\n"},
        {WASH, "Keepers SHALL wash every perch weekly.", "Requirements: 1 reworded.\n"},
        {"Keepers MUST wash:\n\n   -  each perch\n\n   -  each bowl",
         "Keepers MUST wash:\n\n   *  each perch\n\n   *  each red bowl",
         "Keepers MUST wash: * each perch * each {+red+} bowl\n"},
        {"Keepers MUST wash:\n\n   o  each perch\n\n   " FOOD,
         "Keepers MUST wash:\n\n   +  each perch\n\n   " RING, "Requirements: 1 unchanged.\n"},
        {"+  " FOOD, "o  " FOOD, "   same\n"},
        {WASH " Owners MAY sing. ", "Owners MAY sing. " WASH, "Requirements: 2 unchanged.\n"},
    };

    for (size_t i = 0; i < COUNT(cases); i++)
        assert_has(diff_of_bodies(cases[i][0], cases[i][1], WIDE), cases[i][2]);
}

TEST(lines_fit_the_columns)
{
    const char *text = diff_of_bodies(FOOD " " RING " " WASH, FOOD " " CAPSULE " " RING, 40);

    for (size_t n = 0; *text != '\0'; text += n + 1)
        assert_in_range(n = strcspn(text, "\n"), 0, 40);
}

/* clang-format off */
static const char old_rfc[] = "Top\n\n"
    SECTION("1.  Feeding", FOOD " " WASH)
    SECTION("2.  Post", "Birds fly home.")
    SECTION("2.1.  Rings", RING)
    SECTION("2.2.  Letters", CAPSULE)
    SECTION("3.  Hawks", "Nobody can stop raptors. Owners MUST mourn.");
static const char later_rfc[] = "Top\n\n"
    SECTION("1.  Post", "Birds fly home.")
    SECTION("1.1.  Rings", RING)
    SECTION("1.2.  Letters", CAPSULE " Ink dries.")
    SECTION("2.  Diet", FOOD)
    SECTION("3.  Lofts", "Roofs need tar, floors need straw, doors need locks, windows need\n"
            "   glass, walls need paint, gutters need brushes, ladders need rungs.\n\n"
            "   Doors MUST face south. " WASH)
    SECTION("4.  Changes from RFC 7001", "Hawks are extinct.");
/* clang-format on */

TEST(the_overview_has_the_list_of_changes_and_then_each_section)
{
    const char *text = diff(old_rfc, later_rfc, (struct rfc_diff_request){"", 0, ""}, WIDE);

    assert_ptr_equal(strstr(text, "== 7002#4 Changes from RFC 7001\n"), text);
    assert_has(text, "Hawks are extinct.");
    assert_has(text,
               "changed  7001#2 Post -> 7002#1\n         subsections only\n"
               "same     7001#2.1 Rings -> 7002#1.1\n"
               "changed  7001#2.2 Letters -> 7002#1.2\n         0 of 12 words removed, 2 added\n"
               "unknown  7001#3 Hawks\n         no known successor; requirements: 1 removed\n");
    assert_has(text, "new      7002#3 Lofts\n         requirements: 1 added\n");
}

TEST(a_requirement_in_another_section_has_moved_and_is_not_lost)
{
    const char *text = diff(old_rfc, later_rfc, (struct rfc_diff_request){"1", 0, ""}, WIDE);

    assert_has(text, "Requirements: 1 moved.\n\nmoved    7001#1 -> 7002#3\n");
    assert_has(text, "by comparing their text");
}

TEST(what_is_new_or_still_stands_is_named)
{
    static const char old[] = "Top\n\n" SECTION("1.  Feeding", FOOD " " WASH);
    static const char *const cases[][3] = {
        {"Top\n\n" SECTION("1.  Feeding", FOOD " " WASH) SECTION("1.1.  Rings", RING), "",
         "new      7002#1.1 Rings\n"},
        {"Top\n\n" SECTION("1.  Diet", FOOD " " WASH), "", "Diet\n         heading only\n"},
        {"Top two\n\n" SECTION("1.  Feeding", FOOD), "top", "Top {+two+}"},
        {"Top\n\n" SECTION("1.  Feeding", FOOD " Keepers MAY wash every perch weekly.")
             SECTION("2.  Rings", RING "\n   " CAPSULE "\n   " WASH),
         "1", "Requirements: 1 added, 1 "},
    };

    for (size_t i = 0; i < COUNT(cases); i++)
        assert_has(diff(old, cases[i][0], (struct rfc_diff_request){cases[i][1], 0, ""}, WIDE),
                   cases[i][2]);
}

TEST(a_question_that_has_no_answer_gets_the_reason)
{
    static const struct {
        struct rfc_diff_request question;
        const char *later, *failure;
    } cases[] = {{{"9", 0, ""}, later_rfc, "RFC 7001 has no section 9"},
                 {{"1", 7002, "9"}, later_rfc, "RFC 7002 has no section 9"},
                 {{"", 7002, "1"}, later_rfc, "specify a section of RFC 7001 as well"},
                 {{"1", 0, ""}, NULL, "the text of RFC 7002 is not available"}};

    for (size_t i = 0; i < COUNT(cases); i++)
        assert_string_equal(diff(old_rfc, cases[i].later, cases[i].question, WIDE),
                            cases[i].failure);
}

static void append_words(struct buf *out, const char *word, size_t count)
{
    for (size_t i = 0; i < count; i++)
        buf_printf(out, "%s%zu%s", word, i, i % 8 == 7 ? "\n   " : " ");
}

/* Reading past the last word has an effect only at some lengths, unless a sanitizer is in use. */
TEST(a_changed_word_is_marked_in_a_section_of_any_length)
{
    for (size_t count = 8; count < 100; count++) {
        struct buf texts[2];

        for (size_t i = 0; i < COUNT(texts); i++) {
            buf_init(&texts[i], 4096);
            buf_append_str(&texts[i], i == 0 ? "Old " : "New ");
            append_words(&texts[i], "a", count);
            buf_append_char(&texts[i], '\0');
        }
        assert_has(diff_of_bodies(buf_bytes(&texts[0]), buf_bytes(&texts[1]), WIDE),
                   "[-Old-] {+New+} a0");
        for (size_t i = 0; i < COUNT(texts); i++)
            buf_fini(&texts[i]);
    }
}

TEST(a_long_change_is_given_up_but_a_long_section_is_not)
{
    struct buf texts[3];

    for (size_t i = 0; i < COUNT(texts); i++) {
        buf_init(&texts[i], 1 << 20);
        buf_append_str(&texts[i], "Top\n\n1.  Care\n\n   ");
        append_words(&texts[i], i == 2 ? "b" : "a", 11000);
        buf_printf(&texts[i], "%s\n%c", i == 1 ? "more" : "", '\0');
    }
    assert_has(diff(buf_bytes(&texts[0]), buf_bytes(&texts[1]),
                    (struct rfc_diff_request){"1", 7002, "1"}, WIDE),
               "{+more+}");
    assert_null(strstr(diff(buf_bytes(&texts[0]), buf_bytes(&texts[2]),
                            (struct rfc_diff_request){"1", 7002, "1"}, WIDE),
                       "{+"));
    for (size_t i = 0; i < COUNT(texts); i++)
        buf_fini(&texts[i]);
}

TEST(too_many_requirements_end_the_comparison_with_a_note)
{
    struct buf text;

    buf_init(&text, 1 << 20);
    buf_append_str(&text, "Top\n\n1.  Care\n\n");
    for (size_t i = 0; i < 5000; i++)
        buf_printf(&text, "   Bird %zu MUST fly home.\n\n", i);
    buf_append_char(&text, '\0');
    assert_has(diff(buf_bytes(&text), buf_bytes(&text), (struct rfc_diff_request){"", 0, ""}, WIDE),
               "The comparison stops here");
    buf_fini(&text);
}
