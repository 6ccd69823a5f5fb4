/*
 * The inside of struct lookup. lookup.c opens the sources, lookup_library.c chooses among the
 * libraries, and answer_gaps.c says what an answer lacks. The other files consult_*.c have the questions.
 */
#ifndef P2PDI_LOOKUP_LOOKUP_IMPL_H
#define P2PDI_LOOKUP_LOOKUP_IMPL_H

#include "remote_peers_impl.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/lookup.h"

#define INFO_TEXT_MAX ((size_t)16 << 20) /* sections and references are read from so many bytes */

/*
 * LOOKUP_SIGNED has no texts: it is the directory for the signed files that may_keep_signed
 * downloads.
 */
enum lookup_which { LOOKUP_FIRST, LOOKUP_SECOND, LOOKUP_SIGNED, LOOKUP_LIBRARIES };

struct lookup_library {
    /* place.library is NULL if there is no such library. place.is_cancelled also reports long waits. */
    struct search_place place;
    struct indexer *indexer;
    struct search from; /* the library's open cards and full-text index */
    unsigned parts;     /* the parts of the cards that are up to date: a sum of enum cards_part */
    enum di_err cards_err, index_err; /* why cards.db and search.db cannot be stored */
    bool has_tried_index;
    struct number_set pending; /* texts that the index lacks */
};

struct lookup {
    struct lookup_config cfg;
    struct lookup_library libraries[LOOKUP_LIBRARIES];
    struct lookup_library *at; /* the current library, which lookup_ask opens */
    bool has_texts;            /* one of the opened libraries has texts */
    bool is_trusting;
    char signed_dir[STATE_PATH_SIZE];
    unsigned asked_signed; /* the parts of the cards whose signed files were requested from peers */

    bool is_cancelled;
    /* The message to show if the current step takes long; NULL once it is shown. */
    const char *step;
    int64_t step_us; /* when the current step began */

    lookup_walk_fn *walked;      /* the callback that has listed the peers; NULL: none has yet */
    bool is_vouched;             /* the result of `walked`: false if it has left out peers */
    struct wire_peer_row *peers; /* all listed peers; `others` has the first PEER_SAMPLE_MAX */
    size_t peer_count, peer_cap;
    struct remote_peers *others;

    struct lookup_gap_flags *lacks; /* collects the gaps of the current answer */
    struct lookup_gap_flags unsaid; /* a dummy for `lacks` while the caller wants no gaps */
};

/* ---- lookup.c ------------------------------------------------------------------------------- */

typedef enum di_err lookup_ask_fn(struct lookup *c, void *arg);

/*
 * Begins a step. The user sees the sentence if the step takes long. It is a string constant, or
 * NULL for none.
 */
void lookup_step(struct lookup *c, const char *sentence);
/*
 * Opens these parts of a library's cards, if the library exists. A question that uses a library
 * besides c->at calls this.
 */
enum di_err lookup_open_cards(struct lookup *c, struct lookup_library *l, unsigned parts)
    DI_MUST_CHECK;
void lookup_close_files(struct lookup_library *l);
/*
 * Opens these parts of the cards of c->at, and calls ask, if that is not NULL. If a file turns out to
 * be damaged, it does both again. So ask has to forget what it has found before.
 */
enum di_err lookup_ask(struct lookup *c, unsigned parts, lookup_ask_fn *ask, void *arg)
    DI_MUST_CHECK;
/* Returns the peers, or NULL if there are none. Begins the step "waiting for other peers". */
struct remote_peers *lookup_others(struct lookup *c, enum lookup_need need);
/* Like lookup_others, but returns only peers that may get the user's query. */
struct remote_peers *lookup_search_peers(struct lookup *c, enum lookup_need need);

/* Runs a round with all peers, as remote_peers_run_round does. DI_CANCELLED: the caller has given up. */
enum di_err lookup_run_round(struct lookup *c, struct lookup_round *r) DI_MUST_CHECK;

/* ---- answer_gaps.c --------------------------------------------------------------------------- */

/*
 * Begins to collect an answer's gaps. `gaps` is all zero, or comes from earlier parts of the same
 * answer.
 */
void lookup_begin(struct lookup *c, struct lookup_gaps *gaps);
/*
 * Ends an answer, and writes the sentences of its gaps anew. Returns err, or DI_CANCELLED after a
 * cancel.
 */
enum di_err lookup_end(struct lookup *c, struct lookup_gaps *gaps, enum di_err err) DI_MUST_CHECK;
/*
 * Notes that the answer states an RFC's standing, so that the gaps warn of a missing or old
 * rfc-index.txt.
 */
void lookup_note_standing(struct lookup *c, enum rfc_standing standing, bool has_index);
void lookup_name(struct lookup_named *to, uint32_t rfc);
/* Adds a sentence. Call it only in or after lookup_end, which drops all earlier sentences. */
void lookup_say(struct lookup_gaps *g, const char *fmt, ...) DI_PRINTF(2, 3);

/* ---- lookup_library.c ----------------------------------------------------------------------- */

bool lookup_has_index(const struct lookup_library *l);
/*
 * Sets c->at to the first library with an rfc-index.txt, else to the first library. parts: the
 * needed parts of the cards.
 */
void lookup_turn_to_index(struct lookup *c, unsigned parts);
/*
 * Sets c->at to the library that knows most about an RFC. Returns the library with its text, or
 * else c->at.
 */
struct lookup_library *lookup_turn_to_facts(struct lookup *c, uint32_t rfc);

/* ---- lookup_signed.c ------------------------------------------------------------------------ */

enum lookup_listing lookup_listing_of(uint32_t rfc);
bool lookup_allows(const struct wire_index_row *offer);
/*
 * Does the signed list allow the offer? If not, gets the holder's signed list and checks again. Any
 * thread.
 */
