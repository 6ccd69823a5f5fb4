/*
 * The signed list that is in force, and what it allows (docs/SECURITY.md). Like the keys it is
 * global to the process, so no module has to pass it on. A process that trusts nobody allows
 * everything, and only serves the list that its library has. Any thread, also with a lock held,
 * unless a function reads or writes files.
 */
#ifndef P2PDI_COMPANION_TRUST_H
#define P2PDI_COMPANION_TRUST_H

#include "p2pdi/library/companion/sums.h"

struct trust_config {
    struct sshsig_signers signers;
    bool takes_unlisted;
    const char *state; /* a directory in which the newest lists are remembered; may be NULL */
};

/* Call it before other threads use this module. Takes the newest list that is remembered. */
void trust_begin(const struct trust_config *cfg);
bool trust_is_on(void);
/* Is it on, and without --unlisted? Then the list is all that a library can have. */
bool trust_is_strict(void);
bool trust_has_signer(const struct sha256 *signer);

/* Takes the list in a library's directory if its files have changed. Logs why it does not. */
void trust_look(int dir_fd);
/* Takes a list from a peer. Returns why it does not, for people; NULL: it is in force. */
const char *trust_receive(struct slice body);
/*
 * Does a peer's field Companions name a list that would be the newest here, if its signer were trusted?
 * Then `what` says so for people. Only the peer vouches for that date and that signer.
 */
#define TRUST_WHAT_SIZE 160
#define TRUST_OTHER_HINT                                                                           \
    "ask your librarian whether the key has changed; only then add it to --trust"
bool trust_is_other_newer(struct slice field, struct sha256 *signer, char what[TRUST_WHAT_SIZE]);
/*
 * Writes the trusted list into a library that has none, an older one, or a damaged copy. Returns false
 * if a file of that name is there that p2pdi has not made. Logs other failures.
 */
bool trust_keep(int dir_fd);

/* The list that is in force, for sums_unref; NULL: there is none. */
struct sums *trust_list(void);
/* Its serial; 0: there is none. Takes no lock. */
uint64_t trust_serial(void);

enum trust_verdict {
    TRUST_RIGHT, /* also everything while nobody is trusted */
    TRUST_DIFFERS,
    TRUST_UNLISTED,
    TRUST_NO_LIST,
};
/* file: see SUMS_COMPANION. sha256 NULL: the listed version, if there is one. */
enum trust_verdict trust_judge(uint32_t file, const struct sha256 *sha256);
/* May that version be taken from another peer? */
bool trust_allows(uint32_t file, const struct sha256 *sha256);
/* Can that edition of a companion be one that is allowed? */
bool trust_allows_edition(enum companion c, struct companion_edition edition);

#endif
