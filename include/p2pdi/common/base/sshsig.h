/* Verifies Ed25519 signatures made by `ssh-keygen -Y sign` (OpenSSH's PROTOCOL.sshsig). Pure. */
#ifndef P2PDI_BASE_SSHSIG_H
#define P2PDI_BASE_SSHSIG_H

#include "p2pdi/common/base/sha256.h"

#define SSHSIG_MAX 4096 /* maximum size of a signature as text, in bytes */
#define SSHSIG_END "\n-----END SSH SIGNATURE-----\n"

/*
 * Verifies a signature of the message in the given namespace. Returns NULL if it is valid,
 * otherwise an error message. *signer receives the SHA-256 of the public key. Anyone can sign, so
 * the caller must check the signer.
 */
const char *sshsig_verify(struct slice signature, const char *namespace, struct slice message,
                          struct sha256 *signer);

/* A signer as `ssh-keygen -l` prints it: "SHA256:" and 43 characters. */
#define SSHSIG_SIGNER_SIZE 52
void sshsig_format_signer(const struct sha256 *signer, char out[SSHSIG_SIGNER_SIZE]);
bool sshsig_parse_signer(struct slice text, struct sha256 *out);

#define SSHSIG_SIGNERS_MAX 8
#define SSHSIG_NOBODY "none"

struct sshsig_signers {
    struct sha256 fingerprints[SSHSIG_SIGNERS_MAX];
    size_t count;
};

/* Parses comma-separated fingerprints, or SSHSIG_NOBODY. Returns false for anything else. */
bool sshsig_parse_signers(const char *text, struct sshsig_signers *out);

#endif
