/*
 * Internals of struct lookup. lookup.c opens the sources, lookup_library.c chooses among the
 * libraries, and lookup_gaps.c reports what is missing from a result. The other lookup_*.c files
 * implement the queries.
 */
#ifndef P2PDI_LOOKUP_LOOKUP_IMPL_H
#define P2PDI_LOOKUP_LOOKUP_IMPL_H

#include "remote_peers_impl.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/lookup.h"
#include "p2pdi/lookup/lookup_cache.h"

#define INFO_TEXT_MAX ((size_t)16 << 20) /* maximum bytes parsed for sections and references */

/*
 * LOOKUP_SIGNED has no texts: it is the directory for the signed files that may_cache_signed_metadata
 * downloads.
 */
enum lookup_library_id { LOOKUP_FIRST, LOOKUP_SECOND, LOOKUP_SIGNED, LOOKUP_LIBRARIES };

struct lookup_library {
    /*
     * context.library_dir is NULL if there is no such library. context.is_cancelled also reports
     * long waits.
     */
    struct search_context context;
    struct indexer *indexer;
    struct search_sources sources;    /* the library's open cards and full-text index */
    unsigned open_parts;              /* enum cards_part bits of the cards that are up to date */
    enum di_err cards_err, index_err; /* why cards.db or search.db cannot be stored */
    bool has_tried_fulltext;
    struct number_set unindexed_rfcs; /* texts that are not indexed yet */
};

/* What the peers can be asked about several RFCs at once. */
enum lookup_expectation {
    LOOKUP_EXPECT_TEXT,
    LOOKUP_EXPECT_INFO,
    LOOKUP_EXPECT_NOTES,
    LOOKUP_EXPECT_STANDING,
    LOOKUP_EXPECTATIONS
};

/* RFCs that have not been requested from the peers yet. */
struct expected_rfcs {
    uint32_t *rfcs; /* in the order in which they will probably be needed */
    size_t count, cap;
    struct number_set members;
    bool has_successors; /* lookup_expect_successors has run */
};

struct stored_text {
    uint32_t rfc;
    struct buf bytes;
};

struct lookup {
    struct lookup_config cfg;
    struct lookup_library libraries[LOOKUP_LIBRARIES];
    struct lookup_library *current_library; /* the library that lookup_run_query opens */
    bool has_texts;                         /* one of the opened libraries has texts */
    bool is_trusting;
    char signed_dir[STATE_PATH_SIZE];
    unsigned requested_signed_parts; /* enum cards_part bits already requested from peers */

    bool is_cancelled;
    /* The message to show if the current step is slow; NULL once it has been shown. */
    const char *step_message;
    int64_t step_start_us; /* when the current step began */

    lookup_walk_fn *used_walk_fn; /* the callback that listed the peers, or NULL */
    bool has_all_peers;           /* result of that callback: false if it omitted peers */
    struct wire_peer_row *peers;  /* all listed peers; `remote` has the first PEER_SAMPLE_MAX */
    size_t peer_count, peer_cap;
    struct remote_peers *remote;

    struct expected_rfcs expected[LOOKUP_EXPECTATIONS];
    struct briefs peer_briefs; /* received for expected standings */
    struct stored_text *texts; /* downloaded ahead of their use */
    size_t text_count, text_cap;
    struct lookup_cache *cache; /* may be NULL */

    struct lookup_gap_flags *gap_flags;        /* collects the gaps of the current result */
    struct lookup_gap_flags ignored_gap_flags; /* used when the caller does not collect gaps */
};

/* ---- lookup.c ------------------------------------------------------------------------------- */

typedef enum di_err lookup_query_fn(struct lookup *c, void *arg);

/*
 * Begins a step. `sentence` is shown to the user if the step is slow; it must be a string constant,
 * or NULL for no message.
 */
void lookup_begin_step(struct lookup *c, const char *sentence);
/*
 * Opens these parts of a library's cards, if the library exists. For queries that use a library
 * other than c->current_library.
 */
enum di_err lookup_open_cards(struct lookup *c, struct lookup_library *l, unsigned parts);
void lookup_close_files(struct lookup_library *l);
/* Frees the texts that were downloaded ahead. */
void lookup_drop_texts(struct lookup *c);
/* Closes the connections to the peers, and forgets what was expected or requested ahead. */
void lookup_release_peers(struct lookup *c);
/*
 * Opens these parts of the current library's cards, and calls `query` unless it is NULL. If a file
 * turns out to be damaged, both steps are repeated, so `query` must discard its earlier results.
 */
enum di_err lookup_run_query(struct lookup *c, unsigned parts, lookup_query_fn *query, void *arg);
/* Returns the peers, or NULL if there are none. Begins the step "waiting for other peers". */
struct remote_peers *lookup_get_peers(struct lookup *c, enum lookup_need need);
/* Like lookup_get_peers, but returns only the peers that may receive the user's query. */
struct remote_peers *lookup_get_search_peers(struct lookup *c, enum lookup_need need);

