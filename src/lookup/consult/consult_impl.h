/*
 * The inside of struct consult. consult.c opens the sources, consult_library.c chooses among the
 * libraries, and answer_gaps.c says what an answer lacks. The other files consult_*.c have the questions.
 */
#ifndef P2PDI_CONSULT_CONSULT_IMPL_H
#define P2PDI_CONSULT_CONSULT_IMPL_H

#include "others_impl.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/lookup/consult/consult.h"

#define INFO_TEXT_MAX ((size_t)16 << 20) /* sections and references are read from so many bytes */

/* The last one has no texts: it is the directory of may_keep_signed. */
enum consult_which { CONSULT_FIRST, CONSULT_SECOND, CONSULT_SIGNED, CONSULT_LIBRARIES };

struct consult_library {
    struct search_place
        place; /* library NULL: there is none. Its callback also names long waits. */
    struct indexer *indexer;
    struct search from;               /* its files that are open */
    unsigned parts;                   /* of the cards, which are up to date */
    enum di_err cards_err, index_err; /* why these files cannot be kept */
    bool has_tried_index;
    struct number_set pending; /* texts that the index lacks */
};

struct consult {
    struct consult_config cfg;
    struct consult_library libraries[CONSULT_LIBRARIES];
    struct consult_library *at; /* the one that consult_ask opens */
    bool has_texts;             /* one of those that were opened has */
    bool is_trusting;
    char signed_dir[STATE_PATH_SIZE];
    unsigned asked_signed; /* the parts of the cards for which the peers were asked */

    bool is_cancelled;
    const char *step; /* what is under way, until it has been named; or NULL */
    int64_t step_us;  /* when that began */

    consult_walk_fn *walked;     /* has named the peers; NULL: nobody has yet */
    bool is_vouched;             /* what that has returned */
    struct wire_peer_row *peers; /* all of them; others has the first OTHERS_MAX */
    size_t peer_count, peer_cap;
    struct others *others;

    struct consult_lacks *lacks; /* of the answer that is being made */
    struct consult_lacks unsaid; /* that of an answer without gaps */
};

/* ---- consult.c ------------------------------------------------------------------------------- */

typedef enum di_err consult_ask_fn(struct consult *c, void *arg);

/* Names the step that begins. The sentence is a constant, or NULL if nothing is to be said. */
void consult_step(struct consult *c, const char *sentence);
/* Opens these parts of a library's cards, if it is there. A question that uses two calls it. */
enum di_err consult_open_cards(struct consult *c, struct consult_library *l, unsigned parts)
    DI_MUST_CHECK;
void consult_close_files(struct consult_library *l);
/*
 * Opens these parts of the cards of c->at, and calls ask, if that is not NULL. If a file turns out to
 * be damaged, it does both again. So ask has to forget what it has found before.
 */
enum di_err consult_ask(struct consult *c, unsigned parts, consult_ask_fn *ask, void *arg)
    DI_MUST_CHECK;
/* Returns the peers, or NULL if there are none. The next step is to wait for them. */
struct others *consult_others(struct consult *c, enum consult_need need);
/* The same for a question with the user's words. */
struct others *consult_search_peers(struct consult *c, enum consult_need need);

/* Runs a round with all peers, as others_run_round does. DI_CANCELLED: the caller has given up. */
enum di_err consult_run_round(struct consult *c, struct consult_round *r) DI_MUST_CHECK;

/* ---- answer_gaps.c --------------------------------------------------------------------------- */

/* Begins an answer. gaps: zeros, or what its earlier parts lack. */
void consult_begin(struct consult *c, struct consult_gaps *gaps);
/* Writes the sentences of that answer. Returns err. */
enum di_err consult_end(struct consult *c, struct consult_gaps *gaps, enum di_err err)
    DI_MUST_CHECK;
/* Notes that the answer gives this verdict, so that the gaps say how far it can be relied on. */
void consult_note_standing(struct consult *c, enum rfc_standing standing, bool has_index);
void consult_name(struct consult_named *to, uint32_t rfc);
void consult_say(struct consult_gaps *g, const char *fmt, ...) DI_PRINTF(2, 3);

/* ---- consult_library.c ----------------------------------------------------------------------- */

bool consult_has_index(const struct consult_library *l);
/* Turns to the first library with an rfc-index.txt, else to the first. parts: what is needed. */
void consult_turn_to_index(struct consult *c, unsigned parts);
/* Turns to the library that knows most of an RFC. Returns the one that has its text, if any has. */
struct consult_library *consult_turn_to_facts(struct consult *c, uint32_t rfc);

/* ---- consult_signed.c ------------------------------------------------------------------------ */

