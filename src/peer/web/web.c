/* Queues the requests for pages, limits them, and answers them. Workers, and the thread "web". */
#include "p2pdi/peer/web/web.h"

#include "routes.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/service/service.h"
#include "p2pdi/library/search/indexer.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#define QUEUE_MAX 16
#define ANSWER_US (3 * CLOCK_US_PER_S) /* from the request to its answer */
#define PAGE_MAX ((size_t)16 << 20)
#define NICE 5
#define TRIM_US (2 * CLOCK_US_PER_S) /* after so long without a request, memory is given back */

/*
 * Each address has an allowance of time, which grows back as time passes. A request takes from it the
 * time that its answer needed, and COST_US besides. Addresses with the same hash share one.
 */
#define ALLOWANCES 256
#define ALLOWANCE_US (3 * CLOCK_US_PER_S)
#define COST_US (20 * CLOCK_US_PER_MS)

struct job {
    struct service *service;
    struct net_token token;
    struct addr remote;
    struct wire_request wire; /* without its slices */
    struct visit visit;
    int64_t deadline_us;
};

struct web {
    struct search_place place;
    struct indexer *indexer;
    _Atomic(bool) stop;
    int64_t deadline_us; /* of the job under way; only for the thread */

    struct lock lock; /* guards what follows */
    struct cond wake;
    struct thread thread;
    struct job *queue[QUEUE_MAX];
    size_t first, count;
    int64_t full_us[ALLOWANCES]; /* when each is whole again */
};

static int64_t *allowance_locked(struct web *w, const struct addr *remote, int64_t now_us)
{
    /* A host may have all the addresses of an IPv6 network. */
    size_t len = addr_is_ipv4(remote) ? sizeof remote->ip : sizeof remote->ip / 2;
    int64_t *full_us = &w->full_us[hash_bytes(remote->ip, len) % ALLOWANCES];
    *full_us = *full_us > now_us ? *full_us : now_us;
    return full_us;
}

static void free_job(struct job *job)
{
    number_set_fini(&job->visit.rfcs);
    free(job);
}

/* ---- the thread ------------------------------------------------------------------------------ */

static bool is_over(void *arg)
{
    struct web *w = arg;
    return atomic_load(&w->stop) || clock_mono_us() > w->deadline_us;
}

/* Opens the files anew for each page: another process may have replaced them, and a peer rests. */
static enum di_err write_page(struct web *w, const struct visit *v, struct buf *out)
{
    struct page_source from = {0};
    enum di_err err = cards_open(&w->place, CARDS_INDEX | CARDS_ERRATA, &from.search.cards);
    if (err == DI_OK)
        err = fulltext_open(from.search.cards, &from.search.fulltext);
    if (err == DI_OK) {
        from.is_indexing =
            indexer_is_behind(w->indexer) || !fulltext_is_complete(from.search.fulltext);
        err = v->route->write(v, &from, out);
    }
    if (from.is_indexing || err == DI_CORRUPT)
        indexer_hurry(w->indexer);
    fulltext_close(from.search.fulltext);
    cards_close(from.search.cards);
    if (err == DI_NOT_FOUND && from.is_indexing)
        return DI_BUSY;
    return err != DI_OK ? err : buf_status(out);
}

static void answer_failure(const struct job *job, enum di_err err)
{
    struct wire_fault fault;
    struct buf answer;
    if (err == DI_NOT_FOUND)
        wire_fault_set(&fault, 404, "nothing is known here about that RFC");
    else if (err == DI_CANCELLED)
        wire_fault_set(&fault, 503, "the answer would take too long");
    else if (err == DI_BUSY || err == DI_CORRUPT)
        wire_fault_set(&fault, 503, "the library is being indexed");
    else
        wire_fault_set(&fault, 500, "the index cannot be read: %s", di_err_text(err));
    buf_init(&answer, WIRE_HEAD_MAX);
    service_error_format(&answer, &job->wire, &fault);
    service_answer(job->service, job->token, &job->remote, &answer, NULL);
}

