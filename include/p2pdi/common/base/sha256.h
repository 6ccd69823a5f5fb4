/* SHA-256. */
#ifndef P2PDI_BASE_SHA256_H
#define P2PDI_BASE_SHA256_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"

#include <stddef.h>
#include <stdint.h>

struct sha256 {
    uint8_t byte[32];
};

#define SHA256_HEX_SIZE 65

/* An incremental hash. One thread at a time. */
struct sha256_stream {
    uint32_t state[28]; /* room for libcrypto's SHA256_CTX */
};

void sha256_start(struct sha256_stream *s);
void sha256_add(struct sha256_stream *s, const void *data, size_t len);
/* Writes the digest of all bytes added. Call sha256_start before using the stream again. */
void sha256_finish(struct sha256_stream *s, struct sha256 *out);
void sha256_of(const void *data, size_t len, struct sha256 *out);

bool sha256_equal(const struct sha256 *a, const struct sha256 *b);
void sha256_format(const struct sha256 *d, char out[SHA256_HEX_SIZE]); /* lower-case hex */
bool sha256_parse(struct slice hex, struct sha256 *out);               /* 64 digits, either case */

#endif
