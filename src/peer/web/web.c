/* Queues the requests for pages, limits them, and answers them. Workers, and its two threads. */
#include "p2pdi/peer/web/web.h"

#include "page_cache.h"
#include "pages.h"
#include "writer.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/heap.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/html/site.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/common/service/service.h"
#include "p2pdi/library/store/library.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define QUEUE_MAX 16
#define PAGE_MAX ((size_t)16 << 20)
#define UNSENT_MAX ((uint64_t)64 << 20) /* bytes of pages that wait for slow clients */
#define TRIM_US (2 * CLOCK_US_PER_S)    /* after so long without a request, memory is given back */

/*
 * Each address has an allowance of time, which grows back as time passes. A request takes from it the
 * time that its answer needed, and COST_US besides. Addresses with the same hash share one.
 */
#define ALLOWANCES 256
#define ALLOWANCE_US (3 * CLOCK_US_PER_S)
#define COST_US (20 * CLOCK_US_PER_MS)
/* Limit on the charge for one answer, so that a slow one does not lock out its client. */
#define CHARGE_MAX_US (2 * CLOCK_US_PER_S)

struct job {
    struct service *service;
    struct server_token token;
    struct addr remote;
    struct page_request visit;
    int64_t asked_us;
    struct wire_request wire; /* its slices point into the message */
    char message[];
};

/* A thread with its queue. */
struct lane {
    struct web *web;
    struct writer writer;
    /* Guarded by the lock of struct web. */
    struct cond wake;
    struct thread thread;
    struct job *queue[QUEUE_MAX];
    size_t first, count;
};

/* Only the thread of LANE_OTHERS asks other peers. */
enum { LANE_LOCAL, LANE_OTHERS, LANES };

struct web {
    struct web_parts with;
    struct page_cache kept;
    _Atomic(uint64_t) unsent_bytes;
    struct lane lanes[LANES];

    struct lock lock; /* guards what follows */
    bool stop;
    int64_t full_us[ALLOWANCES]; /* when each allowance is full again */
};

static int64_t *allowance_locked(struct web *w, const struct addr *remote, int64_t now_us)
{
    /* A host may have all the addresses of an IPv6 network. */
    size_t len = addr_is_ipv4(remote) ? sizeof remote->ip : sizeof remote->ip / 2;
    int64_t *full_us = &w->full_us[hash_bytes(remote->ip, len) % ALLOWANCES];
    *full_us = DI_MAX(*full_us, now_us);
    return full_us;
}

static bool is_cacheable(const struct page_request *v)
{
    return v->route->write == read_page && v->hit[0] == '\0';
}

static void free_job(struct job *job)
{
    number_set_fini(&job->visit.rfcs);
    free(job);
}

/* ---- the threads ----------------------------------------------------------------------------- */

static void answer_failure(const struct job *job, enum di_err err)
{
    struct wire_fault fault;
    struct buf answer;
    if (err == DI_NOT_FOUND)
        wire_fault_set(&fault, 404, "this peer has no information about that RFC");
    else if (err == DI_CANCELLED)
        wire_fault_set(&fault, 503, "the request would take too long to process");
    else if (err == DI_BUSY || err == DI_CORRUPT)
        wire_fault_set(&fault, 503, "the library is still being scanned; try again in a second");
    else if (err == DI_LIMIT)
        wire_fault_set(&fault, 500, "the page would be too long");
    else
        wire_fault_set(&fault, 500, "cannot read the library or its search index: %s",
                       di_err_text(err));
    buf_init(&answer, WIRE_HEAD_MAX);
    service_error_format(&answer, &job->wire, &fault);
    service_respond(job->service, job->token, &job->remote, &answer, NULL);
}

