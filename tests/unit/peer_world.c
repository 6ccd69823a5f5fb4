/* See peer_world.h. */
#include "peer_world.h"

#include "../support/send_copy.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/net/identity.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/service/service.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/front/console/event_format.h"

#include "../support/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct addr any_port(void)
{
    return addr_ipv4(127, 0, 0, 1, 0);
}

void world_start(struct world *w)
{
    char why[256];
    signal(SIGPIPE, SIG_IGN);
    help_make_dir(w->rs_dir, "rs");
    struct rs_config cfg = {.listen_addr = any_port(), .state_dir = w->rs_dir, .worker_count = 2};
    if (rs_start(&cfg, &w->rs, why) != DI_OK)
        fail_msg("rs: %s", why);
    w->rs_addr = *rs_addr(w->rs);
}

void world_stop(struct world *w)
{
    rs_stop(w->rs);
    w->rs = NULL;
    net_identity_forget(); /* the next test may get the same ports */
}

struct world world;

int world_setup(void **state)
{
    (void)state;
    world_start(&world);
    return 0;
}

int world_teardown(void **state)
{
    (void)state;
    world_stop(&world);
    return 0;
}

/* ---- nodes ----------------------------------------------------------------------------------- */

static void on_event(void *arg, const struct peer_event *ev)
{
    struct node *n = arg;
    if (n->view != NULL)
        peer_view_on_event(n->view, ev);
    lock_acquire(&n->lock);
    assert_true(ARRAY_ROOM(n->seen, n->count, n->cap));
    struct seen *s = &n->seen[n->count++];
    *s = (struct seen){.ev = *ev};
    for (size_t i = 0; ev->attempts != NULL && i < ev->count && i < WORLD_TRIED; i++)
        s->tried[i] = ev->attempts[i];
    snprintf(s->what, sizeof(s->what), "%s", ev->what == NULL ? "" : ev->what);
    snprintf(s->why, sizeof(s->why), "%s", ev->why == NULL ? "" : ev->why);
    cond_broadcast(&n->cond);
    lock_release(&n->lock);
}

static void on_trace(void *arg, bool received, const struct addr *remote, const char *bytes,
                     size_t len)
{
    struct node *n = arg;
    (void)remote;
    lock_acquire(&n->lock);
    buf_append_str(&n->trace, received ? "<<" : ">>");
    buf_append(&n->trace, bytes, len);
    lock_release(&n->lock);
}

void node_init(struct node *n, const char *name)
{
    char state[64];
    *n = (struct node){0};
    snprintf(state, sizeof(state), "%s.state", name);
    help_make_dir(n->dir, name);
    help_make_dir(n->state_root, state);
    lock_init(&n->lock);
    cond_init(&n->cond);
    buf_init(&n->trace, (size_t)16 << 20);
}

static char *make_document(uint32_t rfc, uint64_t seed, size_t size, size_t *len)
{
    char title[40];
    snprintf(title, sizeof(title), "Document %u <&>", rfc);
    return help_document(rfc, title, seed, size, len);
}

void node_write(struct node *n, uint32_t rfc, uint64_t seed, size_t size)
{
    char name[32];
    size_t len = 0;
    char *bytes = make_document(rfc, seed, size, &len);
    snprintf(name, sizeof(name), "rfc%u.txt", rfc);
    help_write_file(n->dir, name, bytes, len);
    free(bytes);
}

bool node_holds(struct node *n, uint32_t rfc, uint64_t seed, size_t size)
{
    char path[300];
    size_t len = 0;
    char *bytes = make_document(rfc, seed, size, &len);
    char *there = malloc(len + 1);
    snprintf(path, sizeof(path), "%s/rfc%u.txt", n->dir, rfc);
    FILE *f = fopen(path, "rb");
    size_t got = f == NULL ? 0 : fread(there, 1, len + 1, f);
    bool same = f != NULL && got == len && memcmp(bytes, there, len) == 0;
    if (f != NULL)
        fclose(f);
    free(there);
    free(bytes);
    return same;
}

