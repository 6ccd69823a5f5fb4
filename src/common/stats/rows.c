/* Reference-counted strings, and tables of rows in copy-on-write chunks. */
#include "p2pdi/common/stats/rows.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

/*
 * Only the writer and the code that frees the chunk use `row_count`. The writer may append even to
 * a shared chunk, since a snapshot never reads rows beyond its own count.
 */
struct rows_chunk {
    _Atomic(uint32_t) refs;
    uint32_t row_count;
    alignas(max_align_t) unsigned char bytes[];
};

struct shared_text *shared_text_new(struct slice s)
{
    if (s.n >= UINT32_MAX)
        return NULL;

    struct shared_text *t = malloc(sizeof(*t) + s.n + 1);

    if (t == NULL)
        return NULL;
    atomic_init(&t->refs, 1);
    t->len = (uint32_t)s.n;
    if (s.n > 0)
        memcpy(t->str, s.p, s.n);
    t->str[s.n] = '\0';
    return t;
}

struct shared_text *shared_text_ref(struct shared_text *t)
{
    if (t != NULL)
        atomic_fetch_add_explicit(&t->refs, 1, memory_order_relaxed);
    return t;
}

void shared_text_unref(struct shared_text *t)
{
    if (t != NULL && atomic_fetch_sub_explicit(&t->refs, 1, memory_order_acq_rel) == 1)
        free(t);
}

const char *shared_text_str(const struct shared_text *t)
{
    return t == NULL ? "" : t->str;
}

static unsigned char *chunk_row(const struct rows *r, struct rows_chunk *c, size_t i)
{
    return c->bytes + i * r->type->row_size;
}

struct shared_text *row_text(const struct rows_type *t, const void *row, size_t i)
{
    struct shared_text *text;

    /* cppcheck-suppress pointerSize ; the row holds a pointer there */
    memcpy(&text, (const char *)row + t->text_offsets[i], sizeof(struct shared_text *));
    return text;
}

void row_set_text(const struct rows_type *t, void *row, size_t i, struct shared_text *text)
{
    /* cppcheck-suppress pointerSize ; the row holds a pointer there */
    memcpy((char *)row + t->text_offsets[i], &text, sizeof(struct shared_text *));
}

static void release_texts(const struct rows *r, const unsigned char *row)
{
    for (size_t i = 0; i < r->type->text_count; i++)
        shared_text_unref(row_text(r->type, row, i));
}

static struct rows_chunk *chunk_new(const struct rows *r)
{
    struct rows_chunk *c = malloc(sizeof(*c) + ROWS_PER_CHUNK * r->type->row_size);

    if (c != NULL) {
        atomic_init(&c->refs, 1);
        c->row_count = 0;
    }
    return c;
}

static void chunk_unref(const struct rows *r, struct rows_chunk *c)
{
    if (atomic_fetch_sub_explicit(&c->refs, 1, memory_order_acq_rel) != 1)
        return;
    for (size_t i = 0; i < c->row_count; i++)
        release_texts(r, chunk_row(r, c, i));
    free(c);
}

/* Clones chunk i if a snapshot shares it. */
static struct rows_chunk *chunk_unshare(struct rows *r, size_t i)
{
    struct rows_chunk *old = r->chunks[i];

    if (atomic_load_explicit(&old->refs, memory_order_acquire) == 1)
        return old;

    struct rows_chunk *c = chunk_new(r);

    if (c == NULL)
        return NULL;
    c->row_count = old->row_count;
    memcpy(c->bytes, old->bytes, old->row_count * r->type->row_size);
    for (size_t k = 0; k < c->row_count; k++)
        for (size_t t = 0; t < r->type->text_count; t++)
            shared_text_ref(row_text(r->type, chunk_row(r, c, k), t));
    r->chunks[i] = c;
    chunk_unref(r, old);
    return c;
}

void rows_init(struct rows *r, const struct rows_type *type)
{
    *r = (struct rows){.type = type};
}

