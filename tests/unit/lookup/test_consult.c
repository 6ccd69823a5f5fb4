#include "../../support/test.h"
#include "../search_help.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/doc_probe.h"
#include "p2pdi/common/client/oneshot.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/fulltext/indexer.h"
#include "p2pdi/lookup/lookup.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BODY(words) "1.  One\n\n   " words "\n"
#define ERRATA(id)                                                                                 \
    "[{\"errata_id\":" #id ",\"doc-id\":\"RFC1\",\"errata_status_code\":\"Verified\"}]"

static struct lookup_gaps gaps; /* of the last question */

static struct lookup *open_door(const struct shelf *shelf, struct lookup_config cfg)
{
    struct lookup *c = NULL;
    cfg.library = shelf->library;
    cfg.state_dir = shelf->state;
    assert_int_equal(lookup_new(&cfg, &c), DI_OK);
    return c;
}

static void assert_one_gap(const char *words)
{
    assert_int_equal(gaps.warning_count, 1);
    assert_non_null(strstr(gaps.warnings[0], words));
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

static uint32_t first_erratum(const struct shelf *shelf, struct lookup_config cfg)
{
    struct lookup *c = open_door(shelf, cfg);
    struct lookup_rfc doc = {.rfc = 1};
    assert_int_equal(lookup_open(c, LOOKUP_NOTES, &doc), DI_OK);
    const uint32_t id = doc.notes.errata_count > 0 ? doc.notes.errata[0].id : 0;
    gaps = doc.gaps;
    lookup_close(&doc);
    lookup_free(c);
    return id;
}

TEST_WITH(a_reader_does_not_wait_while_another_reads_new_errata, shelf_setup, shelf_teardown)
{
    const struct lookup_config reader = {.accepts_stale_cards = true};
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    shelf_write(*state, "errata.json", ERRATA(7));
    assert_int_equal(first_erratum(*state, reader), 7);
    shelf_write(*state, "errata.json", ERRATA(88));
    const int writer = begin_writing(*state, "cards.db");
    assert_int_equal(first_erratum(*state, reader), 7);
    assert_one_gap("still being loaded");
    assert_int_equal(first_erratum(*state, (struct lookup_config){0}), 88);
    assert_int_equal(gaps.warning_count, 0);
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
    struct lookup *c = open_door(shelf, (struct lookup_config){.may_index = true,
                                                               .arg = &is_named,
                                                               .on_waiting = note_wait,
                                                               .is_cancelled = once_named});
    struct search_request request = {.limit = SEARCH_LIMIT_DEFAULT};
    struct search_results results;
    assert_int_equal(query_parse(slice_of(words), &request.query), DI_OK);
    const enum di_err err = lookup_search(c, &request, &results, &gaps);
    *count = results.count;
    free(results.hits);
    lookup_free(c);
    return err;
}

TEST_WITH(a_search_answers_from_what_another_has_indexed_so_far, shelf_setup, shelf_teardown)
{
    size_t count = 0;
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    assert_int_equal(search_for(*state, "carp", &count), DI_OK);
    shelf_rfc(*state, 2, "More Fish", "", BODY("Carp."));
    timeout_set_factor(1);
    const int writer = begin_writing(*state, "search.db");
    assert_int_equal(search_for(*state, "carp", &count), DI_OK);
    assert_int_equal(count, 1);
    assert_one_gap("still being indexed; try again");
    assert_int_equal(close(writer), 0);
    assert_int_equal(search_for(*state, "carp", &count), DI_OK);
    assert_int_equal(count, 2);
    assert_int_equal(gaps.warning_count, 0);
    assert_true(timeout_read_factor());
}

TEST_WITH(a_search_for_changes_works_while_the_indexer_is_behind, shelf_setup, shelf_teardown)
{
    const struct shelf *shelf = *state;
    struct indexer *idle = NULL;
    struct search_request request = {.limit = SEARCH_LIMIT_DEFAULT};
    struct search_results results;
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    assert_int_equal(indexer_new(shelf->state, shelf->library, &idle), DI_OK);
    struct lookup *c = open_door(shelf, (struct lookup_config){.indexer = idle});
    assert_int_equal(query_parse(SLICE("changes from RFC 8610"), &request.query), DI_OK);
    assert_int_equal(lookup_search(c, &request, &results, &gaps), DI_OK);
    assert_true(gaps.may_improve);
    free(results.hits);
    lookup_free(c);
    indexer_free(idle);
}

TEST_WITH(a_search_that_has_to_wait_says_so_and_can_be_cancelled, shelf_setup, shelf_teardown)
{
    size_t count = 0;
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    timeout_set_factor(1);
    const int writer = begin_writing(*state, "search.db");
    assert_int_equal(search_for(*state, "carp", &count), DI_CANCELLED);
    assert_int_equal(close(writer), 0);
    assert_true(timeout_read_factor());
}

/* ---- two libraries --------------------------------------------------------------------------- */

static bool add_number(void *rfcs, const struct card_brief *card)
{
    return number_set_add(rfcs, card->rfc);
}

static bool are_local(void *rfcs, const struct addr *holders, size_t count)
{
    (void)rfcs;
    (void)holders;
    return count == 0;
}

static bool add_entry(void *rfcs, const struct rfc_entry *e)
{
    return number_set_add(rfcs, e->rfc);
}

static struct search_results search_in(struct lookup *c, const char *words)
{
    struct search_request request = {.limit = SEARCH_LIMIT_DEFAULT};
    struct search_results results;
    assert_int_equal(query_parse(slice_of(words), &request.query), DI_OK);
    assert_int_equal(lookup_search(c, &request, &results, &gaps), DI_OK);
    return results;
}

TEST_WITH(the_user_finds_the_texts_of_both_libraries_and_peers_only_those_of_the_first, shelf_setup,
          shelf_teardown)
{
    void *other = NULL;
    struct number_set rfcs = {0};
    struct holdings held = {0};
    struct lookup_holders holders = {.begin = are_local, .visit = add_entry, .arg = &rfcs};
    assert_int_equal(shelf_setup(&other), 0);
    shelf_rfc(*state, 2, "Fish", "", BODY("Carp."));
    shelf_rfc(other, 1, "More Fish", "", BODY("Carp and pike."));
    shelf_rfc(other, 3, "New Fish", "Obsoletes: 2", BODY("Eel."));
    struct lookup *c =
        open_door(*state, (struct lookup_config){.second_library = ((struct shelf *)other)->library,
                                                 .may_index = true});
    const struct search_results found = search_in(c, "carp");
    assert_int_equal(found.count, 2);
    assert_non_null(strstr(found.hits[0].sections[0].snippet, "pike"));
    assert_true(found.hits[1].rfc == 2 && found.hits[1].is_obsolete);
    assert_non_null(strstr(found.hits[1].sections[0].snippet, "Carp"));
    free(found.hits);
    assert_int_equal(lookup_cards(c, NULL, add_number, &rfcs), DI_OK);
    assert_numbers(&rfcs, "1-3");
    assert_int_equal(lookup_holders(c, &holders), DI_OK);
    assert_numbers(&rfcs, "1-3");
    briefs_fini(&holders.briefs);
    assert_int_equal(lookup_holdings(c, &held), DI_OK);
    assert_numbers(&held.rfcs, "2");
    holdings_fini(&held);
    lookup_free(c);
    assert_int_equal(shelf_teardown(&other), 0);
}

TEST_WITH(the_index_of_the_second_library_tells_of_a_text_in_the_first, shelf_setup, shelf_teardown)
{
    void *other = NULL;
    struct lookup_rfc doc = {.rfc = 1};
    assert_int_equal(shelf_setup(&other), 0);
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    shelf_write(other, "errata.json", ERRATA(7));
    shelf_write(other, "rfc-index.txt",
                "(CREATED ON: 01/02/2020.)\n\n1 Fish. A. Pike. May 2019. (Format: TXT) (Obsoleted "
                "by\n     RFC2) (Status: UNKNOWN) (DOI: 10.17487/RFC1)\n\n");
    struct lookup *c = open_door(
        *state, (struct lookup_config){.second_library = ((struct shelf *)other)->library});
    assert_int_equal(lookup_open(c, LOOKUP_CONTENTS | LOOKUP_NOTES, &doc), DI_OK);
    assert_true(doc.info.has_text && doc.info.erratum_count == 1 && doc.notes.errata_count == 1);
    assert_true(doc.info.related_rfcs[INFO_CURRENT].count == 1 &&
                doc.notes.current_replacements.count == 1);
    lookup_close(&doc);
    lookup_free(c);
    assert_int_equal(shelf_teardown(&other), 0);
}

/* ---- other peers ----------------------------------------------------------------------------- */

#define TEXT_OF_PEER "Request for Comments: 5\n\n" BODY("A pike eats a carp.")

/* The one other peer. It says "not now" twice to each question about a text. */
static struct {
    int looks, downloads;
    bool has_heard_words;
} other_peer;
static bool are_errata_signed;

/* The peer also has the RFCs from FIRST_UPDATER on, which it sends at once. Each updates RFC 1. */
#define FIRST_UPDATER 100
#define UPDATERS 35 /* more than twice PARALLEL_TEXTS */
static _Atomic(int) updater_downloads[UPDATERS];

/* The caller frees the text. Its one section has the RFC's number in its title. */
static char *updater_text(uint32_t rfc)
{
    char *text = NULL;
    if (asprintf(&text,
                 "Request for Comments: %u\nUpdates: 1\n\n1.  Change %u\n\n"
                 "   This document updates Section 1 of RFC 1.\n",
                 rfc, rfc) < 0)
        abort();
    return text;
}

static void offer_updaters(const struct addr *peer, const struct doc_probe *l)
{
    for (size_t i = 0; i < l->count; i++) {
        char *text = updater_text(l->rfcs[i]);
        struct wire_index_row row = {
            .rfc = l->rfcs[i], .holder = *peer, .size_bytes = strlen(text)};
        sha256_of(text, strlen(text), &row.sha256);
        l->on_found(l->arg, &row, SLICE(""));
        free(text);
    }
}

/* ld: -Wl,--wrap=oneshot_probe,--wrap=oneshot_get_document,--wrap=oneshot_page,--wrap=cards_are_signed */
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
enum di_err __wrap_oneshot_probe(struct oneshot *a, const struct addr *peer,
                                 const struct doc_probe *l, int64_t deadline_us);
enum di_err __wrap_oneshot_probe(struct oneshot *a, const struct addr *peer,
                                 const struct doc_probe *l, int64_t deadline_us)
{
    struct wire_index_row row = {
        .rfc = l->rfcs[0], .holder = *peer, .size_bytes = strlen(TEXT_OF_PEER)};
    (void)a, (void)deadline_us;
    if (l->rfcs[0] >= FIRST_UPDATER) {
        offer_updaters(peer, l);
        return DI_OK;
    }
    if (++other_peer.looks <= 2)
        return DI_BUSY;
    sha256_of(TEXT_OF_PEER, strlen(TEXT_OF_PEER), &row.sha256);
    l->on_found(l->arg, &row, SLICE(""));
    return DI_OK;
}

enum di_err __wrap_oneshot_get_document(struct oneshot *a, const struct addr *peer, uint32_t rfc,
                                        int64_t deadline_us, struct buf *out);
enum di_err __wrap_oneshot_get_document(struct oneshot *a, const struct addr *peer, uint32_t rfc,
                                        int64_t deadline_us, struct buf *out)
{
    (void)a, (void)peer, (void)deadline_us;
    if (rfc >= FIRST_UPDATER) {
        updater_downloads[rfc - FIRST_UPDATER]++;
        char *text = updater_text(rfc);
        buf_append_str(out, text);
        free(text);
        return buf_status(out);
    }
    if (++other_peer.downloads <= 2)
        return DI_BUSY;
    buf_append_str(out, TEXT_OF_PEER);
    return buf_status(out);
}

enum di_err __wrap_oneshot_page(struct oneshot *a, const struct addr *peer, struct slice path,
                                int64_t deadline_us, struct buf *out);
enum di_err __wrap_oneshot_page(struct oneshot *a, const struct addr *peer, struct slice path,
                                int64_t deadline_us, struct buf *out)
{
    (void)a, (void)peer, (void)deadline_us;
    other_peer.has_heard_words |= memmem(path.p, path.n, "secret", 6) != NULL;
    if (slice_equal(path, SLICE("/holdings.json")))
        buf_append_str(out, "{\"rfcs\":\"5\",\"successors\":[],\"indexing\":false}");
    if (slice_equal(path, SLICE("/notes/1.json"))) {
        struct rfc_erratum e = {88, 1, RFC_ERRATUM_VERIFIED, true, "1", "Carp", "Pike", "", "", ""};
        json_write_object_begin(out, NULL);
        search_json_write_notes(
            out, &(struct rfc_notes){.has_errata = true, .errata = &e, .errata_count = 1});
        json_write_object_end(out);
    }
    return out->len > 0 ? DI_OK : DI_NOT_FOUND;
}

bool __wrap_cards_are_signed(struct cards *c, enum cards_part part);
bool __wrap_cards_are_signed(struct cards *c, enum cards_part part)
{
    (void)c;
    return part == CARDS_ERRATA && are_errata_signed;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static bool one_peer(void *arg, const struct lookup_peer_walk *walk)
{
    (void)arg;
    return walk->visit(walk->arg, &(struct wire_peer_row){0});
}

static bool silent_server(void *arg, const struct lookup_peer_walk *walk)
{
    (void)arg, (void)walk;
    return false;
}

TEST_WITH(a_holder_that_is_not_ready_is_asked_again, shelf_setup, shelf_teardown)
{
    struct lookup *c =
        open_door(*state, (struct lookup_config){.walk_peers = one_peer, .may_fetch_text = true});
    struct lookup_rfc doc = {.rfc = 5};
    assert_int_equal(lookup_open(c, LOOKUP_BYTES, &doc), DI_OK);
    assert_true(
        slice_equal((struct slice){buf_bytes(&doc.bytes), doc.bytes.len}, SLICE(TEXT_OF_PEER)));
    lookup_close(&doc);
    lookup_free(c);
}

static void write_index_with_updaters(const struct shelf *shelf)
{
    struct buf index;
    buf_init(&index, 10000);
    buf_append_str(&index, "(CREATED ON: 01/02/2020.)\n\n1 Fish. A. Pike. May 2019. (Format: TXT) "
                           "(Updated by");
    for (int i = 0; i < UPDATERS; i++)
        buf_printf(&index, "%s\n     RFC%d", i > 0 ? "," : "", FIRST_UPDATER + i);
    buf_append_str(&index, ") (Status: UNKNOWN) (DOI: 10.17487/RFC1)\n\n");
    buf_append(&index, "", 1);
    shelf_write(shelf, "rfc-index.txt", buf_bytes(&index));
    buf_fini(&index);
}

TEST_WITH(each_of_many_updaters_is_downloaded_once_and_compared, shelf_setup, shelf_teardown)
{
    struct lookup_rfc doc = {.rfc = 1};
    char title[32];
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    write_index_with_updaters(*state);
    struct lookup *c =
        open_door(*state, (struct lookup_config){.walk_peers = one_peer, .may_fetch_text = true});
    assert_int_equal(lookup_open(c, LOOKUP_BYTES | LOOKUP_TEXT | LOOKUP_UPDATES, &doc), DI_OK);
    assert_int_equal(doc.notes.updated_by.count, UPDATERS);
    for (int i = 0; i < UPDATERS; i++)
        if (updater_downloads[i] != 1)
            fail_msg("lookup_fetch_texts downloaded text %d of %d %d times (PARALLEL_TEXTS)", i + 1,
                     UPDATERS, updater_downloads[i]);
    assert_int_equal(doc.notes.finding_count, UPDATERS);
    for (int i = 0; i < UPDATERS; i++) {
        (void)snprintf(title, sizeof title, "Change %d", FIRST_UPDATER + i);
        assert_int_equal(doc.notes.findings[i].rfc, FIRST_UPDATER + i);
        assert_string_equal(doc.notes.findings[i].title, title);
    }
    lookup_close(&doc);
    lookup_free(c);
}

/* A series is asked for by its number first, so the peer is known before the words are due. */
TEST_WITH(words_go_only_to_the_peers_that_may_hear_them, shelf_setup, shelf_teardown)
{
    static lookup_walk_fn *const hearers[] = {NULL, silent_server, one_peer};
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    for (size_t i = 0; i < 6; i++) {
        struct lookup *c =
            open_door(*state, (struct lookup_config){.may_index = true,
                                                     .walk_peers = one_peer,
                                                     .walk_search_peers = hearers[i / 2]});
        other_peer.has_heard_words = false;
        free(search_in(c, i % 2 == 0 ? "secret" : "bcp14 secret").hits);
        assert_int_equal(other_peer.has_heard_words, hearers[i / 2] == one_peer);
        if (hearers[i / 2] == silent_server)
            assert_one_gap("server is not responding");
        lookup_free(c);
    }
}

TEST_WITH(no_peer_adds_to_signed_errata, shelf_setup, shelf_teardown)
{
    const struct lookup_config with_peer = {.walk_peers = one_peer};
    shelf_rfc(*state, 1, "Fish", "", BODY("Carp."));
    shelf_write(*state, "errata.json",
                "[{\"errata_id\":7,\"doc-id\":\"RFC2\",\"errata_status_code\":\"Verified\"}]");
    assert_int_equal(first_erratum(*state, with_peer), 88);
    are_errata_signed = true;
    assert_int_equal(first_erratum(*state, with_peer), 0);
    are_errata_signed = false;
}
