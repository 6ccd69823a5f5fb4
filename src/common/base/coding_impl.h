/* The internal interface between coding.c and decoder.c. */
#ifndef P2PDI_BASE_CODING_IMPL_H
#define P2PDI_BASE_CODING_IMPL_H

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/thread.h"

#include <zstd.h>

#define CODING_CACHE_MAX 4

/* A stack of idle contexts or decoders, kept for reuse. */
struct coding_cache {
    struct lock lock;
    void *item[CODING_CACHE_MAX]; /* guarded by lock */
    size_t count;                 /* guarded by lock */
};
/* Pops the most recently used context or decoder. Returns NULL if the cache is empty. */
void *coding_cache_pop(struct coding_cache *k);
/*
 * Caches an item of `size` bytes. Returns false if it was not cached; the caller must then free it.
 */
bool coding_cache_push(struct coding_cache *k, void *item, size_t size);

/*
 * Decodes a complete frame of exactly text_len decoded bytes, without the copies that streaming
 * needs.
 */
enum di_err decoder_decode_frame(struct decoder *d, const void *frame, size_t len, void *out,
                                 size_t text_len);
/* Has the end of the frame been decoded? */
bool decoder_has_ended(const struct decoder *d);

#endif
