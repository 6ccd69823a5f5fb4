/* What coding.c needs of decoder.c. */
#ifndef P2PDI_BASE_CODING_IMPL_H
#define P2PDI_BASE_CODING_IMPL_H

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/thread.h"

#include <zstd.h>

#define CODING_KEPT_MAX 4

/* A stack of idle contexts or decoders, kept for reuse. */
struct coding_kept {
    struct lock lock;
    void *item[CODING_KEPT_MAX]; /* guarded by lock */
    size_t count;                /* guarded by lock */
};
/* Pops the context or decoder that was used last. NULL: none is kept. */
void *coding_take_kept(struct coding_kept *k);
/* Keeps an item of `size` bytes for reuse. false: it is not kept, and the caller must free it. */
bool coding_keep(struct coding_kept *k, void *item, size_t size);

/*
 * Decodes a whole frame, which must become exactly text_len bytes. That saves the copies which
 * decoding in pieces needs.
 */
enum di_err decoder_whole(struct decoder *d, const void *frame, size_t len, void *out,
                          size_t text_len) DI_MUST_CHECK;
/* Has the frame come to its end? */
bool decoder_has_ended(const struct decoder *d);

#endif
