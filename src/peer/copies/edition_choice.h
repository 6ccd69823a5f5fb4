/* Chooses between our copy of an RFC and other peers' editions. Runs on the caller's thread. */
#ifndef P2PDI_COPIES_EDITION_CHOICE_H
#define P2PDI_COPIES_EDITION_CHOICE_H

#include "edition_texts.h"

/* One comparison of our copy of an RFC, candidates[0], with the editions that other peers hold. */
struct edition_choice {
    uint32_t rfc;
    struct edition_candidate candidates[VERDICT_CANDIDATES_MAX];
    size_t candidate_count;
    size_t original_index; /* the edition that our copy was before it rotted, or 0 */
    bool is_withheld;      /* our copy may be the user's own work, so it has no flaws, and stays */
    /* Set by edition_choice_run: */
    struct fetched_text texts[VERDICT_CANDIDATES_MAX];
    size_t winner_index;
    bool is_undecided;   /* a required text could not be read or fetched */
    size_t failed_index; /* index of that text, if is_undecided is set */
    enum di_err err;     /* the error, if is_undecided is set */
};

/*
 * Is the holder another process that serves our own library (peer_config.same_library_port)? Its
 * vote would count our copy twice. *seen records that this process was found for this document, so
 * that at most one holder matches.
 */
bool edition_choice_is_same_library(const struct peer_env *env, const struct holding *h,
                                    const struct sha256 *own, bool *seen);
/*
 * Lists the known editions of the RFC in t->candidates; none if we have no copy. `rot` may be NULL.
 * May fail with DI_NOMEM.
 */
enum di_err edition_choice_init(struct edition_choice *t, struct peer_env *env,
                                const struct copies_deps *parts, uint32_t rfc,
                                struct rot_check *rot);
void edition_choice_fini(struct edition_choice *t);
/*
 * Reads and fetches texts until the best edition is known, and sets t->winner_index. An edition
 * beats a flawed copy only if it has all of that copy's content, unless may_lose_content is set and
 * another edition has more holders. The original of a rotten copy beats all others.
 */
void edition_choice_run(struct edition_choice *t, struct peer_env *env,
                        const struct copies_deps *parts, bool may_lose_content);
/*
 * Replaces our copy with the winning edition, waits until the file is safely on disk, and emits
 * PEER_EV_REPLACED. Fails with a disk error, or with DI_IN_USE if another process is storing the
 * same edition.
 */
enum di_err edition_choice_replace(const struct edition_choice *t, struct peer_env *env,
                                   const struct copies_deps *parts);

#endif
