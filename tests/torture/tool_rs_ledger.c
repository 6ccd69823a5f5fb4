/*
 * Many threads register at a registration server, register again and leave. A ledger keeps what the server
 * acknowledged. The server may be killed at any moment; afterwards its answers are compared with the ledger.
 *
 *   tool_rs_ledger THREADS PER_SECOND SEED
 *
 * Commands on standard input, each answered by one line that begins with its word:
 *   load PORT   begins with the server at that port of 127.0.0.1
 *   check PORT  after its death: compares what was touched since the last check
 *   all PORT    compares everything
 * Exits 1 with a line on standard error when the server forgot something, or refused.
 */
#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/client/client_env.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define THREADS_MAX 64
#define PORT_FIRST 1024
#define PORTS (65536 - PORT_FIRST)
#define PATIENCE_US (60 * CLOCK_US_PER_S)

enum state { ACTIVE, LEFT, EITHER }; /* EITHER: the server died before it answered */

/* The registry keeps one active record for an address: each entry has a port of its own. */
struct entry {
    uint64_t cookie;
    uint32_t peer;
    uint16_t port;
    enum state state;
    bool touched;
};

struct worker {
    struct thread thread;
    struct client *client; /* NULL: it could not connect */
    struct prng random;
    struct entry *entries;
    size_t count, room;
    size_t acknowledged;
};

static struct worker workers[THREADS_MAX];
static unsigned thread_count;
static int64_t period_us;
static struct addr rs;
static _Atomic(uint32_t) port_next;

static void die(const char *what, const char *why)
{
    (void)fprintf(stderr, "tool_rs_ledger: %s: %s\n", what, why);
    _Exit(1);
}

/* Sends one request and reads its answer. An error: the server is gone. */
static enum di_err call(struct client *c, enum wire_method method, const struct entry *e,
                        struct wire_response *out)
{
    int64_t deadline_us = clock_mono_us() + PATIENCE_US;
    struct wire_request q = {.form = WIRE_FRAMED,
                             .method = method,
                             .has_port = method == WIRE_REGISTER,
                             .port = e->port,
                             .has_cookie = e->cookie != 0,
                             .cookie = e->cookie};
    struct buf b;
    buf_init(&b, WIRE_HEAD_MAX);
    wire_request_format(&b, &q);
    enum di_err err = client_send(c, &b, deadline_us);
    buf_fini(&b);
    if (err == DI_OK)
        err = client_read_head(c, out, deadline_us);
    if (err == DI_OK)
        err = client_read(c, out->content_length, NULL, deadline_us);
    if (err == DI_TIMEOUT || err == DI_PROTOCOL)
        die(wire_method_name(method), di_err_text(err));
    return err;
}

static enum di_err connect_rs(struct client **out)
{
    static struct client_env no_sink;
    return client_open(&no_sink, &rs, WIRE_HEAD_MAX, NULL, clock_mono_us() + PATIENCE_US, out);
}

static void expect(int status, const struct wire_response *r, enum wire_method method)
{
    char why[40];
    (void)snprintf(why, sizeof(why), "answered with %d", r->status);
    if (r->status != status)
        die(wire_method_name(method), why);
}

/* ---- load ------------------------------------------------------------------------------------ */

static bool register_new(struct worker *w)
{
    struct wire_response r;
    struct entry e = {.port = (uint16_t)(PORT_FIRST + atomic_fetch_add(&port_next, 1)),
                      .state = ACTIVE,
                      .touched = true};
    if (call(w->client, WIRE_REGISTER, &e, &r) != DI_OK)
        return false;
    expect(200, &r, WIRE_REGISTER);
    e.cookie = r.cookie;
    e.peer = r.peer_id;
    if (!ARRAY_ROOM(w->entries, w->count, w->room))
        die("the ledger", "out of memory");
    w->entries[w->count++] = e;
    return true;
}

static bool change(struct worker *w)
{
    struct entry *e = &w->entries[prng_below(&w->random, w->count)];
    bool leave = e->state == ACTIVE && prng_below(&w->random, 2) == 0;
    enum wire_method method = leave ? WIRE_LEAVE : WIRE_REGISTER;
    enum state aim = leave ? LEFT : ACTIVE;
    struct wire_response r;

    e->touched = true;
    e->state = e->state == aim ? aim : EITHER;
    if (call(w->client, method, e, &r) != DI_OK)
        return false;
    expect(200, &r, method);
    if (!leave && (r.peer_id != e->peer || r.cookie != e->cookie))
        die("REGISTER", "came back as another peer");
    e->state = aim;
    return true;
}

static void sleep_until(int64_t at_us)
{
    int64_t left_us = at_us - clock_mono_us();
    struct timespec t = {.tv_sec = left_us / CLOCK_US_PER_S,
                         .tv_nsec = left_us % CLOCK_US_PER_S * 1000};
    if (left_us > 0)
        (void)nanosleep(&t, NULL);
}

