/* The librarian's SSH key, as `p2pdi sign` uses it. Main thread. */
#ifndef P2PDI_CLI_SIGN_KEY_H
#define P2PDI_CLI_SIGN_KEY_H

#include "p2pdi/front/console/problem.h"

#include "p2pdi/library/companion/sums.h"

struct sign_key {
    const char *path;
    const struct sha256 *usual; /* the signer of the library's last list; NULL: there is none */
};

/* Can the file be read? If not, *p has the cause and the advice. */
bool sign_key_is_readable(const struct sign_key *key, struct problem *p);
/*
 * Has ssh-keygen sign the text of a list. Returns the signed list, to be released with sums_unref.
 * On failure returns NULL, and *p says why.
 */
struct sums *sign_key_sign(const struct sign_key *key, struct slice text, struct problem *p);

#endif
