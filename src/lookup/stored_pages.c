/* Requests a peer's pages ahead of their use, and stores them. Runs on the threads "fanout N". */
#include "stored_pages.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/number_set.h"
#include "p2pdi/common/client/http_pages.h"
#include "p2pdi/lookup/results/notes_batch.h"

#include <stdio.h>
#include <stdlib.h>

#define FEW_PAGES 16 /* any peer can easily answer this many pipelined requests */

void page_kind_write_path(enum page_kind kind, uint32_t rfc, char out[REMOTE_PATH_SIZE])
{
    if (kind == PAGE_KIND_INFO)
        (void)snprintf(out, REMOTE_PATH_SIZE, "/info/%u.json?own", rfc);
    else
        (void)snprintf(out, REMOTE_PATH_SIZE, "/notes/%u.json", rfc);
}

void stored_pages_drop(struct stored_pages *s)
{
    while (s->first != NULL) {
        struct stored_page *page = s->first;
        s->first = page->next;
        buf_fini(&page->body);
        free(page);
    }
    s->size_bytes = 0;
}

const struct stored_page *stored_pages_find(const struct stored_pages *s, struct slice path)
{
    const struct stored_page *page = s->first;
    while (page != NULL && !slice_equal(slice_of(page->path), path))
        page = page->next;
    return page;
}

/* Stores a response, unless it is a temporary error or there is no room. Takes `body`. */
static void store_page(struct stored_pages *s, enum page_kind kind, uint32_t rfc, enum di_err err,
                       struct buf *body)
{
    const bool is_final = err == DI_OK || err == DI_NOT_FOUND;
    struct stored_page *page = NULL;
    if (is_final && s->size_bytes < 2 * PAGE_RESPONSE_MAX)
        page = malloc(sizeof *page);
    if (page == NULL) {
        buf_fini(body);
        return;
    }
    *page = (struct stored_page){.next = s->first, .err = err, .body = *body};
    page_kind_write_path(kind, rfc, page->path);
    s->first = page;
    s->size_bytes += sizeof *page + page->body.len;
}

static bool is_stored(const struct stored_pages *s, enum page_kind kind, uint32_t rfc)
{
    char path[REMOTE_PATH_SIZE];
    page_kind_write_path(kind, rfc, path);
    return stored_pages_find(s, slice_of(path)) != NULL;
}

/* ---- one request for each page --------------------------------------------------------------- */

static enum di_err fetch_pipelined(struct stored_pages *s, const struct page_plan *plan,
                                   struct oneshot *client, const struct addr *peer,
                                   int64_t deadline_us)
{
    char paths[PAGE_PLAN_MAX][REMOTE_PATH_SIZE];
    struct http_page pages[PAGE_PLAN_MAX];
    struct buf bodies[PAGE_PLAN_MAX];
    size_t count = plan->count, accepted = 0;
    /* A peer parses a text for each info page, and all responses share one deadline. */
    if (plan->kind == PAGE_KIND_INFO)
        count = DI_MIN(count, (size_t)FEW_PAGES);
    if (s->window > 0)
        count = DI_MIN(count, s->window);
    for (size_t i = 0; i < count; i++) {
        page_kind_write_path(plan->kind, plan->rfcs[i], paths[i]);
        buf_init(&bodies[i], PAGE_RESPONSE_MAX);
        pages[i] = (struct http_page){.path = slice_of(paths[i]), .body = &bodies[i]};
    }
    const enum di_err err = oneshot_pages(client, peer, pages, count, deadline_us);
    for (size_t i = 0; i < count; i++) {
        if (pages[i].err != DI_BUSY)
            accepted++;
        store_page(s, plan->kind, plan->rfcs[i], pages[i].err, &bodies[i]);
    }
    if (accepted < count)
        s->window = DI_MAX(accepted / 2, (size_t)1);
    else if (s->window > 0)
        s->window++;
    return err;
}

/* ---- one request for many notes -------------------------------------------------------------- */

static void store_notes(void *pages, uint32_t rfc, struct slice notes)
{
    struct buf body;
    buf_init(&body, PAGE_RESPONSE_MAX);
    buf_append(&body, notes.p, notes.n);
    store_page(pages, PAGE_KIND_NOTES, rfc, buf_status(&body), &body);
}

static enum di_err fetch_notes_batch(struct stored_pages *s, const struct page_plan *plan,
                                     struct oneshot *client, const struct addr *peer,
                                     int64_t deadline_us)
{
    struct number_set rfcs = {0};
    struct buf path, response;
    for (size_t i = 0; i < plan->count; i++)
        (void)number_set_add(&rfcs, plan->rfcs[i]);
    buf_init(&path, WIRE_HEAD_MAX);
    buf_init(&response, PAGE_RESPONSE_MAX);
    buf_append_str(&path, "/notes.json?rfcs=");
    number_set_format(&rfcs, &path);
    const enum di_err err = oneshot_page(client, peer, buf_slice(&path), deadline_us, &response);
    if (err == DI_OK)
        notes_batch_split(buf_slice(&response), &rfcs, store_notes, s);
    buf_fini(&response);
    buf_fini(&path);
    number_set_fini(&rfcs);
    return err;
}

/* ---- choosing the requests ------------------------------------------------------------------- */

enum di_err stored_pages_fill(struct stored_pages *s, const struct page_plan *plan,
                              struct slice path, struct oneshot *client, const struct addr *peer,
                              int64_t deadline_us)
{
    struct page_plan missing = {.kind = plan->kind};
    char first_path[REMOTE_PATH_SIZE];
    page_kind_write_path(plan->kind, plan->rfcs[0], first_path);
    if (plan->count == 0 || !slice_equal(path, slice_of(first_path)) ||
        stored_pages_find(s, path) != NULL)
        return DI_OK;
    if (s->size_bytes > PAGE_RESPONSE_MAX)
        stored_pages_drop(s);
    for (size_t i = 0; i < plan->count; i++)
        if (!is_stored(s, plan->kind, plan->rfcs[i]))
            missing.rfcs[missing.count++] = plan->rfcs[i];
    /*
     * A batch fails if its response would exceed PAGE_RESPONSE_MAX, as it can with many errata, or
     * if the peer does not support batches. Single pages then still work. For a few pages, the
     * attempt is not worth a round trip.
     */
    if (plan->kind == PAGE_KIND_NOTES && missing.count > FEW_PAGES && !s->has_batch_failed) {
        const enum di_err err = fetch_notes_batch(s, &missing, client, peer, deadline_us);
        if (err == DI_BUSY || err == DI_TIMEOUT || err == DI_CANCELLED ||
            stored_pages_find(s, path) != NULL)
            return err;
        s->has_batch_failed = true;
    }
    return fetch_pipelined(s, &missing, client, peer, deadline_us);
}
