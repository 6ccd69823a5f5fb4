/* The SSH key that `p2pdi sign` uses to sign a library. Main thread. */
#ifndef P2PDI_CLI_SIGN_KEY_H
#define P2PDI_CLI_SIGN_KEY_H

#include "p2pdi/front/console/problem.h"

#include "p2pdi/library/companion/sums.h"

struct sign_key {
    const char *path;
    const struct sha256 *previous_signer; /* signer of the library's previous list, or NULL */
};

/* Is the key file readable? If not, fills *p with the cause and a hint. */
bool sign_key_is_readable(const struct sign_key *key, struct problem *p);
/*
 * Signs the text of a list with ssh-keygen. Returns the signed list, to be released with
 * sums_unref. On failure returns NULL and fills *p.
 */
struct sums *sign_key_sign(const struct sign_key *key, struct slice text, struct problem *p);

#endif
