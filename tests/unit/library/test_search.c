#include "../../support/test.h"
#include "../search_help.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/state/sqlite_util.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/library/consult/search.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BODY(first, second) "1.  One\n\n   " first "\n\n2.  Two\n\n   " second "\n"

static struct search_hit first_hit;
static bool disk_fails;

/* ld: -Wl,--wrap=cards_read_text */
enum di_err __real_cards_read_text(struct cards *c, uint32_t rfc, struct buf *out);
enum di_err __wrap_cards_read_text(struct cards *c, uint32_t rfc, struct buf *out);
enum di_err __wrap_cards_read_text(struct cards *c, uint32_t rfc, struct buf *out)
{
    /* The cards read only the first page, and succeed. */
    return disk_fails && out->max >= FULLTEXT_TEXT_MAX ? DI_IO
                                                       : __real_cards_read_text(c, rfc, out);
}

/* Brings all up to date, searches, and writes the numbers of the results. */
static enum di_err try_search(const struct shelf *shelf, const char *words, char out[100],
                              struct search_hit *first)
{
    struct search s = {0};
    struct search_request request = {.limit = SEARCH_LIMIT_DEFAULT};
    struct search_results results = {0};
    enum di_err err = query_parse(slice_of(words), &request.query);
    if (err == DI_OK)
        err = cards_open(&shelf->place, CARDS_ALL, &s.cards);
    if (err == DI_OK)
        err = fulltext_open(s.cards, &s.fulltext);
    if (err == DI_OK)
        err = fulltext_update(s.fulltext, &(struct fulltext_work){0});
    if (err == DI_OK)
        err = search_find(&s, &request, &results);
    *out = '\0';
    for (size_t i = 0; i < results.count; i++)
        (void)snprintf(out + strlen(out), 10, "%s%u", i > 0 ? " " : "", results.hits[i].rfc);
    if (results.count > 0 && first != NULL)
        *first = results.hits[0];
    free(results.hits);
    fulltext_close(s.fulltext);
    cards_close(s.cards);
    return err;
}

static void assert_finds(const struct shelf *shelf, const char *words, const char *expected)
{
    char found[100];
    assert_int_equal(try_search(shelf, words, found, &first_hit), DI_OK);
    if (strcmp(found, expected) != 0)
        fail_msg("`%s` finds `%s`, not `%s`", words, found, expected);
}

TEST_WITH(no_typed_text_is_a_syntax_error, shelf_setup, shelf_teardown)
{
    static const char *const cases[][2] = {{"TCP/IP", "1"},
                                           {"retry-after", "1"},
                                           {"after-retry", "1"},
                                           {"\"after-retry\"", ""},
                                           {"urn:ietf", "1"},
                                           {"don't", "1"},
                                           {"\"grey doves", "1"},
                                           {"\"doves grey\"", ""},
                                           {"doves grey", "1"},
                                           {"“doves grey”", ""},
                                           {"dov*", "1"},
                                           {"dov", ""},
                                           {"\"grey dov*\"", "1"},
                                           {"AND", "1"},
                                           {"NOT doves", "1"},
                                           {"NEAR(", ""},
                                           {"body:doves", ""},
                                           {"C++ ^ * \"\"", ""},
                                           {"", ""},
                                           {"'; DROP TABLE", ""},
                                           {"FALTSTROM", "1"},
                                           {"fältström", "1"},
                                           {"\xff\xfe", ""},
                                           {"rfc2", "2"},
                                           {"doves ostrich", "1"},
                                           {"doves the", "1"},
                                           {"doves \"ostrich\"", ""}};
    shelf_rfc(*state, 1, "Birds", "",
              BODY("TCP/IP and Retry-\n   After don't need urn:ietf.", "Grey doves, Fältström."));
    shelf_rfc(*state, 2, "Fish", "", BODY("Carp.", "The pike."));
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_finds(*state, cases[i][0], cases[i][1]);
}

TEST_WITH(a_hit_has_the_section_and_the_line_with_most_of_the_words, shelf_setup, shelf_teardown)
{
    shelf_rfc(
        *state, 1, "Birds", "",
        BODY("Doves coo. Grey is a colour.",
             "Doves are of many kinds, and this sentence is long enough to fill a line\n"
             "   of context without telling any more about any of them. Some grey doves fly."));
    assert_finds(*state, "grey doves", "1");
    assert_string_equal(first_hit.section, "2");
    assert_string_equal(first_hit.section_title, "Two");
    assert_string_equal(first_hit.text, "Some grey doves fly.");
}