/* Loads a library's saved index, so that a peer need only send what differs. Any thread. */
void lookup_load_base_index(const struct lookup *c, struct buf *table);
/* Runs a round with all peers, like remote_peers_run_round. DI_CANCELLED: the caller cancelled. */
enum di_err lookup_run_round(struct lookup *c, struct lookup_round *r);

/* ---- lookup_gaps.c --------------------------------------------------------------------------- */

/*
 * Starts collecting the gaps of a result. `gaps` must be zeroed, or hold the gaps from earlier
 * parts of the same result.
 */
void lookup_begin_gaps(struct lookup *c, struct lookup_gaps *gaps);
/*
 * Finishes a result, and regenerates the warnings for its gaps. Returns err, or DI_CANCELLED if the
 * lookup was cancelled.
 */
enum di_err lookup_end_gaps(struct lookup *c, struct lookup_gaps *gaps, enum di_err err);
/*
 * Records that the result shows whether an RFC is current, so that the user is warned if
 * rfc-index.txt is missing or old.
 */
void lookup_record_standing(struct lookup *c, enum rfc_standing standing, bool has_index);
void lookup_sample_add(struct lookup_rfc_sample *to, uint32_t rfc);
/* Adds a warning. Call it only in or after lookup_end_gaps, which drops all earlier warnings. */
void lookup_warn(struct lookup_gaps *g, const char *fmt, ...) DI_PRINTF(2, 3);

/* ---- lookup_expect.c ------------------------------------------------------------------------- */

/* Records that these RFCs will be looked up, in this order. Sends nothing. */
void lookup_expect(struct lookup *c, enum lookup_expectation what, const uint32_t *rfcs,
                   size_t count);
/*
 * If `rfc` is expected, moves it and the next expected RFCs to `out`, at most max in all. Returns
 * their number.
 */
size_t lookup_take_expected(struct lookup *c, enum lookup_expectation what, uint32_t rfc,
                            uint32_t *out, size_t max);
/* Makes the next request for this RFC's page include the expected ones. There must be peers. */
void lookup_plan_pages(struct lookup *c, enum page_kind kind, uint32_t rfc);
/*
 * Expects the info of the successors of each RFC whose info is expected, as far as the peers have
 * named them in their holdings. Only the first call has an effect.
 */
void lookup_expect_successors(struct lookup *c);
void lookup_forget_expected(struct lookup *c);

/* ---- lookup_library.c ----------------------------------------------------------------------- */

bool lookup_has_rfc_index(const struct lookup_library *l);
/*
 * Sets c->current_library to the first library that has an rfc-index.txt, or else to LOOKUP_FIRST.
 * `parts` selects the parts of the cards that are needed.
 */
void lookup_select_for_rfc_index(struct lookup *c, unsigned parts);
/*
 * Sets c->current_library to the library with the best metadata for an RFC. Returns the library
 * that has the RFC's text, or else the current one.
 */
struct lookup_library *lookup_select_for_rfc(struct lookup *c, uint32_t rfc);

/* ---- lookup_signed.c ------------------------------------------------------------------------ */

enum lookup_list_status lookup_signed_status(uint32_t rfc);
bool lookup_allows_offer(const struct wire_index_row *offer);
/*
 * Does the signed list allow the offer? If not, fetches the holder's signed list and checks again.
 * Any thread.
 */
bool lookup_allows_after_refresh(struct oneshot *client, const struct wire_index_row *offer);
/* Fetches a signed list from the peers, if this machine has none or an older one. */
void lookup_fetch_signed_list(struct lookup *c, enum lookup_need need);
/* Updates these parts of the library LOOKUP_SIGNED. Returns whether it has an rfc-index.txt. */
bool lookup_fetch_signed_metadata(struct lookup *c, unsigned parts);

/* ---- lookup_text.c, remote_text.c ---------------------------------------------------------------- */

/*
 * Reads a text from the current library, whose cards must be open. Records a gap if the text is
 * unreadable or does not match the signed list.
 */
enum di_err lookup_read_current_text(struct lookup *c, uint32_t rfc, struct buf *out);
/*
 * Reads a text from the local libraries, starting with `first`. `parts` selects the parts of the
 * cards to open.
 */
enum di_err lookup_read_local_text(struct lookup *c, enum lookup_library_id first, unsigned parts,
                                   uint32_t rfc, struct buf *out);
/* Downloads a text into memory. Errors as for text_err in struct lookup_rfc. */
enum di_err lookup_fetch_text(struct lookup *c, uint32_t rfc, struct buf *out);
/*
 * Downloads optional texts in parallel for lookup_fetch_text, and does not wait for busy peers.
 * Adds those that are unavailable to `missing`.
 */
enum di_err lookup_prefetch_texts(struct lookup *c, const struct rfc_relatives *rfcs,
                                  struct rfc_relatives *missing);
