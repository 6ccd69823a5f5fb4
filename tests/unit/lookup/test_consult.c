#include "../../support/test.h"
#include "../search_help.h"

#include "p2pdi/common/client/ask.h"
#include "p2pdi/common/client/lookup.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/consult/consult.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BODY(words) "1.  One\n\n   " words "\n"
#define ERRATA(id)                                                                                 \
    "[{\"errata_id\":" #id ",\"doc-id\":\"RFC1\",\"errata_status_code\":\"Verified\"}]"

static struct consult_gaps gaps; /* of the last question */

static struct consult *open_door(const struct shelf *shelf, struct consult_config cfg)
{
    struct consult *c = NULL;
    cfg.library = shelf->library;
    cfg.state = shelf->state;
    assert_int_equal(consult_new(&cfg, &c), DI_OK);
    return c;
}

static void close_door(struct consult *c)
{
    consult_gaps(c, &gaps);
    consult_free(c);
}

static void assert_one_gap(const char *words)
{
    assert_int_equal(gaps.count, 1);
    assert_non_null(strstr(gaps.sentences[0], words));
}

/* Takes the lock that a writer of that file holds, as one that gets no processor time would. */
static int begin_writing(const struct shelf *shelf, const char *name)
{
    char dir[STATE_PATH_SIZE], path[STATE_PATH_SIZE + 32];
    struct flock range = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = 1, .l_len = 1};
    assert_int_equal(state_library_directory(shelf->state, shelf->library, dir), DI_OK);
    (void)snprintf(path, sizeof path, "%s/%s.lock", dir, name);
    const int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(fcntl(fd, F_OFD_SETLK, &range), 0);
    return fd;
}

static uint32_t first_erratum(const struct shelf *shelf, bool takes_earlier)
{
    struct consult *c = open_door(shelf, (struct consult_config){.takes_earlier = takes_earlier});
    struct rfc_notes notes = {0};
    assert_int_equal(consult_notes(c, 1, &notes), DI_OK);
    const uint32_t id = notes.errata_count > 0 ? notes.errata[0].id : 0;
    rfc_notes_fini(&notes);
    close_door(c);
    return id;
}

TEST_WITH(a_reader_does_not_wait_while_another_reads_new_errata, shelf_setup, shelf_teardown)
{
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    shelf_write(*state, "errata.json", ERRATA(7));
    assert_int_equal(first_erratum(*state, true), 7);
    shelf_write(*state, "errata.json", ERRATA(88));
    const int writer = begin_writing(*state, "cards.db");
    assert_int_equal(first_erratum(*state, true), 7);
    assert_one_gap("still being read");
    assert_int_equal(first_erratum(*state, false), 88);
    assert_int_equal(gaps.count, 0);
    assert_int_equal(close(writer), 0);
}

static void note_wait(void *is_named, const char *sentence)
{
    *(bool *)is_named |= strstr(sentence, "another process") != NULL;
}

static bool once_named(void *is_named)
{
    return *(bool *)is_named;
}

/* Counts the hits. The user cancels as soon as a wait for the other writer is named. */
static enum di_err search_for(const struct shelf *shelf, const char *words, size_t *count)
{
    bool is_named = false;
    struct consult *c = open_door(shelf, (struct consult_config){.may_index = true,
                                                                 .arg = &is_named,
                                                                 .waiting = note_wait,
                                                                 .is_cancelled = once_named});
    struct search_request request = {.limit = SEARCH_LIMIT_DEFAULT};
    struct search_results results;
    assert_int_equal(query_parse(slice_of(words), &request.query), DI_OK);
    const enum di_err err = consult_search(c, &request, &results);
    *count = results.count;
    free(results.hits);
    close_door(c);
    return err;
}

TEST_WITH(a_search_answers_from_what_another_has_indexed_so_far, shelf_setup, shelf_teardown)
{
    size_t count = 0;
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    assert_int_equal(search_for(*state, "carp", &count), DI_OK);
    shelf_rfc(*state, 2, "More Fish", "", BODY("Carp."));
    const int writer = begin_writing(*state, "search.db");
    assert_int_equal(search_for(*state, "carp", &count), DI_OK);
    assert_int_equal(count, 1);
    assert_one_gap("still being indexed");
    assert_int_equal(close(writer), 0);
    assert_int_equal(search_for(*state, "carp", &count), DI_OK);
    assert_int_equal(count, 2);
    assert_int_equal(gaps.count, 0);
}

TEST_WITH(a_search_that_has_to_wait_says_so_and_can_be_cancelled, shelf_setup, shelf_teardown)
{
    size_t count = 0;
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    const int writer = begin_writing(*state, "search.db");
    assert_int_equal(search_for(*state, "carp", &count), DI_CANCELLED);
    assert_int_equal(close(writer), 0);
}

/* ---- a holder that says "not now" twice ------------------------------------------------------ */

/* ld: -Wl,--wrap=asker_look_up */
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
enum di_err __wrap_asker_look_up(struct asker *a, const struct addr *peer, const struct lookup *l,
                                 int64_t deadline_us);
enum di_err __wrap_asker_look_up(struct asker *a, const struct addr *peer, const struct lookup *l,
                                 int64_t deadline_us)
{
    static int calls;
    (void)a, (void)deadline_us;
    if (++calls <= 2)
        return DI_BUSY;
    l->found(l->arg, &(struct wire_index_row){.rfc = l->rfcs[0], .holder = *peer}, SLICE(""));
    return DI_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void one_peer(void *arg, enum consult_need need, consult_peer_fn *visit, void *visit_arg)
{
    (void)arg, (void)need;
    (void)visit(visit_arg, &(struct wire_peer_row){0});
}

static enum di_err send_text(void *calls, const struct consult_offers *offers, struct buf *out)
{
    if (++*(int *)calls <= 2)
        return DI_BUSY;
    buf_printf(out, "%u from %zu", offers->rfc, offers->count);
    return DI_OK;
}

TEST_WITH(a_holder_that_is_not_ready_is_asked_again, shelf_setup, shelf_teardown)
{
    int calls = 0;
    struct consult *c = open_door(
        *state,
        (struct consult_config){.arg = &calls, .walk_peers = one_peer, .borrow = send_text});
    struct buf text;
    buf_init(&text, 100);
    assert_int_equal(consult_text(c, 5, &text), DI_OK);
    assert_true(slice_equal((struct slice){buf_bytes(&text), text.len}, SLICE("5 from 1")));
    buf_fini(&text);
    close_door(c);
}
