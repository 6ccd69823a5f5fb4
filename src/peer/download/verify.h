/* Checks the SHA-256 of a complete document. */
#ifndef P2PDI_DOWNLOAD_VERIFY_H
#define P2PDI_DOWNLOAD_VERIFY_H

#include "session.h"

/*
 * Checks the digest of a completely stored document, and publishes the document if it matches.
 * Returns true if the transfer has ended, in success or failure. Returns false if a resumed
 * document did not match: its bytes are deleted, and the caller must request `t` again from byte 0.
 */
[[nodiscard]] bool verify_document(struct session *s, struct transfer *t);

#endif
