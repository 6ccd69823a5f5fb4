/* The anchors that a text has at the public sites, and the lines that they name. */
#include "../../support/test.h"

#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/blocks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define WORDS "\n\n   Some words are here.\n\n"
#define DRAWING "      +--------+\n      |  Kind  |\n      +--------+\n\n"

struct place {
    const char *id;
    const char *first, *last; /* words of those lines; first NULL: the text has no such anchor */
};

static bool has_words(const struct rfc_text *t, const struct rfc_anchor *a, const struct place *p)
{
    size_t last = a->end - 1;

    while (t->lines[last].len == 0)
        last--;
    return strstr(t->lines[a->line].text, p->first) != NULL &&
           (p->last == NULL || strstr(t->lines[last].text, p->last) != NULL);
}

/* The page and `read` must agree, except that `read` gives the whole section for a paragraph. */
static void check(const char *text, const struct place *places, size_t count)
{
    struct rfc_text *t = NULL;
    struct rfc_block *blocks = NULL;
    struct rfc_anchors all;
    size_t block_count = 0;

    assert_int_equal(rfc_text_new(100, slice_of(text), &t), DI_OK);
    assert_int_equal(rfc_blocks_find(t, &blocks, &block_count), DI_OK);
    assert_int_equal(rfc_anchors_list(t, blocks, block_count, &all), DI_OK);
    for (const struct place *p = places; p < places + count; p++) {
        const struct rfc_anchor *a = all.items;
        struct rfc_section read;
        char number[RFC_SECTION_SIZE];

        while (a < all.items + all.count && strcmp(a->id, p->id) != 0)
            a++;
        if (a == all.items + all.count ? p->first != NULL : p->first == NULL || !has_words(t, a, p))
            fail_msg("#%s is wrong", p->id);
        if (p->first != NULL && !rfc_anchor_parse_number(p->id, number) &&
            !(rfc_anchor_find_lines(t, p->id, &read) && read.line == a->line && read.end == a->end))
            fail_msg("#%s is read wrongly", p->id);
    }
    free(all.items);
    free(blocks);
    rfc_text_free(t);
}

TEST(names_follow_the_rule_of_xml2rfc)
{
    static const struct place places[] = {
        {"name-overview", "1.", NULL},
        {"name-overview-2", "Kind", "Figure 1"},
        {"name-overview-3", "2.", NULL},
        {"name-stop_now-the-senders-wp-11", "3.", NULL},
        {"name-negotiating-widget-paramete", "4.", NULL},
        {"name-negotiating-widget-parameter", "5.", NULL},
        {"name-a-name-that-is-cut-between-", "6.", NULL},
        {"name-cafe-rules", "7.", NULL},
        {"abstract", "Abstract", NULL},
        {"name-overview-4", NULL, NULL},
    };

    check("Top\n\nAbstract" WORDS "1.  Overview" WORDS "      |  Kind  |\n\n"
          "                   Figure 1: Overview\n\n2.  Overview" WORDS
          "3.  STOP_NOW: The Sender's WP/1.1" WORDS "4.  Negotiating Widget Parameters Early" WORDS
          "5.  Negotiating Widget Parameters Late" WORDS
          "6.  A Name That Is Cut Between Words" WORDS "7.  Caf\xc3\xa9 (Rules)" WORDS,
          places, COUNT(places));
}

TEST(a_figure_begins_at_its_drawing_despite_notes_and_legends)
{
    static const struct place places[] = {
        {"figure-1", "Figure 1", NULL},   {"figure-2", "+---", "Figure 2"},
        {"figure-3", "+---", "Figure 3"}, {"figure-4", "GET /", "Figure 4"},
        {"figure-5", "Figure 5", NULL},
    };

    check("Top\n\n1.  One\n\n" DRAWING WORDS "          Figure 1: Above\n\n" DRAWING
          "2.  Two\n\n" DRAWING "   Note that each cell is sixteen bits wide.\n\n"
          "          Figure 2: With a Note" WORDS DRAWING
          "      *  This marks the fields that the sender may omit.\n\n"
          "          Figure 3: With a Legend\n\n   A request for a widget looks like this:\n\n"
          "   GET /widgets/1\n\n          Figure 4: Only Text" WORDS DRAWING "3.  Three" WORDS
          "          Figure 5: Only in the PDF" WORDS,
          places, COUNT(places));
}

TEST(a_caption_above_its_table_does_not_take_the_previous_table)
{
    static const struct place places[] = {
        {"figure-1", "+---", "Figure 1"},  {"table-1", "Table 1", "Table 1"},
        {"table-2", "Table 2", "Table 2"}, {"table-3", "Table 3", "Table 3"},
        {"figure-2", "+---", "Figure 2"},
    };

    check("Top\n\n1.  One" WORDS DRAWING "          Figure 1: Below" WORDS
          "          Table 1: Above\n\n" DRAWING "          Table 2: Next\n\n" DRAWING WORDS
          "          Table 3: After a Note\n\n" DRAWING WORDS DRAWING
          "          Figure 2: Below" WORDS,
          places, COUNT(places));
}

