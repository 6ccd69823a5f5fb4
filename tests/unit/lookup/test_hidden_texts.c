/* A page of a guarded library does not see a private text that is indexed while the page is made. */
#include "../../support/test.h"
#include "../search_help.h"

#include "p2pdi/library/store/foreign.h"
#include "p2pdi/lookup/fulltext/fulltext.h"

#include <limits.h>
#include <stdio.h>

static void index_for_owner(const struct shelf *shelf)
{
    struct cards *cards = NULL;
    struct fulltext *index = NULL;
    assert_int_equal(
        cards_open(&shelf->place, CARDS_ALL | CARDS_FORCE_LISTING | CARDS_FOR_OWNER, &cards),
        DI_OK);
    assert_int_equal(fulltext_open(cards, &index), DI_OK);
    assert_int_equal(fulltext_update(index, &(struct fulltext_callbacks){0}), DI_OK);
    fulltext_close(index);
    cards_close(cards);
}

TEST_WITH(a_text_that_is_indexed_after_the_check_stays_hidden, shelf_setup, shelf_teardown)
{
    const struct shelf *shelf = *state;
    struct cards *cards = NULL;
    struct fulltext *index = NULL;
    struct number_set listed = {0}, indexed = {0};

    static char other_path[PATH_MAX]; /* the guard covers the directory under any path */
    (void)snprintf(other_path, sizeof other_path, "%s/.", shelf->library);
    foreign_guard(other_path, GUARD_ALL);
    shelf_rfc(shelf, 8601, "Pigeons", "", "1.  Lofts\n\n   Straw.\n");
    index_for_owner(shelf);
    assert_int_equal(cards_open(&shelf->place, CARDS_ALL, &cards), DI_OK);
    assert_int_equal(fulltext_open(cards, &index), DI_OK);
    fulltext_hide_withheld(index);
    fulltext_find_updates(index, NULL, 0); /* the end of a query must not reveal later changes */

    shelf_write(shelf, "rfc14.txt", "A proposal\n\nClose an office.\n");
    index_for_owner(shelf);
    cards_list_texts(cards, &listed);
    fulltext_indexed_rfcs(index, &indexed);
    assert_int_equal(fulltext_status(index), DI_OK);
    fulltext_close(index);
    cards_close(cards);
    assert_numbers(&listed, "8601");
    assert_numbers(&indexed, "8601");
}
