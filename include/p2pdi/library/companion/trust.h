/*
 * The current signed list, and what it allows (docs/SECURITY.md). Like the keys, it is global to
 * the process, so no module has to pass it on. A process without trusted signers allows everything,
 * and merely serves its library's list. Any thread. Functions that do no file I/O may be called
 * with a lock held.
 */
#ifndef P2PDI_COMPANION_TRUST_H
#define P2PDI_COMPANION_TRUST_H

#include "p2pdi/library/companion/sums.h"

struct trust_config {
    struct sshsig_signers signers;
    bool should_accept_unlisted;
    const char *state_dir; /* directory in which the newest lists are saved; may be NULL */
};

/* Loads the newest saved list. Must be called before other threads use this module. */
void trust_init(const struct trust_config *cfg);
bool trust_is_on(void);
/* Is --trust given, without --unlisted? Then a library accepts only the files of the signed list. */
bool trust_is_strict(void);
bool trust_has_signer(const struct sha256 *signer);

/* Adopts the signed list in a library's directory if its files have changed. Logs a refusal. */
void trust_refresh(int dir_fd);
/* Adopts a signed list from a peer. Returns the reason for rejecting it, or NULL on success. */
const char *trust_receive(struct slice body);
/*
 * Does a peer's Companions field announce a newer list from an untrusted signer? If so, describes
 * it for the user in `description`. The date and the signer are unverified claims of that peer.
 */
#define TRUST_DESCRIPTION_SIZE 160
#define TRUST_OTHER_HINT                                                                           \
    "confirm the new signing key with the library's maintainer before adding it to --trust"
bool trust_is_untrusted_newer(struct slice field, struct sha256 *signer,
                              char description[TRUST_DESCRIPTION_SIZE]);
/*
 * Writes the trusted list into a library that has none, an older one, or a damaged copy. Returns
 * false if a file of that name exists that p2pdi did not create. Logs other failures.
 */
bool trust_save_to_library(int dir_fd);

/* Returns the current list, or NULL if there is none. Release it with sums_unref. */
struct sums *trust_current_list(void);
/* Returns the serial of the current list, or 0 if there is none. Lock-free. */
uint64_t trust_serial(void);

enum trust_result {
    TRUST_OK, /* the file matches the signed list, or no signer is trusted */
    TRUST_DIFFERS,
    TRUST_UNLISTED,
    TRUST_NO_LIST,
};
/*
 * Compares a file with the signed list. `file` is an RFC number or SUMS_COMPANION. If sha256 is
 * NULL, only checks that the file is listed.
 */
enum trust_result trust_check(uint32_t file, const struct sha256 *sha256);
/* May a file with this digest be accepted from another peer? Arguments as for trust_check. */
bool trust_allows(uint32_t file, const struct sha256 *sha256);
/* May an edition of a companion with this date and count be accepted from another peer? */
bool trust_allows_edition(enum companion c, struct companion_edition edition);

#endif