TEST_WITH(titles_and_what_others_call_it_count, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Doves", "", BODY("Doves coo.", "No more."));
    shelf_rfc(*state, 2, "Fish", "", BODY("Doves coo.", "No more."));
    assert_finds(*state, "doves", "1 2");
    shelf_rfc(*state, 3, "Mail", "", BODY("It uses the avian post [RFC1].", ""));
    shelf_rfc(*state, 4, "News", "", BODY("So does this: avian post (RFC 1).", ""));
    shelf_rfc(*state, 5, "Maps", "", BODY("See avian post, RFC 1.", ""));
    assert_finds(*state, "avian", "1 5 4 3");
    assert_finds(*state, "\"avian\"", "5 4 3");
    shelf_rfc(*state, 6, "Pigeons", "Obsoletes: 1", BODY("Better.", ""));
    assert_finds(*state, "avian", "6 5 4 3 1");
}

TEST_WITH(four_words_before_a_citation_and_two_behind_it_are_its_name, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Birds", "", BODY("Doves coo.", ""));
    shelf_rfc(*state, 2, "Mail", "",
              BODY("Early avian-post\n   (version 1.2.3) of [RFC1] wing mail today.", ""));
    assert_finds(*state, "early", "2");
    assert_finds(*state, "avian", "1 2");
    assert_finds(*state, "wing mail", "2 1");
    assert_finds(*state, "today", "2");
}

TEST_WITH(what_others_call_so_gains_by_the_words_that_it_has, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Birds", "", BODY("The post.", ""));
    shelf_rfc(*state, 2, "Fish", "", BODY("Carp.", ""));
    shelf_rfc(*state, 3, "Avian Post", "", BODY("The avian post [RFC1] [RFC2].", ""));
    assert_finds(*state, "avian post", "3 1 2");
}

TEST_WITH(a_section_of_that_name_goes_before_mentions, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Birds", "", "1.  Doves\n\n1.1.  Voice\n\n   They coo.\n");
    shelf_rfc(*state, 2, "Fish", "", BODY("No doves.", ""));
    assert_finds(*state, "doves", "1 2");
    assert_string_equal(first_hit.section, "1");
    assert_string_equal(first_hit.text, "They coo.");
}

TEST_WITH(the_context_is_found_in_files_of_any_form, shelf_setup, shelf_teardown)
{
    static const char *const texts[] = {
        "Birds\n\n" BODY("Carp, 2 perch.", "Doves coo."),
        "Birds\n\n" BODY("Caf\xc3\xa9s \xe2\x80\x94 \xe2\x80\x94 \xe2\x80\x94", "Doves coo."),
        "\xef\xbb\xbf"
        "Birds\n\n" BODY("Carp.", "Doves coo."),
        "Birds\r\r1.  One\r\r   Carp.\r\r2.  Two\r\r   Doves coo.\r",
        "Birds\r\n\r\n1.  One\r\n\r\n   Carp.\r\n\r\n2.  Two\r\n\r\n   Doves coo.\r\n"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        shelf_write(*state, "rfc1.txt", texts[i]);
        assert_finds(*state, "coo", "1");
        assert_string_equal(first_hit.section, "2");
        assert_string_equal(first_hit.text, "Doves coo.");
    }
}

TEST(counting_words_agrees_with_folding_them)
{
    char text[200], folded[sizeof text + 1];
    for (size_t i = 0; i < sizeof text; i++)
        text[i] = (char)(i * 37 % 128);
    for (size_t len = 0; len <= sizeof text; len++) {
        uint32_t counted = 0, expected = 0;
        (void)query_fold((struct slice){text, len}, folded, &expected);
        assert_true(query_count_ascii((struct slice){text, len}, &counted));
        assert_int_equal(counted, expected);
    }
    for (size_t i = 0; i < sizeof text; i++) {
        uint32_t counted = 0;
        text[i] = '\xe9';
        assert_false(query_count_ascii((struct slice){text, sizeof text}, &counted));
        assert_int_equal(counted, 0);
        text[i] = 'a';
    }
}

static int count_segments(const struct shelf *shelf)
{
    char dir[STATE_PATH_SIZE], path[STATE_PATH_SIZE + 16];
    sqlite3 *db = NULL;
    int count = 0;
    assert_int_equal(state_library_directory(shelf->state, shelf->library, dir), DI_OK);
    (void)snprintf(path, sizeof path, "%s/search.db", dir);
    assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
    assert_int_equal(sqlite_query_int(db, "SELECT count(DISTINCT segid) FROM texts_idx", &count),
                     DI_OK);
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
    return count;
}

TEST_WITH(many_small_updates_leave_few_segments, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Birds", "", BODY("Doves.", ""));
    for (unsigned rfc = 2; rfc <= 40; rfc++) {
        shelf_rfc(*state, rfc, "Fish", "", BODY("Carp.", ""));
        assert_finds(*state, "doves", "1");
    }
    assert_in_range(count_segments(*state), 1, 20);
}