/* Would the text have to be downloaded, and could it share a batch with others? */
bool lookup_can_prefetch_text(struct lookup *c, uint32_t rfc);
/*
 * Downloads a text, trying one holder after another until the deadline. All offers must be for the
 * same RFC. If they differ, the edition is chosen as for a download (rfc/metadata/verdict.h). The
 * appended bytes match the SHA-256 of their offer. DI_NOT_FOUND: no peer offers a valid text that
 * the signed list allows. Other errors come from the last holder tried. An edition that is in
 * `cache`, which may be NULL, is not downloaded again. Any thread.
 */
enum di_err remote_text_fetch(struct oneshot *client, struct lookup_cache *cache,
                              const struct wire_index_row *offers, size_t count,
                              int64_t deadline_us, struct buf *out);

/* ---- lookup_cache.c -------------------------------------------------------------------------- */

/* Copies an entry into the empty `out`. Returns false if there is none, or if `cache` is NULL. */
bool lookup_cache_get(struct lookup_cache *cache, const struct sha256 *key, struct buf *out);
/* Stores a copy of `value`, unless `cache` is NULL or has no room, or `value` has an error. */
void lookup_cache_put(struct lookup_cache *cache, const struct sha256 *key,
                      const struct buf *value);

/* ---- lookup_metadata.c, lookup_authors.c ------------------------------------------------------ */

/* Frees *out and refills it. DI_NOT_FOUND: nothing is known. DI_BUSY: nothing is known yet. */
enum di_err lookup_find_info(struct lookup *c, uint32_t rfc, bool reads_text, struct rfc_info *out);
/* Returns the reason why an RFC number has no text, if the libraries or the peers know one. */
enum rfc_absence lookup_find_absence(struct lookup *c, uint32_t rfc);
/*
 * Fetches an RFC's status, successors and errata. should_wait_longer allows for peers that are
 * starting; set it if an earlier round has ruled out the silent peers.
 */
enum di_err lookup_find_notes(struct lookup *c, uint32_t rfc, bool should_wait_longer,
                              struct rfc_notes *out);
/* Like lookup_find_notes, but may leave out everything except the year and the replacements. */
enum di_err lookup_find_standing(struct lookup *c, uint32_t rfc, struct rfc_notes *out);
enum di_err lookup_find_briefs(struct lookup *c, const struct briefs_query *q, struct briefs *to);
/*
 * Determines which of the RFCs are obsolete or updated. Without an rfc-index.txt it reads their
 * first pages, even if skips_library_scan is set.
 */
void lookup_find_standings(struct lookup *c, const struct number_set *rfcs, struct briefs *to);
/* Asks the peers for briefs, and adds them to `to`. o may be NULL. */
void lookup_request_briefs(struct lookup *c, struct remote_peers *o, const struct briefs_query *q,
                           struct briefs *to);
/*
 * Writes an RFC's title, as part of a lookup in progress. Queries no peers. Returns false if
 * unknown.
 */
bool lookup_find_title(struct lookup *c, uint32_t rfc, char out[RFC_TITLE_SIZE]);
/* Like lookup_by_author, but as part of a lookup in progress. */
enum di_err lookup_find_author(struct lookup *c, const char *name, struct number_set *out);

/* ---- change_sections.c ----------------------------------------------------------------------- */

/*
 * Adds to `to` (the info of RFC `old`) the section of RFC `later` that lists its changes, if any.
 */
enum di_err lookup_find_changes(struct lookup *c, uint32_t old, uint32_t later,
                                struct rfc_info *to);
/* Fills info->changes. info->sections must be filled already. */
enum di_err lookup_add_changes(struct lookup *c, struct rfc_info *info);

/* ---- lookup_fulltext.c ----------------------------------------------------------------------- */

/* Opens the full-text index if the configuration allows one. Indexes new texts if they are few. */
enum di_err lookup_open_index(struct lookup *c, struct lookup_library *l);
/* Returns how much a query of the index depends on other peers. */
enum lookup_need lookup_need_for_peers(const struct lookup_library *l);
/* Are any of the library's texts covered neither by its index nor by the peers just queried? */
bool lookup_has_unsearched_texts(struct lookup_library *l, const struct remote_peers *asked);
/*
 * May the caller's thread build the library's index? If has_result is set, returns false rather
 * than wait for another writer.
 */
bool lookup_may_build_index(const struct lookup *c, const struct lookup_library *l,
                            bool has_result);
enum di_err lookup_build_index(struct lookup *c, struct lookup_library *l);

/* ---- local_documents.c ----------------------------------------------------------------------- */

/*
 * Visits the documents of a library as its peer would list them. A library that does not exist has
 * none. The first call reads all files; later ones use a cache in the state directory.
 */
enum di_err lookup_list_local(struct lookup *c, const struct lookup_library *l,
                              bool (*visit)(void *arg, const struct rfc_entry *e), void *arg);

#endif