static void answer(struct lane *l, const struct job *job)
{
    const struct route *route = job->visit.route;
    struct service_page *page = NULL;
    struct written made = {0};
    int64_t time_us = timeout_scaled(l->writer.asks_others ? WAIT_CALL : WAIT_PAGE);
    buf_init(&made.page, PAGE_MAX);
    enum di_err err = writer_write(&l->writer, &job->visit, job->asked_us + time_us, &made);
    /* Only the pages that show a text write their own body for a 404. */
    const bool has_own_404 =
        err == DI_NOT_FOUND && (route->needs & NEEDS_TEXT) && made.page.len > 0;
    if (err == DI_OK || has_own_404) {
        page = shared_body_new(&made.page, &l->web->unsent_bytes);
        if (page == NULL)
            err = DI_NOMEM;
    }
    if (page != NULL) {
        struct shared_body_meta *about = shared_body_get_meta(page);
        shared_body_set_headers(about, shared_body_text(page), HTML_POLICY);
        about->is_not_found = err == DI_NOT_FOUND;
        if (is_cacheable(&job->visit) && made.is_of_own_text)
            page_cache_put(&l->web->kept, job->visit.rfc, &made.text, page);
        service_respond_page(job->service, job->token, &job->remote, &job->wire, route->type, page);
    } else {
        answer_failure(job, err);
    }
    shared_body_unref(page);
    buf_fini(&made.page);
}

static void run(void *arg)
{
    struct lane *l = arg;
    struct web *w = l->web;
    int64_t trim_us = 0;
    lock_acquire(&w->lock);
    while (!w->stop || l->count > 0) {
        if (l->count > 0) {
            struct job *job = l->queue[l->first];
            l->first = (l->first + 1) % QUEUE_MAX;
            l->count--;
            lock_release(&w->lock);
            int64_t began_us = clock_mono_us();
            answer(l, job);
            int64_t now_us = clock_mono_us(), took_us = now_us - began_us;
            lock_acquire(&w->lock);
            *allowance_locked(w, &job->remote, now_us) += DI_MIN(took_us, CHARGE_MAX_US);
            free_job(job);
            trim_us = now_us + TRIM_US;
        } else if (trim_us == 0) {
            cond_wait(&l->wake, &w->lock);
        } else if (!cond_wait_until(&l->wake, &w->lock, trim_us)) {
            trim_us = 0;
            lock_release(&w->lock);
            page_cache_clear(&w->kept);
            heap_trim();
            lock_acquire(&w->lock);
        }
    }
    lock_release(&w->lock);
}

/* ---- workers --------------------------------------------------------------------------------- */

/* Copies the request. Returns NULL if there is no memory. Takes v->rfcs in any case. */
static struct job *new_job(const struct service_request *q, struct page_request *v)
{
    struct wire_fault fault;
    struct job *job = malloc(sizeof *job + q->message.n);
    if (job == NULL) {
        number_set_fini(&v->rfcs);
        return NULL;
    }
    *job = (struct job){.service = q->service,
                        .remote = *server_conn_remote(q->conn),
                        .visit = *v,
                        .asked_us = q->now_us};
    memcpy(job->message, q->message.p, q->message.n);
    if (wire_request_parse(job->message, q->message.n, &job->wire, &fault) != 0)
        assert(false); /* the same bytes were parsed before */
    job->wire.accepted_encodings = q->wire->accepted_encodings;
    if (v->route->needs & NEEDS_ORIGIN)
        route_read_origin(q->message, &job->visit);
    return job;
}

/* Queues the request and parks its connection, or says in fault why not. Takes v->rfcs. */
static void queue_job(struct lane *l, struct service_request *q, struct page_request *v,
                      struct wire_fault *fault)
{
    struct web *w = l->web;
    struct job *job = new_job(q, v);
    const char *name = l->writer.asks_others ? "web-others" : "web";
    lock_acquire(&w->lock);
    int64_t *full_us = allowance_locked(w, server_conn_remote(q->conn), q->now_us);
    if (l->count == QUEUE_MAX || *full_us - q->now_us > ALLOWANCE_US) {
        wire_fault_set(fault, 429, "too many requests; try again in a second");
    } else if (job == NULL || w->stop || atomic_load(&w->unsent_bytes) > UNSENT_MAX ||
               (!l->thread.started && thread_start(&l->thread, name, run, l) != DI_OK)) {
        wire_fault_set(fault, 503, "cannot generate the page right now; try again in a second");
    } else {
        *full_us += COST_US;
        service_close_if_requested(q->conn, q->wire);
        job->token = server_conn_park(q->conn);
        l->queue[(l->first + l->count++) % QUEUE_MAX] = job;
        job = NULL;
        cond_signal(&l->wake);
    }
    lock_release(&w->lock);
    if (job != NULL)
        free_job(job);
}