TEST_WITH(changed_and_deleted_texts_lose_their_words, shelf_setup, shelf_teardown)
{
    char body[100];
    shelf_rfc(*state, 1, "Birds", "", BODY("Doves, as on a perch [RFC2].", ""));
    shelf_rfc(*state, 2, "Fish", "", BODY("Carp.", ""));
    assert_finds(*state, "perch", "2 1");
    shelf_rfc(*state, 1, "Birds", "", BODY("Swifts.", ""));
    assert_finds(*state, "doves", "");
    assert_finds(*state, "perch", "");
    assert_finds(*state, "swifts", "1");
    shelf_write(*state, "rfc1.txt", NULL);
    assert_finds(*state, "swifts", "");
    /* So many dead rows make it begin anew. */
    for (int round = 0; round < 4; round++) {
        (void)snprintf(body, sizeof body, BODY("Round%0*d.", ""), round + 1, round);
        for (unsigned rfc = 10; rfc < 80; rfc++)
            shelf_rfc(*state, rfc, "Many", "", body);
        assert_finds(*state, "carp", "2");
    }
    assert_finds(*state, "round002", "");
    assert_finds(*state, "round0003", "79 78 77 76 75 74 73 72 71 70");
}

TEST_WITH(a_damaged_index_is_made_anew, shelf_setup, shelf_teardown)
{
    char found[100];
    shelf_rfc(*state, 1, "Birds", "", BODY("Doves.", ""));
    assert_finds(*state, "doves", "1");
    shelf_damage(*state, "search.db", 3 * 4096);
    assert_int_equal(try_search(*state, "doves", found, NULL), DI_CORRUPT);
    assert_finds(*state, "doves", "1");
}

struct racer {
    struct thread thread;
    const struct shelf *shelf;
    enum di_err err;
    char found[100];
};

static void race(void *arg)
{
    struct racer *r = arg;
    r->err = try_search(r->shelf, "carp", r->found, NULL);
}

TEST_WITH(several_make_one_index_at_the_same_time, shelf_setup, shelf_teardown)
{
    struct racer racers[6] = {0};
    for (unsigned rfc = 1; rfc <= 60; rfc++)
        shelf_rfc(*state, rfc, "Many", "", rfc == 60 ? BODY("Carp.", "") : BODY("Doves.", ""));
    for (struct racer *r = racers; r < racers + 6; r++) {
        r->shelf = *state;
        assert_int_equal(thread_start(&r->thread, "racer", race, r), DI_OK);
    }
    for (struct racer *r = racers; r < racers + 6; r++)
        thread_join(&r->thread);
    for (struct racer *r = racers; r < racers + 6; r++) {
        assert_int_equal(r->err, DI_OK);
        assert_string_equal(r->found, "60");
    }
}

TEST_WITH(a_text_that_cannot_be_read_is_tried_again, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp.", ""));
    disk_fails = true;
    assert_finds(*state, "carp", "");
    disk_fails = false;
    assert_finds(*state, "carp", "1");
}

static bool after_two(void *calls)
{
    return ++*(int *)calls > 2;
}

TEST_WITH(work_in_the_background_keeps_what_it_did_before_it_gave_way, shelf_setup, shelf_teardown)
{
    const struct shelf *shelf = *state;
    struct search s = {0};
    struct number_set held = {0};
    int calls = 0;
    for (unsigned rfc = 1; rfc <= 4; rfc++)
        shelf_rfc(shelf, rfc, "Many", "", BODY("Doves.", ""));
    assert_int_equal(cards_open(&shelf->place, CARDS_ALL, &s.cards), DI_OK);
    assert_int_equal(fulltext_open(s.cards, &s.fulltext), DI_OK);
    const struct fulltext_work work = {.gives_way = after_two, .arg = &calls};
    assert_int_equal(fulltext_update(s.fulltext, &work), DI_IN_USE);
    assert_false(fulltext_is_complete(s.fulltext));
    fulltext_held(s.fulltext, &held);
    assert_numbers(&held, "1-2");
    fulltext_close(s.fulltext);
    cards_close(s.cards);
    assert_finds(shelf, "doves", "4 3 2 1");
}

TEST(a_text_that_two_libraries_hold_counts_once)
{
    struct scores libraries[2] = {0};
    struct search_query q;
    double scores[2];
    const struct lineage none = {.count = 0};
    assert_int_equal(query_parse(SLICE("doves"), &q), DI_OK);
    for (size_t i = 0; i < 2; i++) {
        struct ranking r = {.query = &q, .lineage = &none, .limit = 5};
        assert_true(number_set_parse(&libraries[i].held, SLICE("1-9")));
        assert_true(scores_add(&libraries[i], (struct score){3, 500, 4, 8}));
        assert_true(scores_add(&libraries[i], (struct score){77, 0, 50, 90})); /* nobody has it */
        assert_int_equal(rank(libraries, i + 1, &r), DI_OK);
        assert_true(r.count == 1 && r.best[0].rfc == 3 && r.best[0].library == 0);
        scores[i] = r.best[0].score;
        free(r.best);
    }
    assert_memory_equal(&scores[0], &scores[1], sizeof scores[0]);
    scores_fini(&libraries[0]);
    scores_fini(&libraries[1]);
}