void node_start(struct node *n, const struct world *w)
{
    char why[256];
    if (state_dir_open(n->state_root, "peer", &n->state, why) != DI_OK)
        fail_msg("state: %s", why);
    struct peer_config cfg = {
        .rs = {w->rs_addr},
        .rs_count = 1,
        .listen_addr = any_port(),
        .library = n->dir,
        .state_dir = &n->state,
        .worker_count = 2,
        .compress = n->compress,
        .up_rate = n->up_rate,
        .wifi = n->wifi,
        .download_threads = n->downloads,
        .down_rate = n->down_rate,
        .is_download_only = n->only_downloads,
        .addon = n->addon,
        .seed = 1,
        .on_event = on_event,
        .trace = on_trace,
        .arg = n,
    };
    if (peer_start(&cfg, &n->peer, why) != DI_OK)
        fail_msg("peer: %s", why);
}

void node_stop(struct node *n)
{
    peer_stop(n->peer);
    n->peer = NULL;
    state_dir_close(&n->state);
}

void node_fini(struct node *n)
{
    if (n->peer != NULL)
        node_stop(n);
    free(n->seen);
    buf_fini(&n->trace);
    cond_fini(&n->cond);
    lock_fini(&n->lock);
}

uint64_t node_cookie(struct node *n)
{
    uint64_t cookie = 0;
    WAIT_UNTIL(state_cookie_load(&n->state, 0, &cookie) == DI_OK);
    return cookie;
}

struct peer_result node_get(struct node *n, uint32_t rfc, const struct addr *from)
{
    struct rfc_range range = {rfc, rfc};
    struct get_request what = {.ranges = &range, .range_count = 1, .has_from = from != NULL};
    struct peer_result result;
    if (from != NULL)
        what.from = *from;
    assert_int_equal(peer_get(n->peer, &what, &result), DI_OK);
    return result;
}

struct peer_result node_get_all(struct node *n)
{
    struct get_request what = {.wants_all = true};
    struct peer_result result;
    assert_int_equal(peer_get(n->peer, &what, &result), DI_OK);
    return result;
}

static size_t count_locked(struct node *n, enum peer_event_kind kind, uint32_t rfc,
                           struct seen *last)
{
    size_t count = 0;
    for (size_t i = 0; i < n->count; i++) {
        const struct seen *s = &n->seen[i];
        if (s->ev.kind != kind || (rfc != 0 && s->ev.rfc != rfc))
            continue;
        count++;
        if (last != NULL)
            *last = *s;
    }
    return count;
}

size_t node_drop(struct node *n, uint32_t first, uint32_t last)
{
    return peer_cancel_downloads(n->peer, &(struct rfc_range){first, last}, 1, &(bool){false});
}

size_t node_seen(struct node *n, enum peer_event_kind kind, uint32_t rfc, struct seen *last)
{
    lock_acquire(&n->lock);
    size_t count = count_locked(n, kind, rfc, last);
    lock_release(&n->lock);
    return count;
}

void node_join(struct node *n)
{
    assert_int_equal(peer_register(n->peer, WORLD_WAIT_US), DI_OK);
}

static const char *const event_names[] = {
#define X(KIND, name, ...) [PEER_EV_##KIND] = (name),
    PEER_EVENT_MAP(X)
#undef X
};

void node_wait(struct node *n, enum peer_event_kind kind, uint32_t rfc, size_t count)
{
    int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;
    lock_acquire(&n->lock);
    while (count_locked(n, kind, rfc, NULL) < count) {
        if (!cond_wait_until(&n->cond, &n->lock, deadline_us))
            fail_msg("waited in vain for %zu of the event '%s' (RFC %u); %zu came", count,
                     event_names[kind], rfc, count_locked(n, kind, rfc, NULL));
    }
    lock_release(&n->lock);
}

/* ---- fakes ------------------------------------------------------------------------------------ */

static void fake_index(struct fake *f, struct server_conn *c)
{
    struct buf rows, out;
    struct wire_index_row row = {
        .rfc = f->rfc,
        .ttl_s = 7200,
        .holder = f->addr,
        .size_bytes = f->size,
        .sha256 = f->sha256,
        .title = "A fake's",
    };
    buf_init(&rows, 1 << 20);
    buf_init(&out, 1 << 20);
    wire_index_header_format(&rows);
    for (; row.rfc <= f->rfc + f->more; row.rfc++)
        wire_index_row_format(&rows, &row);
    if (f->manner == FAKE_WRONG_ROWS)
        buf_append_str(&rows, "90001\tnothing more\n");
    wire_head_begin(&out, WIRE_FRAMED, 200);
    wire_head_field(&out, "Index-Version", "1.1");
    wire_head_field_u64(&out, "Content-Length", rows.len);
    wire_head_end(&out);
    buf_append(&out, buf_bytes(&rows), rows.len);
    server_conn_send_buf(c, &out);
    buf_fini(&rows);
}

