/*
 * Stores response bodies. Each download thread reuses one struct body for all its responses.
 *
 * These functions only return errors caused by the holder, such as DI_PROTOCOL for a malformed
 * body. A local error, such as a full disk, is stored in `local_error`, and the rest of the body is
 * then ignored.
 */
#ifndef P2PDI_DOWNLOAD_BODY_H
#define P2PDI_DOWNLOAD_BODY_H

#include "session.h"

#include "p2pdi/common/base/coding.h"

struct body {
    struct session *session;

    /* These fields describe the current or most recent response. */
    struct transfer *transfer;
    bool is_compressed;
    enum di_err local_error; /* an error in storing the body, or DI_OK */

    /* The remaining fields are valid only for a compressed body. */
    const struct compressed *dictionary; /* borrowed from the session; NULL: the body needs none */
    struct buf compressed_buf;           /* the compressed bytes that have been received */
    size_t decoder_input_bytes; /* number of compressed bytes that were fed to the decoder */
    size_t compressed_len;      /* total length of the compressed body */
    int64_t start_us;
    struct decoder *decoder; /* the streaming decoder; NULL until one is needed */
    bool is_decoded_at_once; /* the whole body was decompressed in a single call */
};

/* Prepares to receive the body of a response whose head has been checked. */
void body_begin(struct body *b, struct transfer *t, const struct wire_response *head);
enum di_err body_append(struct body *b, const char *bytes, size_t len);
/* Stores the received part of a truncated body, so that another holder can send the rest. */
enum di_err body_end_truncated(struct body *b);
/* Ends a body whose bytes have all arrived. Returns DI_PROTOCOL if its zstd frame is incomplete. */
enum di_err body_end(struct body *b);
/* Caches the compressed body of a verified document, to serve it to other peers. */
void body_cache_compressed(struct body *b);
/* Resets `b` after a response. A small buffer is kept for the next response. */
void body_reset(struct body *b);
/* Frees all memory of `b`. The struct may be used again afterwards. */
void body_fini(struct body *b);

#endif
