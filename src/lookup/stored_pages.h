/*
 * The info and notes that a peer has sent ahead of their use (PROTOCOL.md, "Searching"). One thread
 * at a time uses a peer's pages.
 */
#ifndef P2PDI_LOOKUP_STORED_PAGES_H
#define P2PDI_LOOKUP_STORED_PAGES_H

#include "p2pdi/common/client/oneshot.h"

#define REMOTE_PATH_SIZE 32
#define PAGE_RESPONSE_MAX ((size_t)1 << 20)
#define PAGE_PLAN_MAX 64

enum page_kind { PAGE_KIND_INFO, PAGE_KIND_NOTES };

/* The pages that a lookup will need, beginning with the one that it needs first. */
struct page_plan {
    enum page_kind kind;
    uint32_t rfcs[PAGE_PLAN_MAX];
    size_t count;
};

struct stored_page {
    struct stored_page *next;
    char path[REMOTE_PATH_SIZE];
    enum di_err err; /* DI_OK or DI_NOT_FOUND */
    struct buf body;
};

/* A zeroed struct is empty. */
struct stored_pages {
    struct stored_page *first;
    size_t size_bytes;
    bool has_batch_failed; /* the peer cannot send the notes of many RFCs in one response */
    size_t window;         /* how many requests the peer gets at once; 0 until it has refused one */
};

void page_kind_write_path(enum page_kind kind, uint32_t rfc, char out[REMOTE_PATH_SIZE]);

void stored_pages_drop(struct stored_pages *s);
/* Returns NULL if the page is not stored. */
const struct stored_page *stored_pages_find(const struct stored_pages *s, struct slice path);
/*
 * If `path` is the plan's first page and is not stored, requests it together with the next pages,
 * and stores the responses. Returns the result for `path`, or DI_OK if it sent no request.
 */
enum di_err stored_pages_fill(struct stored_pages *s, const struct page_plan *plan,
                              struct slice path, struct oneshot *client, const struct addr *peer,
                              int64_t deadline_us);

#endif