/* Sends a head for the document, and the first `sent` of its `len` bytes. */
static void fake_send(const struct fake *f, struct server_conn *c, int status, const char *fields,
                      const char *bytes, size_t len, size_t sent)
{
    char hex[SHA256_HEX_SIZE];
    struct buf head;
    buf_init(&head, 1000);
    sha256_format(&f->sha256, hex);
    wire_head_begin(&head, WIRE_FRAMED, status);
    if (f->manner != FAKE_WRONG_STATUS)
        wire_head_field(&head, "SHA-256", hex);
    buf_append_str(&head, fields);
    wire_head_field_u64(&head, "Content-Length", len);
    wire_head_end(&head);
    server_conn_send_buf(c, &head);
    if (sent > 0)
        send_copy(c, bytes, sent);
}

static void fake_compressed(const struct fake *f, struct server_conn *c)
{
    size_t size = f->size;
    struct buf body;
    if (f->manner == FAKE_ZSTD_SHORT)
        size--;
    else if (f->manner == FAKE_ZSTD_BOMB)
        size += (size_t)20 << 20;
    char *text = calloc(1, size);
    assert_non_null(text);
    memcpy(text, f->document, size < f->size ? size : f->size);
    buf_init(&body, (size_t)64 << 20);
    assert_int_equal(coding_encode(CODING_ZSTD, 1, text, size, &body), DI_OK);
    if (f->manner == FAKE_ZSTD_LONG)
        buf_append_char(&body, 'x');
    size_t len = f->manner == FAKE_ZSTD_CUT ? body.len - 5 : body.len;
    bool breaks_off = f->manner == FAKE_ZSTD_DIES || f->manner == FAKE_ZSTD_STALLS;
    fake_send(f, c, 200,
              f->manner == FAKE_ZSTD_DICTIONARY ? "Content-Encoding: zstd-dictionary\r\n"
                                                : "Content-Encoding: zstd\r\n",
              buf_bytes(&body), len, breaks_off ? f->bytes : len);
    if (f->manner == FAKE_ZSTD_DIES)
        server_conn_close_after_send(c);
    buf_fini(&body);
    free(text);
}

static void fake_refuse(const struct fake *f, struct server_conn *c)
{
    struct buf out;
    struct wire_fault fault;
    buf_init(&out, 1000);
    wire_fault_set(&fault, f->manner == FAKE_BUSY ? 503 : 404, "not now");
    wire_error_format(&out, WIRE_FRAMED, &fault);
    server_conn_send_buf(c, &out);
    if (f->manner != FAKE_LACKS)
        server_conn_close_after_send(c);
}

static void fake_document(struct fake *f, struct server_conn *c, const struct wire_request *q)
{
    char range[100] = "";
    uint64_t first = 0, len = f->size;
    f->zstd_asked += (q->accepted_encodings & WIRE_ZSTD) != 0;
    if (q->accepted_encodings & WIRE_ZSTD && f->manner >= FAKE_ZSTD && q->rfc == f->rfc) {
        fake_compressed(f, c);
        return;
    }
    if (f->manner == FAKE_ZSTD_DIES) {
        server_conn_close_after_send(c);
        return;
    }
    int status = wire_range_apply(&q->range, f->size, &first, &len);
    if (first > 0 || len > 1) /* otherwise it is only asked whether it has the document */
        f->range_first = (size_t)first;
    bool is_kept = f->manner == FAKE_WRONG_ROWS && !q->has_port;
    if (f->manner == FAKE_BUSY || f->manner == FAKE_LACKS || q->rfc != f->rfc || is_kept) {
        fake_refuse(f, c);
        return;
    }
    if (status == 206)
        snprintf(range, sizeof(range), "Content-Range: bytes %ju-%ju/%zu\r\n", (uintmax_t)first,
                 (uintmax_t)(first + len - 1), f->size);
    char *bytes = malloc((size_t)len + 1);
    assert_non_null(bytes);
    memcpy(bytes, f->document + first, (size_t)len);
    if (f->manner == FAKE_LIES)
        bytes[len / 2] = (char)(bytes[len / 2] ^ 1);
    size_t sent = (size_t)len, until = f->bytes > first ? f->bytes - (size_t)first : 0;
    if ((f->manner == FAKE_DIES || f->manner == FAKE_STALLS) && until < sent)
        sent = until;
    fake_send(f, c, status, range, bytes, (size_t)len, sent);
    if (f->manner == FAKE_DIES)
        server_conn_close_after_send(c);
    free(bytes);
}

