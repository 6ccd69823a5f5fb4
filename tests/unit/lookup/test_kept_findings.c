/* The findings that a peer keeps for its pages. */
/* ld: -Wl,--wrap=pread */
#include "../../support/test.h"
#include "../search_help.h"

#include "p2pdi/lookup/fulltext/fulltext.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define FOOD "\n\n   Give each bird millet, barley and clean water at dawn.\n\n"
#define OLD "1.  Feeding" FOOD

struct kept {
    bool is_whole;
    size_t count;
    struct rfc_finding successor; /* of RFC 1's only section; all zero: none */
};

/* Tells what a page gets, after the findings were brought up to date or not. */
static struct kept look(const struct shelf *shelf, bool updates)
{
    const struct search_context place = {.state_dir = shelf->state, .library_dir = shelf->library};
    struct cards *cards = NULL;
    struct fulltext *index = NULL;
    struct rfc_text *t = NULL;
    struct rfc_notes notes = {0};
    struct kept kept = {0};
    struct buf bytes;

    buf_init(&bytes, 4096);
    assert_int_equal(cards_open(&place, CARDS_ALL | CARDS_FORCE_LISTING, &cards), DI_OK);
    assert_int_equal(fulltext_open(cards, &index), DI_OK);
    if (updates)
        assert_int_equal(fulltext_store_findings(index, &(struct fulltext_callbacks){0}), DI_OK);
    assert_int_equal(cards_read_text(cards, 1, &bytes), DI_OK);
    assert_int_equal(rfc_text_new(1, (struct slice){buf_bytes(&bytes), bytes.len}, &t), DI_OK);
    kept.is_whole = fulltext_load_findings(index, t, &notes);
    kept.count = notes.finding_count;
    if (notes.finding_count > 0)
        kept.successor = notes.findings[0];
    rfc_notes_fini(&notes);
    rfc_text_free(t);
    buf_fini(&bytes);
    fulltext_close(index);
    cards_close(cards);
    return kept;
}

TEST_WITH(findings_are_kept_until_a_later_text_changes, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Pigeons", "", OLD);
    assert_false(look(*state, true).is_whole); /* another peer may know that it is obsolete */

    shelf_rfc(*state, 2, "Pigeons", "Obsoletes: 1", "1.  Diet" FOOD);
    assert_false(look(*state, false).is_whole);
    assert_true(look(*state, true).is_whole);
    assert_string_equal(look(*state, false).successor.title, "Diet");

    shelf_rfc(*state, 3, "Pigeons", "Obsoletes: 2", "1.  Lofts\n\n   Straw.\n\n2.  Meals" FOOD);
    assert_int_equal(look(*state, false).successor.rfc, 0);
    assert_int_equal(look(*state, true).successor.rfc, 3);
    assert_string_equal(look(*state, false).successor.section, "2");

    shelf_rfc(*state, 3, "Pigeons", "Obsoletes: 2", "1.  Lofts\n\n   Straw.\n");
    assert_false(look(*state, false).is_whole);
    assert_true(look(*state, true).is_whole);
    assert_int_equal(look(*state, false).successor.rfc, 0);
}

static size_t bad_size; /* a read of exactly so many bytes fails */

ssize_t __real_pread(int fd, void *p, size_t n, off_t at);
ssize_t __wrap_pread(int fd, void *p, size_t n, off_t at);
ssize_t __wrap_pread(int fd, void *p, size_t n, off_t at)
{
    if (n != bad_size)
        return __real_pread(fd, p, n, at);
    errno = EIO;
    return -1;
}

TEST_WITH(an_unreadable_later_text_costs_only_its_own_findings, shelf_setup, shelf_teardown)
{
    const struct shelf *shelf = *state;
    char path[PATH_MAX];
    struct stat st;

    shelf_rfc(*state, 1, "Pigeons", "", OLD);
    shelf_rfc(*state, 2, "Pigeons", "Obsoletes: 1", "1.  Diet" FOOD);
    shelf_rfc(*state, 4, "Pigeon Lofts", "Updates: 1", "1.  Lofts\n\n   Keep them dry.\n");
    assert_false(look(shelf, false).is_whole);
    (void)snprintf(path, sizeof path, "%s/rfc4.txt", shelf->library);
    assert_int_equal(stat(path, &st), 0);
    bad_size = (size_t)st.st_size;
    const struct kept partial = look(shelf, true);
    bad_size = 0;
    assert_false(partial.is_whole);
    assert_string_equal(partial.successor.title, "Diet");

    shelf_rfc(*state, 3, "Doves", "", OLD);
    assert_true(look(shelf, true).is_whole);
}

TEST_WITH(the_parts_of_a_split_section_are_kept_in_their_order, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Pigeons", "", OLD "   Perches need straw.\n");
    shelf_rfc(*state, 2, "Pigeons", "Obsoletes: 1",
              "1.  Lofts\n\n   Perches need straw.\n\n2.  Meals" FOOD);
    assert_int_equal(look(*state, true).count, 2);
    assert_string_equal(look(*state, false).successor.section, "2");
}
