/* Chooses between our copy of an RFC and other peers' editions. Runs on the caller's thread. */
#ifndef P2PDI_COPIES_EDITION_CHOICE_H
#define P2PDI_COPIES_EDITION_CHOICE_H

#include "texts.h"

/*
 * One comparison of our copy of an RFC, which is all[0], with the editions that other peers
 * hold.
 */
struct edition_choice {
    uint32_t rfc;
    struct candidate all[VERDICT_CANDIDATES_MAX];
    size_t count;
    /* Set by edition_choice_run: */
    struct fetched texts[VERDICT_CANDIDATES_MAX];
    size_t winner;
    bool is_undecided; /* a text that the verdict needs could not be read or fetched */
    size_t missed;     /* with is_undecided: the index of that text */
    enum di_err why;   /* with is_undecided: the error */
};

/*
 * Is the holder our twin, that is, another process that serves our own library
 * (peer_config.twin_port)? Its vote would count our copy twice. *seen remembers that the twin was
 * found for this document, so that only one holder is taken for it.
 */
bool edition_choice_is_twin(const struct peer_env *env, const struct holding *h,
                            const struct sha256 *own, bool *seen);
/*
 * Lists the known editions of the RFC in t->all. t->count is 0 if we have no copy. May fail with
 * DI_NOMEM.
 */
enum di_err edition_choice_init(struct edition_choice *t, struct peer_env *env,
                                const struct copies_parts *with, uint32_t rfc) DI_MUST_CHECK;
void edition_choice_fini(struct edition_choice *t);
/*
 * Reads and fetches the texts of editions until the best edition is known, and sets t->winner. The
 * winner over a flawed copy has all of that copy's content, unless may_lose_content is set and more
 * holders have another edition.
 */
void edition_choice_run(struct edition_choice *t, struct peer_env *env,
                        const struct copies_parts *with, bool may_lose_content);
/*
 * Replaces our copy with the winning edition, waits until the file is safe on the disk, and emits
 * PEER_EV_REPLACED. Fails with an error of the disk, or with DI_IN_USE if another process is
 * storing the same edition.
 */
enum di_err edition_choice_replace(const struct edition_choice *t, struct peer_env *env,
                                   const struct copies_parts *with) DI_MUST_CHECK;

#endif
