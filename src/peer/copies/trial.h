/* Judges one own copy of which other peers have other editions. The caller's thread. */
#ifndef P2PDI_COPIES_TRIAL_H
#define P2PDI_COPIES_TRIAL_H

#include "texts.h"

/* An own copy, which is candidate 0, and the editions of the others. */
struct trial {
    uint32_t rfc;
    struct candidate all[VERDICT_CANDIDATES_MAX];
    size_t count;
    /* Set by trial_run: */
    struct fetched texts[VERDICT_CANDIDATES_MAX];
    size_t winner;
    bool is_undecided; /* a text was needed, and could not be had */
};

/*
 * Is this row that of the program which serves the same library (peer_config.twin_port)? Its vote
 * would be our own. *seen: there was such a row of the document already.
 */
bool trial_is_twin(const struct peer_env *env, const struct holding *h, const struct sha256 *own,
                   bool *seen);
/* Lists the candidates. The count is 0 if there is no own copy. DI_NOMEM. */
enum di_err trial_init(struct trial *t, struct peer_env *env, const struct copies_parts *with,
                       uint32_t rfc) DI_MUST_CHECK;
void trial_fini(struct trial *t);
/* Reads and fetches texts until the verdict stands. */
void trial_run(struct trial *t, struct peer_env *env, const struct copies_parts *with);
/*
 * Puts the winner in the place of the own copy, waits until that is safe on the disk, and reports it
 * (PEER_EV_REPLACED). DI_IN_USE: another program is storing the same edition. Errors of the disk.
 */
enum di_err trial_replace(const struct trial *t, struct peer_env *env,
                          const struct copies_parts *with) DI_MUST_CHECK;

#endif
