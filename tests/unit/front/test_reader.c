/* Moving in a document, its references, searching, the table of contents, the way back. Nothing is
 * drawn. */

#include "../../support/test.h"

#include <stdio.h>
#include <string.h>

#include "p2pdi/ui/reader/reader.h"

static struct reader r;

static int stop(void **state)
{
    (void)state;
    reader_close(&r);
    return 0;
}

/* A new reader shows this text. */
static void show(const char *text, size_t page)
{
    struct document *d = NULL;

    reader_close(&r);
    reader_init(&r);
    assert_int_equal(document_new(1, text, strlen(text), &d), DI_OK);
    reader_show(&r, d);
    r.page_lines = page;
}

static uint32_t chosen(void)
{
    return reader_selected_link(&r) != NULL ? reader_selected_link(&r)->rfc : 0;
}

#define READER_TEST(f) TEST_WITH(f, NULL, stop)
#define TEN "one\ntwo\nthree\nfour\nfive\nsix\nseven\neight\nnine\nten\n"
#define LINKS "RFC 2 and RFC 3\n-\n-\n-\n-\n-\n-\nRFC 4\n-\n-\n"
#define CHAPTERS "Top\n\nAbstract\n\n   Words.\n\n1.  A\n\n   Words.\n\n1.1.  B\n\n   Words.\n"

READER_TEST(an_empty_document_can_be_read)
{
    size_t at, of;

    show("", 5);
    for (size_t i = 0; i < keys_count; i++)
        reader_handle_key(&r, keys[i].action);
    assert_int_equal(r.location.top_line, 0);
    assert_false(r.is_toc_open);
    assert_int_equal(chosen(), 0);
    snprintf(r.search_text, sizeof(r.search_text), "x");
    assert_false(reader_search(&r, false, false));
    reader_count_matches(&r, &at, &of);
    assert_int_equal(of, 0);
}

READER_TEST(keys_move_within_the_text_and_the_contents)
{
    static const struct {
        const char *text;
        size_t page;
        enum key_action keys[5];
        size_t top, heading;
        uint32_t link;
    } cases[] = {
        {TEN, 4, {KEY_DO_UP, KEY_DO_PAGE_UP}, 0, 0, 0},
        {TEN, 4, {KEY_DO_PAGE_SPACE}, 3, 0, 0}, /* a line of the page before stays */
        {TEN, 4, {KEY_DO_PAGE_DOWN, KEY_DO_PAGE_DOWN, KEY_DO_PAGE_DOWN}, 6, 0, 0},
        {TEN, 4, {KEY_DO_BOTTOM, KEY_DO_DOWN, KEY_DO_PAGE_UP}, 3, 0, 0},
        {TEN, 4, {KEY_DO_BOTTOM, KEY_DO_TOP, KEY_DO_DOWN}, 1, 0, 0},
        {TEN, 1, {KEY_DO_PAGE_DOWN, KEY_DO_PAGE_DOWN}, 2, 0, 0},
        {TEN, 20, {KEY_DO_BOTTOM}, 0, 0, 0},
        {TEN, 4, {KEY_DO_LINK_NEXT, KEY_DO_LINK_PREV}, 0, 0, 0},
        {LINKS, 3, {KEY_DO_LINK_NEXT}, 0, 0, 2},
        {LINKS, 3, {KEY_DO_LINK_NEXT, KEY_DO_LINK_NEXT}, 0, 0, 3},
        {LINKS, 3, {KEY_DO_LINK_NEXT, KEY_DO_LINK_NEXT, KEY_DO_LINK_NEXT}, 7, 0, 4},
        {LINKS, 3, {KEY_DO_LINK_NEXT, KEY_DO_LINK_PREV}, 7, 0, 4}, /* around the beginning */
        {LINKS, 3, {KEY_DO_LINK_NEXT, KEY_DO_BOTTOM}, 7, 0, 0},    /* scrolled away: not chosen */
        {LINKS, 3, {KEY_DO_LINK_NEXT, KEY_DO_BOTTOM, KEY_DO_LINK_PREV}, 7, 0, 4},
        {LINKS, 50, {KEY_DO_LINK_PREV}, 0, 0, 4},
        {CHAPTERS, 4, {KEY_DO_CONTENTS, KEY_DO_DOWN, KEY_DO_CONTENTS}, 0, 1, 0},
        {CHAPTERS, 4, {KEY_DO_CONTENTS, KEY_DO_DOWN, KEY_DO_FOLLOW}, 6, 1, 0},
        {CHAPTERS,
         4,
         {KEY_DO_CONTENTS, KEY_DO_BOTTOM, KEY_DO_FOLLOW},
         10,
         2,
         0}, /* also on the last page */
        {CHAPTERS, 4, {KEY_DO_CONTENTS, KEY_DO_PAGE_DOWN, KEY_DO_PAGE_UP, KEY_DO_BACK}, 0, 0, 0},
        {CHAPTERS, 4, {KEY_DO_BOTTOM, KEY_DO_CONTENTS, KEY_DO_CLOSE}, 9, 1, 0}, /* begins at this
                                                                                   section */
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        show(cases[i].text, cases[i].page);
        for (size_t k = 0; cases[i].keys[k] != KEY_NONE; k++)
            assert_true(reader_handle_key(&r, cases[i].keys[k]));
        if (r.location.top_line != cases[i].top || r.toc_cursor != cases[i].heading ||
            chosen() != cases[i].link || r.is_toc_open)
            fail_msg("case %zu: line %zu, heading %zu, RFC %u", i, r.location.top_line,
                     r.toc_cursor, chosen());
    }
}

