/* Checks what `ssh-keygen -Y sign` makes with an Ed25519 key (OpenSSH's PROTOCOL.sshsig). Pure. */
#ifndef P2PDI_BASE_SSHSIG_H
#define P2PDI_BASE_SSHSIG_H

#include "p2pdi/common/base/sha256.h"

#define SSHSIG_MAX 4096 /* bytes of a signature as text */
#define SSHSIG_END "\n-----END SSH SIGNATURE-----\n"

/*
 * Verifies a signature of the message in that namespace. Returns NULL if it is valid, else the
 * reason in words. *signer: the SHA-256 of the public key. Anybody can sign, so the caller must
 * compare it.
 */
const char *sshsig_check(struct slice signature, const char *namespace, struct slice message,
                         struct sha256 *signer);

/* A signer as `ssh-keygen -l` prints it: "SHA256:" and 43 characters. */
#define SSHSIG_SIGNER_SIZE 52
void sshsig_format_signer(const struct sha256 *signer, char out[SSHSIG_SIGNER_SIZE]);
bool sshsig_parse_signer(struct slice text, struct sha256 *out);

#define SSHSIG_SIGNERS_MAX 8
#define SSHSIG_NOBODY "none"

struct sshsig_signers {
    struct sha256 at[SSHSIG_SIGNERS_MAX];
    size_t count;
};

/* Reads fingerprints between commas, or SSHSIG_NOBODY. False: the text is neither. */
bool sshsig_parse_signers(const char *text, struct sshsig_signers *out);

#endif
