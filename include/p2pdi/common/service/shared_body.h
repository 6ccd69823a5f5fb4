/*
 * A body that many requests are answered with: written once, shared, and compressed once for each
 * coding that a client asks for (PROTOCOL.md "HTTP", "Compressed bodies").
 */
#ifndef P2PDI_SERVICE_SHARED_BODY_H
#define P2PDI_SERVICE_SHARED_BODY_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/coding.h"

#include <stdatomic.h>

#define PAGE_VERSION_SIZE 40

/* Reference-counted; immutable. Any thread. */
struct service_page;

/* What the writer of a list says about it. Constant once other threads have the page. */
struct page_about {
    char version[PAGE_VERSION_SIZE]; /* of what it lists: the answer's Index-Version */
    bool delta;                      /* it has only what changed since an earlier version */
    bool has_only_numbers;           /* of the documents, in place of a delta's rows */
    size_t count;                    /* rows */
    void *index; /* for the writer's own use: heap memory, freed with the page */
    bool has_tag;
    struct sha256 tag;  /* its ETag */
    const char *policy; /* its Content-Security-Policy; NULL: none */
    bool is_not_found;  /* it is sent with the status 404 */
};

/* Gives a page with that text an ETag, and a policy (may be NULL), which outlives it. */
void service_page_describe(struct page_about *about, const struct buf *text, const char *policy);

/*
 * Takes the memory of text, which must not have failed (buf_status), and leaves it empty. Until the
 * page is freed, *alive (may be NULL; it outlives the page) is higher by the length of the text.
 * NULL: out of memory, text is as it was.
 */
struct service_page *service_page_new(struct buf *text, _Atomic(uint64_t) *alive);
struct service_page *service_page_ref(struct service_page *p);
void service_page_unref(void *page); /* NULL is fine */
const struct buf *service_page_text(const struct service_page *p);
/* All zero for a page that is no list. */
struct page_about *service_page_about(struct service_page *p);
/*
 * The text in coding *c; the first caller compresses it. The plain text, and *c says so, if
 * compressing fails or does not pay, or if the text is long and another thread is compressing a
 * long one. Lives as long as the page.
 */
const struct buf *service_page_coded(struct service_page *p, enum coding *c, int level);

#endif
