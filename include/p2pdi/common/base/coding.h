/*
 * Content codings (PROTOCOL.md, "Compressed bodies"). Bodies are encoded in one piece, as a zstd
 * frame or as gzip. Received frames are decoded with limits on memory and output size. Any thread.
 */
#ifndef P2PDI_BASE_CODING_H
#define P2PDI_BASE_CODING_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/base/text.h"

#include <stddef.h>
#include <stdint.h>

/* The values equal those of enum wire_encoding. */
enum coding { CODING_IDENTITY = 0, CODING_ZSTD = 1, CODING_GZIP = 2, CODING_DICTIONARY = 4 };

/* The compression level for bodies that are sent once and not cached. */
#define CODING_LEVEL_FAST 1

/* Returns the coding's name in Content-Encoding. */
const char *coding_name(enum coding c);
/* Returns the worst-case size of a zstd frame for len bytes of input. */
uint64_t coding_max_encoded_size(uint64_t len);

/*
 * Appends the encoded bytes. Fails with DI_NOMEM, or with DI_LIMIT, appending nothing, if they
 * exceed out's limit.
 */
enum di_err coding_encode(enum coding c, int level, const void *bytes, size_t len, struct buf *out);

/*
 * An encoder produces zstd frames that use a dictionary: plain text that the decoder also has. One
 * thread at a time.
 */
/*
 * Compression effort. Each strength takes two or three times as long as the previous one, except
 * ENCODER_BEST, which takes ten times as long (a second for 2 MB).
 */
enum encoder_strength { ENCODER_QUICK, ENCODER_MEDIUM, ENCODER_STRONG, ENCODER_BEST };
struct encoder;
/* Copies the dictionary, which must not begin with zstd's magic number. NULL if out of memory. */
struct encoder *encoder_new(struct slice dictionary, enum encoder_strength strength);
void encoder_free(struct encoder *e);
/*
 * Appends the compressed text, as coding_encode does. Returns DI_CANCELLED if *stop becomes true.
 * stop may be NULL.
 */
enum di_err encoder_encode(struct encoder *e, struct slice text, const _Atomic(bool) *stop,
                           struct buf *out);

/* A streaming decoder for one zstd frame. One thread at a time. */
struct decoder;
enum di_err decoder_new(struct decoder **out);
void decoder_free(struct decoder *d);
/* Begins a new frame, which may decode to at most max bytes. May fail with DI_NOMEM. */
enum di_err decoder_begin(struct decoder *d, uint64_t max);
/* Sets the current frame's dictionary, which must outlive the frame. May fail with DI_NOMEM. */
enum di_err decoder_set_dictionary(struct decoder *d, struct slice dictionary);
/*
 * Decodes the next len bytes and passes the output to on_data, in chunks that are valid only during
 * the call. Returns DI_PROTOCOL for an invalid frame, a window over 8 MiB, more than max bytes, or
 * trailing data; other errors are DI_NOMEM and those of on_data. After a failure, call
 * decoder_begin again.
 */
enum di_err decoder_feed(struct decoder *d, const void *bytes, size_t len,
                         enum di_err (*on_data)(void *arg, const void *bytes, size_t len),
                         void *arg);
/* Has the frame ended after decoding to exactly the `max` bytes given to decoder_begin? */
bool decoder_is_complete(const struct decoder *d);

/* Returns the decoded length from a zstd frame's header; UINT64_MAX if it is missing or invalid. */
uint64_t coding_decoded_length(const void *frame, size_t len);
/*
 * Decodes a complete frame and appends the result. Returns DI_PROTOCOL if the frame is invalid or
 * exceeds out's limit.
 */
enum di_err coding_decode(const void *frame, size_t len, struct buf *out);
/* Like coding_decode, but replaces the frame in `body` with its contents, of at most max bytes. */
enum di_err coding_decode_in_place(struct buf *body, size_t max);
/* Like coding_decode, but for gzip. The stream must be complete, with no trailing data. */
enum di_err coding_gunzip(struct slice packed, struct buf *out);

/*
 * Decodes a complete frame of exactly `size` decoded bytes, at most CODING_SHORT, and passes them
 * to on_data in one call. This avoids the copies that a streaming decoder makes. Fails with
 * DI_PROTOCOL, DI_NOMEM, or the error from on_data. dictionary may be empty.
 */
#define CODING_SHORT ((size_t)256 << 10)
enum di_err
coding_decode_small_frame(const void *frame, size_t len, size_t size, struct slice dictionary,
                          enum di_err (*on_data)(void *arg, const void *bytes, size_t len),
                          void *arg);

#endif