static struct lane *choose_lane(struct web *w, const struct page_request *v, bool has_text)
{
    const struct peer_config *cfg = &w->with.env->cfg;
    const unsigned needs = v->route->needs;
    const bool needs_others = (needs & NEEDS_OTHERS) && (!has_text || (needs & NEEDS_LATER));
    if (!needs_others || v->is_of_peer)
        return &w->lanes[LANE_LOCAL];
    const bool has_server = cfg->rs_count > 0 || cfg->rs_names != NULL;
    return &w->lanes[has_server ? LANE_OTHERS : LANE_LOCAL];
}

/* Sends a cached page, or queues the request. Takes v->rfcs. */
static void serve_visit(struct web *w, struct service_request *q, struct page_request *v,
                        struct wire_fault *fault)
{
    struct library *lib = w->with.env->library;
    const struct library_doc *doc = lib != NULL ? library_get(lib, v->rfc, LIBRARY_TXT) : NULL;
    struct service_page *page = NULL;
    if (doc != NULL && is_cacheable(v))
        page = page_cache_get(&w->kept, v->rfc, &doc->sha256);
    struct lane *lane = choose_lane(w, v, doc != NULL);
    library_doc_unref(doc);
    if (page == NULL) {
        queue_job(lane, q, v, fault);
        return;
    }
    service_send_page(q, v->route->type, page);
    shared_body_unref(page);
    number_set_fini(&v->rfcs);
}

/* Has this peer a search index, or does the request need none? */
static bool can_answer(const struct web *w, const struct page_request *v)
{
    if (w->with.indexer != NULL || (v->route->needs & NEEDS_ONLY_CARDS))
        return true;
    return !(v->route->needs & NEEDS_INDEX) && v->rfcs.count == 0;
}

bool web_serve(struct web *w, struct service_request *q)
{
    struct wire_fault fault;
    struct page_request v;
    bool is_page = route_find(q->wire->target, q->wire->query, &v, &fault) && can_answer(w, &v);
    /* A tunnel serves only the JSON pages, for other peers. */
    if (is_page && server_conn_is_tunnel(q->conn)) {
        is_page = strcmp(v.route->type, "application/json") == 0;
        v.is_of_peer = true;
    }
    if (is_page && fault.status == 0)
        serve_visit(w, q, &v, &fault);
    else
        number_set_fini(&v.rfcs);
    if (!is_page)
        return false;
    if (fault.status == 302)
        service_send_redirect(q, fault.text);
    else if (fault.status != 0)
        service_send_error(q, fault.status, fault.text);
    return true;
}

/* ---- start and stop -------------------------------------------------------------------------- */

enum di_err web_new(const struct web_parts *parts, struct web **out)
{
    struct web *w = calloc(1, sizeof *w);
    if (w == NULL)
        return DI_NOMEM;
    w->with = *parts;
    page_cache_init(&w->kept);
    lock_init(&w->lock);
    for (struct lane *l = w->lanes; l < w->lanes + LANES; l++) {
        l->web = w;
        l->writer = (struct writer){.with = &w->with, .asks_others = l == &w->lanes[LANE_OTHERS]};
        cond_init(&l->wake);
    }
    *out = w;
    return DI_OK;
}

void web_stop(struct web *w)
{
    if (w == NULL)
        return;
    for (struct lane *l = w->lanes; l < w->lanes + LANES; l++) {
        atomic_store(&l->writer.stop, true);
        lock_acquire(&w->lock);
        w->stop = true;
        cond_signal(&l->wake);
        lock_release(&w->lock);
        thread_join(&l->thread);
    }
}

void web_free(struct web *w)
{
    if (w == NULL)
        return;
    for (struct lane *l = w->lanes; l < w->lanes + LANES; l++)
        cond_fini(&l->wake);
    page_cache_fini(&w->kept);
    lock_fini(&w->lock);
    free(w);
}
