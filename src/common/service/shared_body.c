/*
 * Bodies that many requests are answered with. Any thread. A thread that asks for a coding waits
 * while another one makes it. Of long texts only one is compressed at a time, so that this never
 * keeps all workers busy.
 */
#include "p2pdi/common/service/shared_body.h"

#include "p2pdi/common/base/thread.h"

#include <stdlib.h>

#define ENCODED_MIN 1280 /* a shorter text fits one packet even without compression */
/* Such a text takes longer to compress than a worker may wait. */
#define LONG_TEXT ((size_t)4 << 20)

struct service_page {
    _Atomic(unsigned) refs;
    _Atomic(uint64_t) *alive;
    struct buf text;
    struct shared_body_meta about;

    struct lock lock;
    struct buf coded[CODING_GZIP + 1]; /* guarded by lock until it is ready, then constant */
    _Atomic(bool) ready[CODING_GZIP + 1];
};

static _Atomic(bool) encoding_long;

struct service_page *shared_body_new(struct buf *text, _Atomic(uint64_t) *alive)
{
    struct service_page *p = calloc(1, sizeof(*p));
    if (p == NULL)
        return NULL;
    p->refs = 1;
    p->alive = alive;
    p->text = *text;
    buf_init(text, text->max);
    for (size_t i = 0; i <= CODING_GZIP; i++)
        buf_init(&p->coded[i], p->text.len);
    lock_init(&p->lock);
    if (alive != NULL)
        atomic_fetch_add(alive, p->text.len);
    return p;
}

struct service_page *shared_body_ref(struct service_page *p)
{
    atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    return p;
}

void shared_body_unref(void *page)
{
    struct service_page *p = page;
    if (p == NULL || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    if (p->alive != NULL)
        atomic_fetch_sub(p->alive, p->text.len);
    for (size_t i = 0; i <= CODING_GZIP; i++)
        buf_fini(&p->coded[i]);
    buf_fini(&p->text);
    free(p->about.index);
    lock_fini(&p->lock);
    free(p);
}

const struct buf *shared_body_text(const struct service_page *p)
{
    return &p->text;
}

struct shared_body_meta *shared_body_about(struct service_page *p)
{
    return &p->about;
}

void shared_body_describe(struct shared_body_meta *about, const struct buf *text,
                          const char *policy)
{
    sha256_of(buf_bytes(text), text->len, &about->tag);
    about->has_tag = true;
    about->policy = policy;
}

/* Compresses the page's text, unless another thread has done that. false: send the plain text. */
static bool try_to_compress(struct service_page *p, enum coding c, int level)
{
    struct buf *coded = &p->coded[c];
    const bool is_long = p->text.len >= LONG_TEXT;

    if (c == CODING_IDENTITY || p->text.len < ENCODED_MIN)
        return false;
    if (is_long && atomic_exchange(&encoding_long, true))
        return false;
    lock_acquire(&p->lock);
    const bool is_ready =
        coded->len > 0 || coding_encode(c, level, buf_bytes(&p->text), p->text.len, coded) == DI_OK;
    lock_release(&p->lock);
    atomic_store(&p->ready[c], is_ready);
    if (is_long)
        atomic_store(&encoding_long, false);
    return is_ready;
}

const struct buf *shared_body_coded(struct service_page *p, enum coding *c, int level)
{
    if (atomic_load(&p->ready[*c]) || try_to_compress(p, *c, level))
        return &p->coded[*c];
    *c = CODING_IDENTITY;
    return &p->text;
}
