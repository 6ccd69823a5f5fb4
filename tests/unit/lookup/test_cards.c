/* ld: -Wl,--wrap=pread */
#include "../../support/test.h"
#include "../search_help.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define INDEX                                                                                      \
    "(CREATED ON: 01/02/2026.)\n\n" ENTRY(10, "Pigeons", "(Obsoleted by RFC20)")                   \
        ENTRY(20, "Doves", "(Obsoleted by RFC30, RFC31)") ENTRY(30, "Lofts", "(Also BCP7)")        \
            ENTRY(31, "Rings", "(Updates RFC30) (Also BCP7)")
#define ENTRY(n, title, more)                                                                      \
    #n " " title ". A. Bird. May 1990. (Format: TXT) " more " (Status: HISTORIC) (DOI: x)\n\n"
#define ERRATUM(id, state)                                                                         \
    "{\"errata_id\":\"" #id "\",\"doc-id\":\"RFC20\",\"errata_status_code\":\"" state "\"}"

static struct cards *open_all(const struct shelf *s)
{
    struct cards *c = NULL;
    assert_int_equal(cards_open(&s->place, CARDS_ALL, &c), DI_OK);
    return c;
}

TEST_WITH(the_index_tells_cards_series_and_successors, shelf_setup, shelf_teardown)
{
    struct rfc_card card;
    struct number_set current = {0}, parts = {0};
    shelf_write(*state, "rfc-index.txt", INDEX);
    struct cards *c = open_all(*state);
    assert_true(cards_get(c, 30, &card));
    assert_string_equal(card.title, "Lofts");
    assert_true(card.year == 1990 && card.status == RFC_STATUS_HISTORIC);
    /* Only the other card says each of these. */
    assert_int_equal(card.relatives[RFC_OBSOLETES].rfcs[0], 20);
    assert_int_equal(card.relatives[RFC_UPDATED_BY].rfcs[0], 31);
    assert_false(cards_get(c, 11, &card));
    lineage_find_current(cards_lineage(c), 10, &current);
    assert_numbers(&current, "30-31");
    cards_list_series(c, RFC_SERIES_BCP, 7, &parts);
    assert_numbers(&parts, "30-31");
    assert_null(cards_warning(c, CARDS_INDEX));
    cards_close(c);

    shelf_write(*state, "rfc-index.txt", NULL);
    c = open_all(*state);
    assert_false(lineage_is_obsolete(cards_lineage(c), 10));
    cards_close(c);
}

TEST_WITH(texts_tell_what_the_index_lacks_as_long_as_they_are_there, shelf_setup, shelf_teardown)
{
    struct rfc_card card;
    shelf_write(*state, "rfc-index.txt", INDEX "40 Perch");
    shelf_rfc(*state, 40, "Perches", "Obsoletes: 30", "1.  Introduction\n\n   Birds sit.\n");
    struct cards *c = open_all(*state);
    assert_non_null(strstr(cards_warning(c, CARDS_INDEX), "truncated"));
    assert_true(cards_get(c, 40, &card));
    assert_string_equal(card.title, "Perches");
    assert_true(card.year == 2001 && card.status == RFC_STATUS_INFORMATIONAL);
    assert_true(lineage_is_obsolete(cards_lineage(c), 30));
    cards_close(c);

    shelf_write(*state, "rfc40.txt", NULL);
    c = open_all(*state);
    assert_false(cards_get(c, 40, &card));
    assert_false(lineage_is_obsolete(cards_lineage(c), 30));
    cards_close(c);
}

static bool note_state(void *arg, const struct rfc_erratum *e)
{
    ((unsigned *)arg)[e->state]++;
    return true;
}

TEST_WITH(a_new_edition_of_the_errata_replaces_the_old_one, shelf_setup, shelf_teardown)
{
    unsigned counts[RFC_ERRATUM_STATE_COUNT] = {0};
    struct cards *c = open_all(*state);
    assert_false(cards_each_erratum(c, 20, note_state, counts));
    cards_close(c);
    shelf_write(*state, "errata.json", "[" ERRATUM(1, "Reported") "," ERRATUM(2, "Reported") "]");
    cards_close(open_all(*state));
    shelf_write(*state, "errata.json", "[" ERRATUM(1, "Verified") "]");
    c = open_all(*state);
    assert_true(cards_each_erratum(c, 20, note_state, counts));
    assert_true(counts[RFC_ERRATUM_VERIFIED] == 1 && counts[RFC_ERRATUM_REPORTED] == 0);
    cards_close(c);
}

static bool disk_fails;