static void answer(struct web *w, const struct job *job)
{
    struct service_page *page = NULL;
    struct buf text;
    buf_init(&text, PAGE_MAX);
    w->deadline_us = job->deadline_us;
    enum di_err err = is_over(w) ? DI_CANCELLED : write_page(w, &job->visit, &text);
    if (err == DI_OK && (page = service_page_new(&text, NULL)) == NULL)
        err = DI_NOMEM;
    if (err == DI_OK)
        service_answer_page(job->service, job->token, &job->remote, &job->wire,
                            job->visit.route->type, page);
    else
        answer_failure(job, err);
    service_page_unref(page);
    buf_fini(&text);
}

static void run(void *arg)
{
    struct web *w = arg;
    int64_t trim_us = 0;
    thread_be_nice(NICE);
    lock_acquire(&w->lock);
    while (!atomic_load(&w->stop)) {
        if (w->count > 0) {
            struct job *job = w->queue[w->first];
            w->first = (w->first + 1) % QUEUE_MAX;
            w->count--;
            lock_release(&w->lock);
            int64_t began_us = clock_mono_us();
            answer(w, job);
            int64_t now_us = clock_mono_us();
            lock_acquire(&w->lock);
            *allowance_locked(w, &job->remote, now_us) += now_us - began_us;
            free_job(job);
            trim_us = now_us + TRIM_US;
        } else if (trim_us == 0) {
            cond_wait(&w->wake, &w->lock);
        } else if (!cond_wait_until(&w->wake, &w->lock, trim_us)) {
            trim_us = 0;
            lock_release(&w->lock);
            (void)malloc_trim(0);
            lock_acquire(&w->lock);
        }
    }
    lock_release(&w->lock);
}

/* ---- workers --------------------------------------------------------------------------------- */

/* Takes the job and parks its connection, or returns false and says why not. */
static bool queue_job(struct web *w, struct service_request *q, struct job *job,
                      struct wire_fault *fault)
{
    lock_acquire(&w->lock);
    int64_t *full_us = allowance_locked(w, &job->remote, q->now_us);
    if (w->count == QUEUE_MAX || *full_us - q->now_us > ALLOWANCE_US) {
        wire_fault_set(fault, 429, "too many questions: ask again in a second");
    } else if (!w->thread.started && thread_start(&w->thread, "web", run, w) != DI_OK) {
        wire_fault_set(fault, 503, "no thread could be started");
    } else {
        *full_us += COST_US;
        service_close_if_asked(q->conn, q->wire);
        job->token = net_conn_park(q->conn);
        w->queue[(w->first + w->count++) % QUEUE_MAX] = job;
        cond_signal(&w->wake);
    }
    lock_release(&w->lock);
    return fault->status == 0;
}

bool web_serve(struct web *w, struct service_request *q)
{
    const struct wire_request *r = q->wire;
    struct wire_fault fault;
    struct job *job = w != NULL ? calloc(1, sizeof *job) : NULL;
    if (job == NULL)
        return false;
    job->service = q->service;
    job->remote = *net_conn_remote(q->conn);
    job->deadline_us = q->now_us + ANSWER_US;
    job->wire = (struct wire_request){.form = r->form,
                                      .method = r->method,
                                      .http_minor = r->http_minor,
                                      .close = r->close,
                                      .accept = r->accept};
    bool is_page = route_find(r->target, r->query, &job->visit, &fault);
    if (is_page && fault.status == 0 && queue_job(w, q, job, &fault))
        return true;
    if (is_page)
        service_send_error(q, fault.status, fault.text);
    free_job(job);
    return is_page;
}

enum di_err web_new(const char *state, const char *library, struct indexer *indexer,
                    struct web **out)
{
    struct web *w = calloc(1, sizeof *w);
    if (w == NULL)
        return DI_NOMEM;
    w->place = (struct search_place){state, library, is_over, w};
    w->indexer = indexer;
    lock_init(&w->lock);
    cond_init(&w->wake);
    *out = w;
    return DI_OK;
}

void web_free(struct web *w)
{
    if (w == NULL)
        return;
    atomic_store(&w->stop, true);
    lock_acquire(&w->lock);
    cond_broadcast(&w->wake);
    lock_release(&w->lock);
    thread_join(&w->thread);
    for (size_t i = 0; i < w->count; i++)
        free_job(w->queue[(w->first + i) % QUEUE_MAX]);
    lock_fini(&w->lock);
    cond_fini(&w->wake);
    free(w);
}