void rows_clear(struct rows *r)
{
    for (size_t i = 0; i < r->chunk_count; i++)
        chunk_unref(r, r->chunks[i]);
    r->first_row_number += r->count;
    r->chunk_count = 0;
    r->count = 0;
    r->version++;
}

void rows_fini(struct rows *r)
{
    rows_clear(r);
    free(r->chunks);
    r->chunks = NULL;
    r->chunk_cap = 0;
}

const void *rows_at(const struct rows *r, size_t i)
{
    return chunk_row(r, r->chunks[i / ROWS_PER_CHUNK], i % ROWS_PER_CHUNK);
}

void *rows_edit(struct rows *r, size_t i)
{
    struct rows_chunk *c = chunk_unshare(r, i / ROWS_PER_CHUNK);

    if (c == NULL)
        return NULL;
    r->version++;
    return chunk_row(r, c, i % ROWS_PER_CHUNK);
}

void *rows_append(struct rows *r)
{
    if (r->count == r->chunk_count * ROWS_PER_CHUNK) {
        struct rows_chunk *c =
            ARRAY_ROOM(r->chunks, r->chunk_count, r->chunk_cap) ? chunk_new(r) : NULL;

        if (c == NULL)
            return NULL;
        r->chunks[r->chunk_count++] = c;
    }

    struct rows_chunk *c = r->chunks[r->chunk_count - 1];
    void *row = chunk_row(r, c, c->row_count);

    memset(row, 0, r->type->row_size);
    c->row_count++;
    r->count++;
    r->version++;
    return row;
}

bool rows_remove(struct rows *r, size_t i)
{
    size_t last = r->count - 1;
    struct rows_chunk *to = chunk_unshare(r, i / ROWS_PER_CHUNK);
    struct rows_chunk *from = to == NULL ? NULL : chunk_unshare(r, last / ROWS_PER_CHUNK);

    if (from == NULL)
        return false;

    unsigned char *removed = chunk_row(r, to, i % ROWS_PER_CHUNK);

    release_texts(r, removed);
    if (i != last)
        memcpy(removed, chunk_row(r, from, last % ROWS_PER_CHUNK), r->type->row_size);
    from->row_count--;
    r->count--;
    r->version++;
    if (from->row_count == 0)
        chunk_unref(r, r->chunks[--r->chunk_count]);
    return true;
}

void rows_drop_front(struct rows *r, size_t max)
{
    while (r->count >= max + ROWS_PER_CHUNK) {
        chunk_unref(r, r->chunks[0]);
        r->chunk_count--;
        memmove(r->chunks, r->chunks + 1, r->chunk_count * sizeof(struct rows_chunk *));
        r->count -= ROWS_PER_CHUNK;
        r->first_row_number += ROWS_PER_CHUNK;
        r->version++;
    }
}

enum di_err rows_snapshot(const struct rows *r, struct rows *out)
{
    *out = *r;
    out->chunk_cap = r->chunk_count;
    out->chunks = NULL;
    if (r->chunk_count == 0)
        return DI_OK;
    out->chunks = malloc(r->chunk_count * sizeof(struct rows_chunk *));
    if (out->chunks == NULL) {
        rows_init(out, r->type);
        return DI_NOMEM;
    }
    for (size_t i = 0; i < r->chunk_count; i++) {
        out->chunks[i] = r->chunks[i];
        atomic_fetch_add_explicit(&r->chunks[i]->refs, 1, memory_order_relaxed);
    }
    return DI_OK;
}

#define SMALL_TABLE_ROWS 500
#define SHARE 200                 /* scans of a large table take at most 1/SHARE of the time */
#define STALE_US INT64_C(2000000) /* SHARE_STALE applies once the last scan is this old */
#define SHARE_STALE 10            /* scans of a stale table may take 1/SHARE_STALE of the time */

bool rows_is_scan_due(size_t count, int64_t age_us, int64_t cost_us)
{
    return count < SMALL_TABLE_ROWS ||
           age_us >= cost_us * (age_us < STALE_US ? SHARE : SHARE_STALE);
}
