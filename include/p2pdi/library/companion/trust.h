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
/* Is --trust given, without --unlisted? Then a library accepts only the files of the signed list. */
bool trust_is_strict(void);
bool trust_has_signer(const struct sha256 *signer);

/* Adopts the signed list in a library's directory if its files have changed. Logs a refusal. */
void trust_look(int dir_fd);
/* Adopts a signed list from a peer. Returns why it is refused, for the user; NULL: it is in force. */
const char *trust_receive(struct slice body);
/*
 * Does a peer's field Companions name a list that would be the newest here, if its signer were trusted?
 * Then `what` says so for people. Only the peer vouches for that date and that signer.
 */
#define TRUST_WHAT_SIZE 160
#define TRUST_OTHER_HINT                                                                           \
    "confirm the new signing key with the library's maintainer before adding it to --trust"
bool trust_is_other_newer(struct slice field, struct sha256 *signer, char what[TRUST_WHAT_SIZE]);
/*
 * Writes the trusted list into a library that has none, an older one, or a damaged copy. Returns false
 * if a file of that name is there that p2pdi has not made. Logs other failures.
 */
bool trust_keep(int dir_fd);

/* The list that is in force, for sums_unref; NULL: there is none. */
struct sums *trust_list(void);
/* Returns the serial of the list in force; 0: there is none. Takes no lock. */
uint64_t trust_serial(void);

enum trust_verdict {
    TRUST_RIGHT, /* the file matches the signed list, or no signer is trusted */
    TRUST_DIFFERS,
    TRUST_UNLISTED,
    TRUST_NO_LIST,
};
/*
 * Compares a file with the signed list. file: an RFC number or SUMS_COMPANION. With sha256 NULL it
 * only checks that the file is listed.
 */
enum trust_verdict trust_judge(uint32_t file, const struct sha256 *sha256);
/* May the file with this digest be taken from another peer? Arguments as for trust_judge. */
bool trust_allows(uint32_t file, const struct sha256 *sha256);
/* Judging by its date and count, may this edition of a companion be taken from another peer? */
bool trust_allows_edition(enum companion c, struct companion_edition edition);

#endif
