/*
 * A bounded, growable byte buffer.
 *
 *       data          data + start     data + start + len     data + cap
 *        | consumed    | contents       | free                 |
 *
 * Writers need not check each append: the first error is sticky, and buf_status() returns it.
 */
#ifndef P2PDI_BASE_BUF_H
#define P2PDI_BASE_BUF_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/text.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

struct buf {
    char *data;
    size_t start;
    size_t len;
    size_t cap;
    size_t max; /* upper limit for len */
    enum di_err err;
};

/* Initialises an empty buffer that will hold at most max bytes. Allocates nothing. */
void buf_init(struct buf *b, size_t max);
/* Frees the memory; the buffer is empty and usable again. */
void buf_fini(struct buf *b);
/* Clears the contents and the error, but keeps the memory. */
void buf_clear(struct buf *b);

/* Returns the contents, not NUL-terminated; valid until the next write. */
static inline const char *buf_bytes(const struct buf *b)
{
    return b->data == NULL ? "" : b->data + b->start;
}
/* Returns the contents as a slice, valid until the next write. */
static inline struct slice buf_slice(const struct buf *b)
{
    return (struct slice){buf_bytes(b), b->len};
}
/* DI_OK, or the first failure since buf_init/buf_clear: DI_NOMEM, or DI_LIMIT (max exceeded). */
static inline enum di_err buf_status(const struct buf *b)
{
    return b->err;
}

/* On failure, these functions append nothing and set the sticky error. */
void buf_append(struct buf *b, const void *bytes, size_t len);
void buf_append_str(struct buf *b, const char *str);
void buf_append_char(struct buf *b, char c);
void buf_append_u64(struct buf *b, uint64_t n);
void buf_printf(struct buf *b, const char *fmt, ...) DI_PRINTF(2, 3);
void buf_vprintf(struct buf *b, const char *fmt, va_list ap) DI_PRINTF(2, 0);

/* Returns space for `want` more bytes, or NULL on failure. Fill it, then call buf_commit. */
char *buf_reserve(struct buf *b, size_t want);
void buf_commit(struct buf *b, size_t used);
/* Drops n bytes (n <= len) from the front. */
void buf_consume(struct buf *b, size_t n);
/*
 * Transfers the heap block to the caller, which must free() the returned pointer. *bytes and *len
 * describe the contents within the block.
 */
char *buf_detach(struct buf *b, char **bytes, size_t *len);

#endif