/* A thread of the load. Ends when the server dies. */
static void run(void *arg)
{
    struct worker *w = arg;
    int64_t next_us = clock_mono_us() + (int64_t)prng_below(&w->random, (uint64_t)period_us);

    for (bool alive = w->client != NULL; alive;) {
        sleep_until(next_us);
        next_us += period_us;
        bool is_new = w->count == 0 || prng_below(&w->random, 2) == 0;
        alive =
            is_new && atomic_load(&port_next) < PORTS - THREADS_MAX ? register_new(w) : change(w);
        w->acknowledged += alive;
    }
    client_close(w->client);
}

/* Connects all threads before the caller hears of it, so that none connects to the next server. */
static void load(void)
{
    for (unsigned i = 0; i < thread_count; i++) {
        workers[i].client = NULL;
        if (connect_rs(&workers[i].client) != DI_OK)
            workers[i].client = NULL;
    }
    for (unsigned i = 0; i < thread_count; i++)
        if (thread_start(&workers[i].thread, "load", run, &workers[i]) != DI_OK)
            die("load", "no thread");
    (void)printf("load\n");
}

/* ---- the ledger ------------------------------------------------------------------------------ */

static void compare(struct client *c, struct entry *e)
{
    struct wire_response r;
    char why[100];

    if (call(c, WIRE_KEEP_ALIVE, e, &r) != DI_OK)
        die("KEEP-ALIVE", "the server does not answer");
    (void)snprintf(why, sizeof(why), "peer %u %s, KEEP-ALIVE is answered with %d", e->peer,
                   e->state == ACTIVE ? "registered"
                   : e->state == LEFT ? "left"
                                      : "was known",
                   r.status);
    if ((r.status != 200 && r.status != 404) || (e->state == ACTIVE && r.status != 200) ||
        (e->state == LEFT && r.status != 404))
        die("acknowledged and forgotten", why);
    e->state = r.status == 200 ? ACTIVE : LEFT;
    e->touched = false;
}

static int by_number(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return x < y ? -1 : x > y;
}

static void no_peer_twice(size_t count)
{
    uint32_t *peers = malloc((count + 1) * sizeof(*peers));
    size_t n = 0;
    if (peers == NULL)
        die("the ledger", "out of memory");
    for (unsigned i = 0; i < thread_count; i++)
        for (size_t k = 0; k < workers[i].count; k++)
            peers[n++] = workers[i].entries[k].peer;
    qsort(peers, n, sizeof(*peers), by_number);
    for (size_t i = 1; i < n; i++)
        if (peers[i] == peers[i - 1])
            die("the ledger", "two peers have the same number");
    free(peers);
}

static void check(const char *word, bool everything)
{
    struct client *c = NULL;
    size_t compared = 0, known = 0, acknowledged = 0;

    for (unsigned i = 0; i < thread_count; i++)
        thread_join(&workers[i].thread);
    if (connect_rs(&c) != DI_OK)
        die(word, "cannot connect");
    for (unsigned i = 0; i < thread_count; i++) {
        struct worker *w = &workers[i];
        known += w->count;
        acknowledged += w->acknowledged;
        for (size_t k = 0; k < w->count; k++) {
            if (!everything && !w->entries[k].touched)
                continue;
            compare(c, &w->entries[k]);
            compared++;
        }
    }
    client_close(c);
    if (everything)
        no_peer_twice(known);
    (void)printf("%s %zu compared, %zu records, %zu acknowledged\n", word, compared, known,
                 acknowledged);
}

int main(int argc, char **argv)
{
    char word[16];
    unsigned port;

    if (argc != 4)
        die("usage", "tool_rs_ledger THREADS PER_SECOND SEED");
    thread_count = (unsigned)strtoul(argv[1], NULL, 10);
    unsigned long rate = strtoul(argv[2], NULL, 10);
    if (thread_count == 0 || thread_count > THREADS_MAX || rate == 0)
        die("usage", "tool_rs_ledger THREADS PER_SECOND SEED");
    period_us = CLOCK_US_PER_S * thread_count / (int64_t)rate;
    for (unsigned i = 0; i < thread_count; i++)
        prng_seed(&workers[i].random, strtoull(argv[3], NULL, 10) + i);
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    while (scanf("%15s %u", word, &port) == 2) {
        rs = addr_ipv4(127, 0, 0, 1, (uint16_t)port);
        if (strcmp(word, "load") == 0)
            load();
        else
            check(word, strcmp(word, "all") == 0);
    }
    for (unsigned i = 0; i < thread_count; i++)
        free(workers[i].entries);
    return 0;
}
