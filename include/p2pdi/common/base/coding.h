/*
 * Content codings (PROTOCOL.md, "Compressed bodies"). Bodies are encoded in one piece: as a zstd
 * frame or as gzip. Frames from others are decoded within limits of
 * memory and output. Any thread.
 */
#ifndef P2PDI_BASE_CODING_H
#define P2PDI_BASE_CODING_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/base/text.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The values equal those of enum wire_encoding. */
enum coding { CODING_IDENTITY = 0, CODING_ZSTD = 1, CODING_GZIP = 2, CODING_DICTIONARY = 4 };

/* The compression level for bodies that are sent once and not cached. */
#define CODING_LEVEL_FAST 1

/* Returns the coding's name in Content-Encoding. */
const char *coding_name(enum coding c);
/* The longest zstd frame that len bytes can become. */
uint64_t coding_bound(uint64_t len);

/*
 * Appends the encoded bytes. DI_LIMIT: they exceed out's limit, and nothing was appended. DI_NOMEM.
 */
enum di_err coding_encode(enum coding c, int level, const void *bytes, size_t len, struct buf *out)
    DI_MUST_CHECK;

/*
 * Makes zstd frames that refer to a dictionary: plain text that the decoder has, too. One thread at a time.
 */
/*
 * Each strength takes two or three times as long as the one before. ENCODER_BEST takes ten times as
 * long: a second for 2 MB.
 */
enum encoder_strength { ENCODER_QUICK, ENCODER_FAIR, ENCODER_STRONG, ENCODER_BEST };
struct encoder;
/* Copies the dictionary, which must not begin with zstd's magic number. NULL: no memory. */
struct encoder *encoder_new(struct slice dictionary, enum encoder_strength strength);
void encoder_free(struct encoder *e);
/*
 * Appends the compressed text, as coding_encode does. DI_CANCELLED: *stop was set meanwhile. stop
 * may be NULL.
 */
enum di_err encoder_encode(struct encoder *e, struct slice text, const _Atomic(bool) *stop,
                           struct buf *out) DI_MUST_CHECK;

/* Decodes one zstd frame while it arrives. One thread at a time. */
struct decoder;
enum di_err decoder_new(struct decoder **out) DI_MUST_CHECK;
void decoder_free(struct decoder *d);
/* Begins a new frame, which may decode to at most max bytes. DI_NOMEM. */
enum di_err decoder_begin(struct decoder *d, uint64_t max) DI_MUST_CHECK;
/* Sets the dictionary of the current frame. It must stay valid until the frame ends. DI_NOMEM. */
enum di_err decoder_use(struct decoder *d, struct slice dictionary) DI_MUST_CHECK;
/*
 * Decodes the next len bytes and passes the result to put, in pieces that are valid during the
 * call. DI_PROTOCOL: no frame, a window over 8 MiB, more than max bytes, or
 * bytes behind the end. DI_NOMEM, or what put returned. Begin anew after a failure.
 */
enum di_err decoder_feed(struct decoder *d, const void *bytes, size_t len,
                         enum di_err (*put)(void *arg, const void *bytes, size_t len), void *arg)
    DI_MUST_CHECK;
/* Has the frame ended, with exactly the `max` bytes given to decoder_begin? */
bool decoder_is_complete(const struct decoder *d);

/* Returns the decoded length from a zstd frame's header; UINT64_MAX if it is missing or invalid. */
uint64_t coding_length(const void *frame, size_t len);
/*
 * Decodes a whole frame and appends the result. DI_PROTOCOL: the frame is bad, or exceeds out's
 * limit.
 */
enum di_err coding_decode(const void *frame, size_t len, struct buf *out) DI_MUST_CHECK;
/* Works like coding_decode, for gzip. The data must be complete, with nothing behind its end. */
enum di_err coding_gunzip(struct slice packed, struct buf *out) DI_MUST_CHECK;

/*
 * Decodes a whole frame that must become exactly size bytes, at most CODING_SHORT, and passes them
 * to put in one piece. That saves a decoder's copies. DI_PROTOCOL, DI_NOMEM, or what put
 * returned. dictionary may be empty.
 */
#define CODING_SHORT ((size_t)256 << 10)
enum di_err coding_decode_short(const void *frame, size_t len, size_t size, struct slice dictionary,
                                enum di_err (*put)(void *arg, const void *bytes, size_t len),
                                void *arg) DI_MUST_CHECK;

#endif