static void fake_serve(void *ctx, struct server_conn *c, const char *message, size_t len)
{
    struct fake *f = ctx;
    struct wire_request q = {0};
    struct wire_fault fault = {0};
    if (wire_request_parse(message, len, &q, &fault) != 0) {
        server_conn_close_after_send(c);
    } else if (q.method == WIRE_GET_INDEX && q.limit > 0) { /* as if its index were long */
        static const char refusal[] = "P2P-DI/1.0 416 Range Not Satisfiable\r\n\r\n";
        send_copy(c, refusal, sizeof(refusal) - 1);
    } else if (q.method == WIRE_GET_INDEX) {
        if (f->index_requests++ == 0)
            f->index_port = server_conn_remote(c)->port;
        while (f->keeps_index)
            usleep(1000);
        fake_index(f, c);
    } else if (q.method == WIRE_GET_RFC) {
        const size_t number = q.has_port ? ++f->document_requests : 0; /* 0: a look, no download */
        if (number == 1)
            f->document_port = server_conn_remote(c)->port;
        while (number > f->answers_max)
            usleep(1000);
        fake_document(f, c, &q);
    }
}

static void fake_register(const struct fake *f, const struct world *w)
{
    char text[100];
    size_t len = 0;
    snprintf(text, sizeof(text), "REGISTER P2P-DI/1.0\r\nPort: %u\r\nConnection: close\r\n\r\n",
             f->addr.port);
    char *answer = raw_exchange(&w->rs_addr, text, &len);
    assert_non_null(strstr(answer, " 200 "));
    free(answer);
}

void fake_start(struct fake *f, const struct world *w, enum fake_manner manner, uint32_t rfc,
                uint64_t seed, size_t size)
{
    fake_start_at(f, w, manner, 0, rfc, seed, size);
}

static void fake_open(struct fake *f, const struct world *w, uint64_t seed, size_t size)
{
    static const struct server_callbacks service = {
        .find_frame = service_frame_request,
        .serve = fake_serve,
        .write_refusal = service_format_refusal,
    };
    struct server_config cfg = {
        .listen_addr = any_port(),
        .worker_count = 2,
        .message_max_bytes = WIRE_HEAD_MAX,
        .thread_prefix = "fake",
    };
    char why[160];
    f->document = make_document(f->rfc, seed, size, &f->size);
    sha256_of(f->document, f->size, &f->sha256);
    assert_int_equal(server_start(&cfg, &service, f, &f->stats, &f->server, why), DI_OK);
    f->addr = *server_addr(f->server);
    fake_register(f, w);
}

void fake_start_at(struct fake *f, const struct world *w, enum fake_manner manner, size_t bytes,
                   uint32_t rfc, uint64_t seed, size_t size)
{
    *f = (struct fake){.manner = manner, .bytes = bytes, .rfc = rfc, .answers_max = SIZE_MAX};
    fake_open(f, w, seed, size);
}

void fake_start_held(struct fake *f, const struct world *w, enum fake_manner manner,
                     size_t answers_max, uint32_t rfc, uint64_t seed, size_t size)
{
    *f = (struct fake){.manner = manner, .rfc = rfc, .answers_max = answers_max};
    fake_open(f, w, seed, size);
}

void fake_stop(struct fake *f)
{
    server_stop(f->server, 0);
    server_free(f->server);
    free(f->document);
}

char *raw_exchange(const struct addr *to, const char *bytes, size_t *len)
{
    char chunk[16384], *text = NULL;
    struct net_stream *s = NULL;
    struct buf all;
    size_t got = 0;
    int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;
    buf_init(&all, (size_t)64 << 20);
    assert_int_equal(net_stream_open(to, deadline_us, NULL, &s), DI_OK);
    assert_int_equal(net_stream_send(s, bytes, strlen(bytes), deadline_us), DI_OK);
    while (net_stream_recv(s, chunk, sizeof(chunk), &got, clock_mono_us() + WORLD_WAIT_US) == DI_OK)
        buf_append(&all, chunk, got);
    net_stream_close(s);
    *len = all.len;
    buf_append_char(&all, '\0');
    assert_int_equal(buf_status(&all), DI_OK);
    return buf_detach(&all, &text, &got);
}