bool lookup_allows_after_asking(struct oneshot *asker, const struct wire_index_row *offer);
/* Gets a signed list from the peers, if this machine has none or an older one. */
void lookup_fetch_list(struct lookup *c, enum lookup_need need);
/* Brings these parts of the library LOOKUP_SIGNED up to date. Returns whether it has an index. */
bool lookup_fetch_signed(struct lookup *c, unsigned parts);

/* ---- lookup_text.c, remote_text.c ---------------------------------------------------------------- */

/*
 * Reads a text from the library c->at, whose cards are open. Notes in the gaps if it is unreadable
 * or differs from the signed list.
 */
enum di_err lookup_read_own(struct lookup *c, uint32_t rfc, struct buf *out);
/*
 * Reads a text from the libraries, trying them from `first` on. parts: the parts of the cards to
 * open.
 */
enum di_err lookup_own_text(struct lookup *c, enum lookup_which first, unsigned parts, uint32_t rfc,
                            struct buf *out) DI_MUST_CHECK;
/* Downloads a text into memory. Errors as for text_err in struct lookup_rfc. */
enum di_err lookup_fetch(struct lookup *c, uint32_t rfc, struct buf *out) DI_MUST_CHECK;
/*
 * Downloads the texts in parallel, and does not wait for busy peers. out[i] is empty if text i did
 * not arrive.
 */
enum di_err lookup_fetch_many(struct lookup *c, const struct rfc_relatives *rfcs, struct buf *out)
    DI_MUST_CHECK;
/*
 * Downloads a text, asking one holder after another until the deadline. All offers are of one RFC.
 * If they differ, the edition is chosen as for a download (rfc/metadata/verdict.h). The bytes that
 * it appends have the SHA-256 of their offer. DI_NOT_FOUND: nobody offers a sound text that the
 * signed list allows. Otherwise the error of the last holder that was asked. Any thread.
 */
enum di_err remote_text_fetch(struct oneshot *asker, const struct wire_index_row *offers,
                              size_t count, int64_t deadline_us, struct buf *out) DI_MUST_CHECK;

/* ---- lookup_facts.c, lookup_authors.c ------------------------------------------------------ */

/* Frees *out, and fills it anew. DI_NOT_FOUND: nothing is known. DI_BUSY: nothing is known yet. */
enum di_err lookup_find_info(struct lookup *c, uint32_t rfc, bool reads_text, struct rfc_info *out)
    DI_MUST_CHECK;
/* Returns why an RFC has no text, as far as the libraries or the peers know. */
enum rfc_absence lookup_find_absence(struct lookup *c, uint32_t rfc);
/*
 * is_patient: wait longer, for peers that are starting. Set it if an earlier round has ruled out
 * the silent peers.
 */
enum di_err lookup_find_notes(struct lookup *c, uint32_t rfc, bool is_patient,
                              struct rfc_notes *out) DI_MUST_CHECK;
enum di_err lookup_find_briefs(struct lookup *c, const struct briefs_question *q, struct briefs *to)
    DI_MUST_CHECK;
/*
 * Finds out which RFCs of a list are obsolete or updated. Without an rfc-index.txt it reads first
 * pages, despite skips_listing.
 */
void lookup_judge_list(struct lookup *c, const struct number_set *rfcs, struct briefs *to);
/* Asks the peers for briefs, and adds them to `to`. o may be NULL. */
void lookup_ask_briefs(struct lookup *c, struct remote_peers *o, const struct briefs_question *q,
                       struct briefs *to);
/* Writes an RFC's title as one step of a look-up that has begun. Asks no peers. False: none is known. */
bool lookup_find_title(struct lookup *c, uint32_t rfc, char out[RFC_TITLE_SIZE]);
/* Finds an author's RFCs, like lookup_author, as one step of a look-up that has begun. */
enum di_err lookup_find_author(struct lookup *c, const char *name, struct number_set *out)
    DI_MUST_CHECK;

/* ---- change_sections.c ----------------------------------------------------------------------- */

/*
 * Adds to `to`, the info of RFC `old`, the section in which RFC `later` lists its changes from
 * `old`, if any.
 */
enum di_err lookup_find_changes(struct lookup *c, uint32_t old, uint32_t later, struct rfc_info *to)
    DI_MUST_CHECK;
/* Fills info->changes. info->sections must be filled already. */
enum di_err lookup_add_changes(struct lookup *c, struct rfc_info *info) DI_MUST_CHECK;

/* ---- lookup_index.c ------------------------------------------------------------------------- */

/* Opens the full-text index if the configuration allows one. Indexes new texts if they are few. */
enum di_err lookup_open_index(struct lookup *c, struct lookup_library *l) DI_MUST_CHECK;
/* Returns how much a question to the index depends on other peers. */
enum lookup_need lookup_index_need(const struct lookup_library *l);
/* Does the library have texts that neither its index nor the peers just asked have searched? */
bool lookup_lacks_index(struct lookup_library *l, const struct remote_peers *asked);
/*
 * May the caller's thread build the library's index? With has_answer it does not if that means
 * waiting for another writer.
 */
bool lookup_may_build(const struct lookup *c, const struct lookup_library *l, bool has_answer);
enum di_err lookup_build_index(struct lookup *c, struct lookup_library *l) DI_MUST_CHECK;

/* ---- own_index.c ----------------------------------------------------------------------------- */

/*
 * Visits the documents of a library as its peer would list them. A library that does not exist has
 * none. The first call reads all files; later ones use a cache in the state directory.
 */
enum di_err lookup_list_own(struct lookup *c, const struct lookup_library *l,
                            bool (*visit)(void *arg, const struct rfc_entry *e), void *arg)
    DI_MUST_CHECK;

#endif