ssize_t __real_pread(int fd, void *p, size_t n, off_t at);
ssize_t __wrap_pread(int fd, void *p, size_t n, off_t at);
ssize_t __wrap_pread(int fd, void *p, size_t n, off_t at)
{
    if (!disk_fails)
        return __real_pread(fd, p, n, at);
    errno = EIO;
    return -1;
}

TEST_WITH(an_index_that_could_not_be_read_is_read_the_next_time, shelf_setup, shelf_teardown)
{
    struct rfc_card card;
    shelf_write(*state, "rfc-index.txt", INDEX);
    disk_fails = true;
    struct cards *c = open_all(*state);
    disk_fails = false;
    assert_non_null(cards_warning(c, CARDS_INDEX));
    cards_close(c);
    c = open_all(*state);
    assert_null(cards_warning(c, CARDS_INDEX));
    assert_true(cards_get(c, 10, &card));
    cards_close(c);
}

TEST_WITH(absent_numbers_are_read_again_after_a_failure, shelf_setup, shelf_teardown)
{
    shelf_write(*state, "rfc-index.txt", INDEX "32 Not Issued.\n\n");
    struct cards *c = open_all(*state);
    disk_fails = true;
    const enum rfc_absence unread = cards_absence(c, 32);
    disk_fails = false;
    assert_int_equal(unread, RFC_NOT_ABSENT);
    assert_int_equal(cards_absence(c, 32), RFC_NOT_ISSUED);
    cards_close(c);
}

TEST_WITH(damaged_cards_are_made_anew, shelf_setup, shelf_teardown)
{
    struct rfc_card card;
    shelf_write(*state, "rfc-index.txt", INDEX);
    for (long from = 0; from <= 4096; from += 4096) {
        cards_close(open_all(*state));
        shelf_damage(*state, "cards.db", from);
        struct cards *c = open_all(*state);
        assert_true(cards_get(c, 10, &card));
        cards_close(c);
    }
}

TEST_WITH(a_link_that_leads_elsewhere_by_now_is_not_read, shelf_setup, shelf_teardown)
{
    struct shelf *s = *state;
    char link[sizeof s->library + 16];
    struct buf text;
    buf_init(&text, 4096);
    shelf_rfc(s, 40, "Perches", "", "");
    (void)snprintf(link, sizeof link, "%s/rfc40.txt", s->library);
    struct cards *c = open_all(s);
    assert_int_equal(cards_read_text(c, 40, &text), DI_OK);
    shelf_write(s, "diary", "Dear diary\n");
    assert_true(unlink(link) == 0 && symlink("diary", link) == 0);
    assert_int_equal(cards_read_text(c, 40, &text), DI_NOT_FOUND);
    cards_close(c);
    buf_fini(&text);
}

TEST_WITH(a_link_to_a_text_is_confirmed_by_its_header, shelf_setup, shelf_teardown)
{
    struct shelf *s = *state;
    char link[sizeof s->library + 16];
    struct buf text;
    buf_init(&text, 4096);
    shelf_write(s, "rfc-index.txt", INDEX);
    shelf_write(s, "early", "A Working Group\nRequest for Comments: 10\n\n\nThey fly.\n");
    (void)snprintf(link, sizeof link, "%s/rfc10.txt", s->library);
    assert_int_equal(symlink("early", link), 0);
    struct cards *c = open_all(s);
    assert_int_equal(cards_read_text(c, 10, &text), DI_OK);
    cards_close(c);
    buf_fini(&text);
}

TEST(a_circle_of_successors_ends)
{
    struct lineage l = {0};
    struct number_set current = {0};
    lineage_add(&l, 2, 1);
    lineage_add(&l, 1, 2);
    lineage_add(&l, 2, 5);
    lineage_add(&l, 2, 5);
    assert_int_equal(l.count, 3);
    lineage_find_current(&l, 1, &current);
    assert_numbers(&current, "5");
    lineage_fini(&l);
}

TEST(a_range_joins_the_numbers_that_a_set_has)
{
    struct number_set s = {0};
    assert_true(number_set_parse(&s, SLICE("3,6-7,40")));
    assert_true(number_set_parse(&s, SLICE("2-9,39-5000")));
    assert_numbers(&s, "2-9,39-5000");
}

TEST(sets_of_numbers_from_others_have_limits)
{
    static const char *const bad[] = {"0", "5,4", "3-2", "1-99999999", "1,,2", "x"};
    struct number_set s = {0};
    assert_true(number_set_parse(&s, SLICE("1-3,4,9")));
    assert_numbers(&s, "1-4,9");
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(number_set_parse(&s, slice_of(bad[i])));
        number_set_fini(&s);
    }
}
