/*
 * Asks the peers how many documents they hold, and to whom they show pages. Their /metrics tell both.
 * The thread "census" asks only when a browser needs the answers; the request waits meanwhile.
 */
#include "internal.h"

#include "p2pdi/common/client/ask.h"
#include "p2pdi/common/client/at_once.h"

#include <stdlib.h>
#include <string.h>

#define FRESH_US (2 * CLOCK_US_PER_S) /* so long the answers are used */
#define ASK_US CLOCK_US_PER_S
#define WAITING_MAX 64
#define METRICS_MAX ((size_t)256 << 10)

struct waiting {
    struct net_token token;
    size_t len;
    char message[];
};

struct census {
    struct rs *rs;
    struct asker *asker;

    struct lock lock; /* guards what follows */
    struct cond wake;
    struct thread thread;
    struct waiting *waiting[WAITING_MAX];
    size_t waiting_count;
    struct census_answers answers;
    int64_t fresh_until_us;
    bool stop;
};

struct round {
    struct census_answers answers;
    struct asker *asker;
    int64_t deadline_us;
};

static bool add_peer(void *arg, const struct peer_record *r)
{
    struct census_answers *a = arg;
    if (r->reachable)
        a->at[a->count++] = (struct census_answer){.addr = r->addr};
    return a->count < CENSUS_MAX;
}

/* Reads the number behind a line's start, such as "\nname{labels} ". */
static bool read_metric(const struct buf *text, const char *start, uint32_t *out)
{
    const char *all = buf_bytes(text), *at = memmem(all, text->len, start, strlen(start));
    if (at == NULL)
        return false;
    struct slice rest = {at + strlen(start), text->len - (size_t)(at - all) - strlen(start)};
    return text_parse_u32(slice_split(rest, '\n', &rest), UINT32_MAX, out);
}

static void ask(void *arg, size_t i)
{
    struct round *r = arg;
    struct census_answer *a = &r->answers.at[i];
    uint32_t web = GATE_WEB_ALL;
    struct buf text;
    buf_init(&text, METRICS_MAX);
    if (asker_page(r->asker, &a->addr, SLICE("/metrics"), r->deadline_us, &text) == DI_OK) {
        a->has_answered =
            read_metric(&text, "\np2pdi_documents_held{role=\"peer\"} ", &a->documents);
        a->has_library = read_metric(&text, "\np2pdi_pages_for{role=\"peer\"} ", &web);
        a->web = web < GATE_WEB_OFF ? (enum gate_web)web : GATE_WEB_OFF;
    }
    buf_fini(&text);
}

static void ask_all(struct census *c, struct round *r)
{
    struct registry *g = c->rs->registry;
    *r = (struct round){.asker = c->asker, .deadline_us = clock_mono_us() + ASK_US};
    lock_acquire(&g->lock);
    struct registry_time t = registry_tick_locked(g);
    peer_index_walk(g->index, PEER_WALK_ACTIVE, t.mono_us, t.wall_s, add_peer, &r->answers);
    lock_release(&g->lock);
    at_once_run(&(struct at_once){.count = r->answers.count, .ask = ask, .arg = r});
}

static void run(void *arg)
{
    struct census *c = arg;
    struct round round;
    lock_acquire(&c->lock);
    while (!c->stop) {
        if (c->waiting_count == 0) {
            cond_wait(&c->wake, &c->lock);
        } else if (clock_mono_us() < c->fresh_until_us) {
            struct waiting *w = c->waiting[--c->waiting_count];
            lock_release(&c->lock);
            net_server_serve_again(c->rs->service.server, w->token,
                                   (struct slice){w->message, w->len});
            free(w);
            lock_acquire(&c->lock);
        } else {
            lock_release(&c->lock);
            ask_all(c, &round);
            lock_acquire(&c->lock);
            c->answers = round.answers;
            c->fresh_until_us = clock_mono_us() + FRESH_US;
        }
    }
    lock_release(&c->lock);
}

bool census_makes_wait(struct census *c, struct service_request *q)
{
    struct waiting *w = NULL;
    lock_acquire(&c->lock);
    if (clock_mono_us() >= c->fresh_until_us && c->waiting_count < WAITING_MAX &&
        (c->thread.started || thread_start(&c->thread, "census", run, c) == DI_OK))
        w = malloc(sizeof(*w) + q->message.n);
    if (w != NULL) {
        w->len = q->message.n;
        memcpy(w->message, q->message.p, w->len);
        w->token = net_conn_park(q->conn);
        c->waiting[c->waiting_count++] = w;
        cond_signal(&c->wake);
    }
    lock_release(&c->lock);
    return w != NULL;
}

void census_copy(struct census *c, struct census_answers *out)
{
    lock_acquire(&c->lock);
    *out = c->answers;
    lock_release(&c->lock);
}

enum di_err census_new(struct rs *rs, struct census **out)
{
    struct census *c = calloc(1, sizeof(*c));
    enum di_err err = c == NULL ? DI_NOMEM : asker_new(NULL, NULL, &c->asker);
    if (err != DI_OK) {
        free(c);
        return err;
    }
    c->rs = rs;
    lock_init(&c->lock);
    cond_init(&c->wake);
    *out = c;
    return DI_OK;
}

void census_free(struct census *c)
{
    if (c == NULL)
        return;
    asker_cancel(c->asker);
    lock_acquire(&c->lock);
    c->stop = true;
    cond_signal(&c->wake);
    lock_release(&c->lock);
    thread_join(&c->thread);
    for (size_t i = 0; i < c->waiting_count; i++)
        free(c->waiting[i]);
    asker_free(c->asker);
    cond_fini(&c->wake);
    lock_fini(&c->lock);
    free(c);
}