TEST(a_caption_below_its_figure_keeps_it_when_another_figure_follows)
{
    static const struct place places[] = {
        {"figure-1", "Figure 1", NULL},
        {"figure-2", "+---", "Figure 2"},
        {"figure-3", "GET /", "Figure 3"},
        {"figure-4", "+---", "Figure 4"},
    };

    check("Top\n\n1.  One" WORDS "   Figure 1: Only in the PDF\n\n"
          "   (1) The first item of a list is here, and it goes on for more than a\n"
          "       line, as do most of them; and\n\n2.  Two" WORDS DRAWING
          "          Figure 2: A Widget\n\n" DRAWING "3.  Three" WORDS
          "   GET /widgets/1\n\n          Figure 3: Only Text\n\n" DRAWING
          "          Figure 4: Next\n",
          places, COUNT(places));
}

TEST(an_id_has_no_space_but_is_found_with_one)
{
    static const char text[] = "Top\n\n1.  One" WORDS "2.  References\n\n"
                               "   [RFC 40]   Bird, A., \"Seeds\", RFC 40, June 2001.\n";
    static const struct place places[] = {
        {"ref-RFC-40", "Seeds", NULL}, {"RFC-40", "Seeds", NULL}, {"ref-RFC 40", NULL, NULL}};
    struct rfc_text *t = NULL;

    check(text, places, COUNT(places));
    assert_int_equal(rfc_text_new(100, slice_of(text), &t), DI_OK);
    assert_ptr_equal(rfc_anchor_find(t, "ref-RFC 40"), rfc_text_find_section(t, "2"));
    rfc_text_free(t);
}

TEST(a_line_in_a_table_of_figures_is_not_a_caption)
{
    static const char *const tables[] = {
        "Figures\n\n   Figure 1: A Widget ....... 3\n   Figure 2: A Gadget ....... 4\n",
        "   Figure 1: A Widget and All\n      Its Parts . . . . 3\n\n   Figure 2: A Gadget .4\n",
        "List of Figures\n\n   Figure 1: A Widget\n\n   Figure 2: A Gadget\n",
    };
    static const struct place places[] = {
        {"figure-1", "+---", "Figure 1"},
        {"name-a-widget", "+---", "Figure 1"},
        {"figure-2", NULL, NULL},
        {"table-1", "Table 1", "12"},
    };
    char text[512];

    for (size_t i = 0; i < COUNT(tables); i++) {
        snprintf(text, sizeof(text),
                 "Top\n\n%s\n1.  One" WORDS DRAWING "          Figure 1: A Widget\n\n2.  Two" WORDS
                 "      Table 1: Sizes\n      Widget      12\n",
                 tables[i]);
        check(text, places, COUNT(places));
    }
}

TEST(section_2_0_is_also_section_2)
{
    static const struct place places[] = {
        {"section-2.0", "2.0", NULL}, {"section-2", "2.0", NULL}, {"section-2.1", "2.1", NULL}};

    check("Top\n\n1.0 One" WORDS "2.0 Two" WORDS "2.1 More" WORDS, places, COUNT(places));
}

TEST(a_lone_letter_may_belong_to_the_title)
{
    static const struct place places[] = {{"appendix-A", "A Grammar", NULL},
                                          {"name-grammar", "A Grammar", NULL},
                                          {"name-a-grammar", "A Grammar", NULL}};

    check("Top\n\n1.  One" WORDS "A Grammar" WORDS "A.1 Rules" WORDS, places, COUNT(places));
}

TEST(figures_pages_and_references_have_anchors)
{
    static const struct place places[] = {
        {"figure-1", "+---", "Figure 1: A"},
        {"table-1", "| a |", "Table 1"},
        {"figure-2", NULL, NULL},
        {"page-i", "Top", "Table 1"},
        {"page-2", "2.  References", "Last words"},
        {"page-3", NULL, NULL},
        {"ref-SEED", "[SEED]", "2001"},
        {"SEED", "[SEED]", "2001"},
        {"appendix-A", "Appendix A", NULL},
        {"section-A", "Appendix A", NULL},
    };

    check(
        "Top\n\n1.  One\n\n   Figure 2 shows no widget.\n\n" DRAWING
        "                   Figure 1: A Widget\n\n      | a | b |\n\n                   Table 1\n\n"
        "Bird                 Informational                 [Page i]\n\f\n"
        "RFC 100              Widgets                      June 2001\n\n2.  References\n\n"
        "   [SEED]     Bird, A., \"Seeds\", RFC 40,\n              June 2001.\n\n"
        "Appendix A.  Extra\n\n   Last words are here.\n\n"
        "Bird                 Informational                 [Page 2]\n\f\n",
        places, COUNT(places));
}

TEST(a_list_or_a_figure_counts_as_one_paragraph)
{
    static const struct place places[] = {
        {"section-1-1", "The first", NULL},   {"section-1-2", "An item", NULL},
        {"section-1-2.2", "Another", NULL},   {"section-1-3", "The third", NULL},
        {"section-1-5", "The fifth", NULL},   {"section-1-6", NULL, NULL},
        {"appendix-A-1", "Some words", NULL},
    };

    check(
        "Top\n\n1.  One\n\n   The first one is here.\n\n   *  An item is here.\n\n"
        "      It goes on here.\n\n   *  Another is here.\n\n   The third one is here.\n\n" DRAWING
        "                   Figure 1: A Widget\n\n   The fifth one is here.\n\n"
        "Appendix A.  Extra" WORDS,
        places, COUNT(places));
}