enum consult_listing consult_listing_of(uint32_t rfc);
bool consult_allows(const struct wire_index_row *offer);
/* The same, but it first asks the holder for a list if the one here does not allow it. Any thread. */
bool consult_allows_after_asking(struct asker *asker, const struct wire_index_row *offer);
/* Asks the peers for a first or a newer list. */
void consult_fetch_list(struct consult *c, enum consult_need need);
/* Brings these parts of the library CONSULT_SIGNED up to date. Returns whether it has an index. */
bool consult_fetch_signed(struct consult *c, unsigned parts);

/* ---- consult_text.c, borrow.c ---------------------------------------------------------------- */

/* Reads a text from the open cards of c->at, and notes for the gaps why it cannot. */
enum di_err consult_read_own(struct consult *c, uint32_t rfc, struct buf *out);
/* Reads a text from the first library from that one on that has it. parts: of the cards to open. */
enum di_err consult_own_text(struct consult *c, enum consult_which first, unsigned parts,
                             uint32_t rfc, struct buf *out) DI_MUST_CHECK;
/* Downloads a text. Errors as text_err. */
enum di_err consult_fetch(struct consult *c, uint32_t rfc, struct buf *out) DI_MUST_CHECK;
/* Downloads them all at once, and waits for no starting peer. What does not come is empty in out. */
enum di_err consult_fetch_many(struct consult *c, const struct rfc_relatives *rfcs, struct buf *out)
    DI_MUST_CHECK;
/*
 * Asks one holder after another until the deadline. All offers are of one RFC. If they differ, the
 * edition is chosen as for a download (rfc/metadata/verdict.h). The bytes that it appends have the SHA-256 of
 * their offer. DI_NOT_FOUND: nobody offers a sound text that the signed list allows. Otherwise the
 * error of the last holder that was asked. Any thread.
 */
enum di_err borrow_text(struct asker *asker, const struct wire_index_row *offers, size_t count,
                        int64_t deadline_us, struct buf *out) DI_MUST_CHECK;

/* ---- consult_facts.c, consult_authors.c ------------------------------------------------------ */

/* DI_NOT_FOUND and DI_BUSY as for info_err. Frees what out has. */
enum di_err consult_find_info(struct consult *c, uint32_t rfc, bool reads_text,
                              struct rfc_info *out) DI_MUST_CHECK;
/* Returns why an RFC has no text, as far as the libraries or the peers know. */
enum rfc_absence consult_find_absence(struct consult *c, uint32_t rfc);
/* is_patient: the silent peers are known, so those that are starting get more time. */
enum di_err consult_find_notes(struct consult *c, uint32_t rfc, bool is_patient,
                               struct rfc_notes *out) DI_MUST_CHECK;
enum di_err consult_find_briefs(struct consult *c, const struct briefs_question *q,
                                struct briefs *to) DI_MUST_CHECK;
/* Completes the standings of a list. Without an index it reads first pages, despite skips_listing. */
void consult_judge_list(struct consult *c, const struct number_set *rfcs, struct briefs *to);
/* Adds what these peers tell; o may be NULL. */
void consult_ask_briefs(struct consult *c, struct others *o, const struct briefs_question *q,
                        struct briefs *to);
/* Does what consult_title does without peers, within another answer. */
bool consult_find_title(struct consult *c, uint32_t rfc, char out[RFC_TITLE_SIZE]);
/* Does what consult_author does, within an answer that has begun. */
enum di_err consult_find_author(struct consult *c, const char *name, struct number_set *out,
                                struct consult_gaps *gaps) DI_MUST_CHECK;

/* ---- change_sections.c ----------------------------------------------------------------------- */

/* Adds to the info of `old` the section in which `later` lists its changes from that, if any. */
enum di_err consult_find_changes(struct consult *c, uint32_t old, uint32_t later,
                                 struct rfc_info *to) DI_MUST_CHECK;
/* Fills info->changes. The info has its sections. */
enum di_err consult_add_changes(struct consult *c, struct rfc_info *info) DI_MUST_CHECK;

/* ---- consult_index.c ------------------------------------------------------------------------- */

/* Opens the index if there may be one, and adds a few new texts to it. */
enum di_err consult_open_index(struct consult *c, struct consult_library *l) DI_MUST_CHECK;
/* Returns how much a question to the index depends on other peers. */
enum consult_need consult_index_need(const struct consult_library *l);
/* Are some of its texts searched neither here nor by the peers that were just asked? */
bool consult_lacks_index(struct consult_library *l, const struct others *asked);
/* May the caller's thread index them? has_answer: it need not wait for another writer. */
bool consult_may_build(const struct consult *c, const struct consult_library *l, bool has_answer);
enum di_err consult_build_index(struct consult *c, struct consult_library *l) DI_MUST_CHECK;

/* ---- own_index.c ----------------------------------------------------------------------------- */

/*
 * Visits the documents of a library as its peer would list them. One that does not exist has none. The
 * first call reads all files; later ones use a cache in the state directory.
 */
enum di_err consult_list_own(struct consult *c, const struct consult_library *l,
                             bool (*visit)(void *arg, const struct rfc_entry *e), void *arg)
    DI_MUST_CHECK;

#endif
