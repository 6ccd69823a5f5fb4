/*
 * Response bodies shared by many requests. Any thread. A thread that needs a coding waits while
 * another thread produces it. Only one large body is compressed at a time, so that compression
 * never occupies all workers.
 */
#include "p2pdi/common/service/shared_body.h"

#include "p2pdi/common/base/thread.h"

#include <stdlib.h>

#define ENCODED_MIN 1280 /* a smaller body fits in one packet uncompressed */
/* A body of this size takes so long to compress that other workers should not wait for it. */
#define LONG_TEXT ((size_t)4 << 20)

struct shared_body {
    _Atomic(unsigned) refs;
    _Atomic(uint64_t) *live_bytes;
    struct buf text;
    struct shared_body_meta meta;

    struct lock lock;
    struct buf encoded[CODING_GZIP + 1]; /* guarded by lock until it is ready, then constant */
    _Atomic(bool) is_encoded[CODING_GZIP + 1];
};

static _Atomic(bool) is_encoding_long_text;

struct shared_body *shared_body_new(struct buf *text, _Atomic(uint64_t) *live_bytes)
{
    struct shared_body *p = calloc(1, sizeof(*p));
    if (p == NULL)
        return NULL;
    p->refs = 1;
    p->live_bytes = live_bytes;
    p->text = *text;
    buf_init(text, text->max);
    for (size_t i = 0; i <= CODING_GZIP; i++)
        buf_init(&p->encoded[i], p->text.len);
    lock_init(&p->lock);
    if (live_bytes != NULL)
        atomic_fetch_add(live_bytes, p->text.len);
    return p;
}

struct shared_body *shared_body_ref(struct shared_body *p)
{
    atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    return p;
}

void shared_body_unref(void *page)
{
    struct shared_body *p = page;
    if (p == NULL || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    if (p->live_bytes != NULL)
        atomic_fetch_sub(p->live_bytes, p->text.len);
    for (size_t i = 0; i <= CODING_GZIP; i++)
        buf_fini(&p->encoded[i]);
    buf_fini(&p->text);
    free(p->meta.writer_data);
    lock_fini(&p->lock);
    free(p);
}

const struct buf *shared_body_text(const struct shared_body *p)
{
    return &p->text;
}

struct shared_body_meta *shared_body_get_meta(struct shared_body *p)
{
    return &p->meta;
}

void shared_body_set_headers(struct shared_body_meta *meta, const struct buf *text,
                             const char *policy)
{
    sha256_of(buf_bytes(text), text->len, &meta->etag);
    meta->has_etag = true;
    meta->security_policy = policy;
}

/*
 * Compresses the page's text, unless another thread already has. Returns false if the plain text
 * must be sent.
 */
static bool try_to_compress(struct shared_body *p, enum coding c, int level)
{
    struct buf *coded = &p->encoded[c];
    const bool is_long = p->text.len >= LONG_TEXT;

    if (c == CODING_IDENTITY || p->text.len < ENCODED_MIN)
        return false;
    if (is_long && atomic_exchange(&is_encoding_long_text, true))
        return false;
    lock_acquire(&p->lock);
    const bool is_ready =
        coded->len > 0 || coding_encode(c, level, buf_bytes(&p->text), p->text.len, coded) == DI_OK;
    lock_release(&p->lock);
    atomic_store(&p->is_encoded[c], is_ready);
    if (is_long)
        atomic_store(&is_encoding_long_text, false);
    return is_ready;
}

const struct buf *shared_body_encoded(struct shared_body *p, enum coding *c, int level)
{
    if (atomic_load(&p->is_encoded[*c]) || try_to_compress(p, *c, level))
        return &p->encoded[*c];
    *c = CODING_IDENTITY;
    return &p->text;
}