READER_TEST(a_search_starts_from_the_visible_lines)
{
    static const struct {
        bool forward, from_here;
        size_t line;
    } steps[] = {{true, true, 0}, {true, false, 6}, {false, false, 0}, {false, false, 9}};
    size_t at, of;

    show(TEN, 3);
    assert_false(reader_search(&r, true, true)); /* for nothing */
    snprintf(r.search_text, sizeof(r.search_text), "N");
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        assert_true(reader_search(&r, steps[i].forward, steps[i].from_here));
        assert_int_equal(r.match_line, steps[i].line);
    }
    reader_count_matches(&r, &at, &of);
    assert_int_equal(at, 4);
    assert_int_equal(of, 4);
    reader_handle_key(&r, KEY_DO_TOP); /* the line found last is hidden: on from the top */
    assert_true(reader_search(&r, true, false));
    assert_int_equal(r.match_line, 6);
    snprintf(r.search_text, sizeof(r.search_text), "eleven");
    assert_false(reader_search(&r, true, false));
}

READER_TEST(after_a_hit_the_search_is_for_a_word_of_its_context)
{
    struct search_query q;

    show("Thanks by post.\n\nOwls hunt.\n\nBy post.\n\nOwls sleep.\n\nOwls fly.\n", 20);
    assert_int_equal(query_parse(SLICE("post owls"), &q), DI_OK);
    reader_show_hit(&r, &q, "Owls hunt.");
    assert_true(reader_search(&r, true, false));
    assert_string_equal(r.text->lines[r.match_line].text, "Owls sleep.");
}

READER_TEST(the_way_back_has_a_limit)
{
    struct reader_location place;
    struct document *d;

    show(TEN, 4);
    for (uint32_t rfc = 2; rfc <= READER_HISTORY_MAX + 3; rfc++) {
        assert_int_equal(document_new(rfc, TEN, strlen(TEN), &d), DI_OK);
        reader_show(&r, d);
    }
    for (uint32_t i = 0; i < READER_HISTORY_MAX; i++) {
        assert_true(reader_pop_history(&r, &place));
        assert_int_equal(place.rfc, READER_HISTORY_MAX + 2 - i);
    }
    assert_false(reader_pop_history(&r, &place));
}
