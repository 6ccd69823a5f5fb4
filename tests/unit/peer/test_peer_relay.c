/* What saves a class bytes besides the documents: relayed bodies, and news as numbers. */
/* ld: -Wl,--wrap=system_poll,--wrap=clock_mono_us,--wrap=relay_download_body,--wrap=compressed_begin_relayed */
#include "../../../src/peer/download/download_state.h"
#include "../../../src/peer/peer_impl.h"
#include "../../support/test.h"
#include "../canned.h"
#include "../peer_world.h"
#include "../waited.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/library/compressed/compressed.h"
#include "p2pdi/peer/relay/relay.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DOCUMENTS 600 /* their index is long enough to be relayed */
#define TEXT_SIZE 300

static struct client_env sink;
static thread_local int64_t skipped_us;
static _Atomic(bool) is_body_dropped;
static _Atomic(unsigned) bodies_missed;
static _Atomic(bool) stalls_after_caching, has_cached;

int64_t __real_clock_mono_us(void);
int64_t __wrap_clock_mono_us(void);
int64_t __wrap_clock_mono_us(void)
{
    return __real_clock_mono_us() + skipped_us;
}

enum di_err __real_relay_download_body(void *relay, const struct relayed_body *body,
                                       struct buf *out);
enum di_err __wrap_relay_download_body(void *relay, const struct relayed_body *body,
                                       struct buf *out);
enum di_err __wrap_relay_download_body(void *relay, const struct relayed_body *body,
                                       struct buf *out)
{
    struct relayed_body other = *body;
    if (is_body_dropped) { /* the holder has nothing of that name */
        other.sha256 = (struct sha256){0};
        bodies_missed++;
    }
    return __real_relay_download_body(relay, &other, out);
}

typeof(compressed_begin_relayed) __real_compressed_begin_relayed, __wrap_compressed_begin_relayed;
struct compressed *__wrap_compressed_begin_relayed(struct compressed_cache *c,
                                                   const struct sha256 *name, size_t len,
                                                   struct slice first)
{
    struct compressed *body = __real_compressed_begin_relayed(c, name, len, first);
    has_cached = true;
    while (stalls_after_caching)
        clock_retry_sleep();
    return body;
}

static void start_holder(struct node *n, uint32_t documents)
{
    node_init(n, "holder");
    n->compress = PEER_COMPRESS_ALWAYS;
    for (uint32_t rfc = 1; rfc <= documents; rfc++)
        node_write(n, rfc, rfc, TEXT_SIZE);
    node_start(n, &world);
    node_join(n);
    assert_int_equal(peer_wait_rfcs(n->peer, documents, WORLD_WAIT_US), DI_OK);
}

static void start_receiver(struct node *n, const char *name)
{
    node_init(n, name);
    node_start(n, &world);
    node_join(n);
}

static bool has_traced(struct node *n, const char *text)
{
    lock_acquire(&n->lock);
    const bool has =
        n->trace.len > 0 && memmem(buf_bytes(&n->trace), n->trace.len, text, strlen(text)) != NULL;
    lock_release(&n->lock);
    return has;
}

static void forget_trace(struct node *n)
{
    lock_acquire(&n->lock);
    buf_clear(&n->trace);
    lock_release(&n->lock);
}

static struct client *send_request(const struct node *to, struct wire_request request)
{
    const int64_t until_us = clock_mono_us() + WORLD_WAIT_US;
    struct client *c = NULL;
    assert_int_equal(client_open(&sink, peer_addr(to->peer), CALL_BUFFER, NULL, until_us, &c),
                     DI_OK);
    assert_int_equal(client_request(c, request, until_us), DI_OK);
    return c;
}

/* Closes the connection, so the slices of the head are gone. */
static struct wire_response take_head(struct client *c)
{
    struct wire_response head;
    assert_int_equal(client_read_head(c, &head, clock_mono_us() + WORLD_WAIT_US), DI_OK);
    client_close(c);
    return head;
}

/* Asks for the index as a peer that listens at that port; 0: one that takes no relayed body. */
static struct client *request_index(const struct node *holder, uint16_t port)
{
    return send_request(holder, (struct wire_request){.method = WIRE_GET_INDEX,
                                                      .is_scope_own = true,
                                                      .accepted_encodings = WIRE_ZSTD,
                                                      .has_port = port != 0,
                                                      .port = port});
}

static struct wire_response ask_for_index(const struct node *holder, uint16_t port)
{
    return take_head(request_index(holder, port));
}

static struct client *ask_for_range(const struct node *n, const struct sha256 *name, uint64_t first,
                                    unsigned wait_s)
{
    char hex[SHA256_HEX_SIZE];
    sha256_format(name, hex);
    return send_request(n, (struct wire_request){.method = WIRE_GET_COMPANION,
                                                 .target = slice_of(hex),
                                                 .range = {WIRE_RANGE_FROM_TO, first, first + 99},
                                                 .wait_s = wait_s});
}

static void get_index(struct node *n)
{
    const struct rfc_range some = {1, 300};
    struct peer_result result;
    assert_int_equal(
        peer_get(n->peer, &(struct get_request){.ranges = &some, .range_count = 1}, &result),
        DI_OK);
    assert_int_equal(result.done_count, 300);
}

TEST_WITH(a_peer_passes_on_the_index_that_it_gets, world_setup, world_teardown)
{
    struct node holder, a;
    start_holder(&holder, DOCUMENTS);
    start_receiver(&a, "a");
    assert_int_equal(ask_for_index(&holder, 0).relayed_len, 0);
    const struct wire_response first = ask_for_index(&holder, peer_addr(a.peer)->port);
    assert_int_equal(first.relayed_len, ask_for_index(&holder, 0).content_length);
    assert_null(first.location.p);

    assert_int_equal(take_head(ask_for_range(&a, &first.relayed_sha256, 0, 0)).status, 404);
    struct client *early = ask_for_range(&a, &first.relayed_sha256, 0, WIRE_WAIT_MAX_S);
    WAIT_UNTIL(has_traced(&a, "Wait: 60"));
    get_index(&a);
    assert_int_equal(take_head(early).range_total, first.relayed_len);
    assert_int_equal(
        take_head(ask_for_range(&a, &first.relayed_sha256, first.relayed_len, 0)).status, 416);
    node_fini(&a);
    node_fini(&holder);
}

TEST_WITH(the_next_peer_gets_the_index_from_the_previous_one, world_setup, world_teardown)
{
    struct node holder, a, b;
    start_holder(&holder, DOCUMENTS);
    start_receiver(&a, "a");
    get_index(&a);
    start_receiver(&b, "b");
    /* That get may have taken long enough for the chain to end. */
    (void)ask_for_index(&holder, peer_addr(a.peer)->port);
    forget_trace(&a);
    get_index(&b);
    assert_true(has_traced(&a, "GET Companion"));
    node_fini(&b);
    node_fini(&a);
    node_fini(&holder);
}

TEST_WITH(a_holder_does_not_relay_what_another_peer_has_put_under_that_name, world_setup,
          world_teardown)
{
    struct node holder;
    start_holder(&holder, DOCUMENTS);
    struct compressed_cache *cache = holder.peer->compressed;
    const struct wire_response first = ask_for_index(&holder, 4000);
    struct compressed *body = compressed_get(cache, &first.relayed_sha256, CODING_IDENTITY);
    compressed_evict(cache, body);
    compressed_unref(body);

    body = compressed_begin_relayed(cache, &first.relayed_sha256, first.relayed_len, SLICE(""));
    assert_int_equal(ask_for_index(&holder, 4001).content_length, first.relayed_len);
    while (compressed_filled_bytes(body) < first.relayed_len)
        compressed_append(body, SLICE("x"));
    assert_int_equal(ask_for_index(&holder, 4002).content_length, first.relayed_len);
    compressed_unref(body);
    node_fini(&holder);
}

TEST_WITH(peers_that_ask_at_the_same_moment_all_join_the_chain, world_setup, world_teardown)
{
    struct node holder;
    start_holder(&holder, DOCUMENTS);
    /* The listener itself answers a request that has waited for the scan, and it must not stall. */
    assert_int_equal(peer_wait_scanned(holder.peer), DI_OK);
    has_cached = false;
    stalls_after_caching = true;
    struct client *first = request_index(&holder, 4000);
    WAIT_UNTIL(has_cached);

    const struct wire_response second = ask_for_index(&holder, 4001);
    stalls_after_caching = false;
    assert_int_not_equal(take_head(first).relayed_len, 0);
    assert_int_not_equal(second.relayed_len, 0);
    node_fini(&holder);
}

/* A previous peer that sends these bytes to its first client, and then ends its side. */
struct previous {
    int fd;
    struct buf answer;
    bool was_asked;
};

static void answer_once(void *arg)
{
    struct previous *p = arg;
    char ignored[4096];
    const int fd = accept(p->fd, NULL, NULL);
    if (fd < 0)
        return;
    p->was_asked = true;
    (void)send(fd, buf_bytes(&p->answer), p->answer.len, MSG_NOSIGNAL);
    if (p->answer.len > 0)
        (void)shutdown(fd, SHUT_WR);
    while (recv(fd, ignored, sizeof ignored, 0) > 0)
        continue;
    (void)close(fd);
}

static struct addr listen_on_loopback(int *fd)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    *fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(*fd, (struct sockaddr *)&at, len), 0);
    assert_int_equal(listen(*fd, 1), 0);
    assert_int_equal(getsockname(*fd, (struct sockaddr *)&at, &len), 0);
    return addr_ipv4(127, 0, 0, 1, ntohs(at.sin_port));
}

static bool may_ask(void *is_listed, const struct addr *peer)
{
    (void)peer;
    return *(const bool *)is_listed;
}

static void on_arrived(void *arg)
{
    (void)arg;
}

TEST_WITH(what_the_previous_peer_does_not_bring_comes_from_the_holder, world_setup, world_teardown)
{
    static const struct {
        bool is_listed;
        int status;    /* 0: it is silent */
        unsigned sent; /* percent of the body, all of it wrong */
    } rows[] = {{false, 0, 0}, {true, 0, 0}, {true, 404, 0}, {true, 206, 50}, {true, 206, 100}};
    struct node holder;
    start_holder(&holder, DOCUMENTS);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct wire_response head = ask_for_index(&holder, 4000);
        bool is_listed = rows[i].is_listed;
        struct relay_context relay = {&sink, NULL, may_ask, on_arrived, &is_listed};
        struct previous previous = {0};
        const struct relayed_body body = {.sha256 = head.relayed_sha256,
                                          .len = head.relayed_len,
                                          .holder = *peer_addr(holder.peer),
                                          .previous_requester = listen_on_loopback(&previous.fd),
                                          .deadline_us = INT64_MAX};
        struct thread thread = {0};
        struct sha256 digest;
        struct buf got;
        buf_init(&previous.answer, SIZE_MAX);
        if (rows[i].status != 0)
            buf_printf(&previous.answer,
                       "P2P-DI/1.0 %d X\r\nContent-Range: bytes 0-%zu/%zu\r\n"
                       "Content-Length: %zu\r\n\r\n%*s",
                       rows[i].status, body.len - 1, body.len, body.len,
                       (int)(body.len * rows[i].sent / 100), "");
        assert_int_equal(thread_start(&thread, "previous", answer_once, &previous), DI_OK);
        assert_int_equal(compressed_cache_new(WIRE_RELAYED_MAX, &relay.cache), DI_OK);
        buf_init(&got, body.len);

        if (is_listed && rows[i].status == 0)
            timeout_set_factor(2);
        assert_int_equal(relay_download_body(&relay, &body, &got), DI_OK);
        assert_true(timeout_read_factor());
        sha256_of(buf_bytes(&got), got.len, &digest);
        assert_true(sha256_equal(&digest, &body.sha256));
        struct compressed *kept = compressed_get(relay.cache, &body.sha256, CODING_IDENTITY);
        assert_memory_equal(compressed_bytes(kept).p, buf_bytes(&got), body.len);
        assert_int_equal(sink.list_total_bytes + sink.list_received_bytes, 0);

        if (!is_listed)
            (void)shutdown(previous.fd, SHUT_RDWR);
        thread_join(&thread);
        assert_int_equal(previous.was_asked, is_listed);
        compressed_unref(kept);
        compressed_cache_free(relay.cache);
        buf_fini(&got);
        buf_fini(&previous.answer);
        (void)close(previous.fd);
    }
    node_fini(&holder);
}

static void let_nine_seconds_pass(void *arg)
{
    (void)arg;
    skipped_us += 9 * CLOCK_US_PER_S;
}

#define ONE_BYTE(at)                                                                               \
    P "206 X" E "Content-Range: bytes " #at "-" #at "/99" E "Content-Length: 1" E E "x"

TEST(a_holder_that_sends_a_byte_in_each_answer_gains_no_time)
{
    struct relay_context relay = {&sink, NULL, may_ask, let_nine_seconds_pass, NULL};
    struct canned holder;
    struct buf got;
    canned_start(&holder);
    canned_say(&holder, WIRE_GET_COMPANION, ONE_BYTE(0) ONE_BYTE(1), NULL);
    assert_int_equal(compressed_cache_new(WIRE_RELAYED_MAX, &relay.cache), DI_OK);
    buf_init(&got, 99);
    timeout_set_factor(1);
    waited_us = 0;
    const struct relayed_body body = {.len = 99, .holder = holder.addr, .deadline_us = INT64_MAX};
    const enum di_err err = relay_download_body(&relay, &body, &got);
    const int64_t took_us = skipped_us;
    skipped_us = 0;
    assert_int_equal(err, DI_TIMEOUT);
    assert_true(took_us > timeout_scaled(WAIT_CALL));
    assert_int_equal(waited_us, 0);
    buf_fini(&got);
    compressed_cache_free(relay.cache);
    canned_stop(&holder);
    assert_true(timeout_read_factor());
}

TEST_WITH(a_companion_that_the_holder_has_dropped_comes_without_relaying, world_setup,
          world_teardown)
{
    struct node holder, a;
    struct buf index;
    struct sha256 title = {0};
    char hex[SHA256_HEX_SIZE];
    buf_init(&index, SIZE_MAX);
    buf_append_str(&index, "(CREATED ON: 01/02/2020.)\n\n");
    for (unsigned rfc = 1; rfc <= 900; rfc++) { /* long enough to be relayed, even compressed */
        sha256_of(&rfc, sizeof rfc, &title);
        sha256_format(&title, hex);
        buf_printf(&index, "%04u %s. A. Author. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n", rfc,
                   hex);
    }
    node_init(&holder, "holder");
    holder.compress = PEER_COMPRESS_ALWAYS;
    node_write(&holder, 1, 1, TEXT_SIZE);
    help_write_file(holder.dir, "rfc-index.txt", buf_bytes(&index), index.len);
    node_start(&holder, &world);
    node_join(&holder);
    assert_int_equal(peer_wait_scanned(holder.peer), DI_OK);
    start_receiver(&a, "a");

    is_body_dropped = true;
    assert_int_equal(node_get_all(&a).missing_companion_mask, 0);
    is_body_dropped = false;
    assert_true(bodies_missed > 0);
    buf_fini(&index);
    node_fini(&a);
    node_fini(&holder);
}

static void give_dictionary(const struct node *n, struct slice text, char hex[SHA256_HEX_SIZE])
{
    struct sha256 name;
    sha256_of(text.p, text.n, &name);
    sha256_format(&name, hex);
    compressed_set_dictionary(n->peer->compressed, DICTIONARY_OWN, compressed_copy(&name, text));
}

TEST_WITH(a_later_download_does_not_ask_for_a_dictionary_that_was_replaced, world_setup,
          world_teardown)
{
    char first[SHA256_HEX_SIZE], second[SHA256_HEX_SIZE];
    struct node holder, a;
    start_holder(&holder, DOCUMENTS);
    give_dictionary(&holder, SLICE("the first dictionary"), first);
    start_receiver(&a, "a");
    get_index(&a);
    assert_true(has_traced(&a, first));

    /* As after some minutes. */
    compressed_set_dictionary(a.peer->compressed, DICTIONARY_RECEIVED, NULL);
    lock_acquire(&a.peer->downloads->lock);
    a.peer->downloads->next_dictionary_fetch_us = 0;
    lock_release(&a.peer->downloads->lock);
    give_dictionary(&holder, SLICE("the second dictionary"), second);
    assert_int_equal(node_get_all(&a).done_count, DOCUMENTS - 300);
    struct compressed *got = compressed_dictionary(a.peer->compressed, DICTIONARY_RECEIVED);
    assert_non_null(got);
    assert_true(slice_equal(compressed_bytes(got), SLICE("the second dictionary")));
    compressed_unref(got);
    node_fini(&a);
    node_fini(&holder);
}

TEST(the_digest_of_numbers_has_the_size_and_the_hash_of_each_edition)
{
    const uint8_t bytes[40] = {[6] = 1, [7] = 2};
    struct sha256_stream editions;
    struct sha256 got, wanted;
    sha256_start(&editions);
    wire_numbers_delta_hash(&editions, &(struct rfc_attrs){.size_bytes = 0x102});
    sha256_finish(&editions, &got);
    sha256_of(bytes, sizeof bytes, &wanted);
    assert_true(sha256_equal(&got, &wanted));
}

struct holding_of {
    const struct addr *holder;
    uint32_t rfc;
    uint64_t size_bytes; /* 0: it is not known to have that document */
};

static bool find_holding(void *arg, const struct rfc_entry *e)
{
    struct holding_of *h = arg;
    if (e->rfc == h->rfc && !e->is_own && e->holder.port == h->holder->port)
        h->size_bytes = e->size_bytes;
    return true;
}

/* Waits until n knows that the holder has the document, or has lost it. Returns its size. */
static uint64_t await_news(struct node *n, const struct node *holder, uint32_t rfc, bool has_it)
{
    const int64_t until_us = clock_mono_us() + WORLD_WAIT_US;
    for (;;) {
        struct holding_of h = {peer_addr(holder->peer), rfc, 0};
        peer_walk_index(n->peer, find_holding, &h);
        if ((h.size_bytes > 0) == has_it)
            return h.size_bytes;
        assert_true(clock_mono_us() < until_us);
        (void)poll(NULL, 0, 10);
    }
}

TEST_WITH(news_are_numbers_unless_they_need_more, world_setup, world_teardown)
{
    struct node holder, other, watcher;
    char path[300];
    start_holder(&holder, 3);
    start_receiver(&other, "other");
    node_write(&other, 9, 9, TEXT_SIZE);
    start_receiver(&watcher, "watcher");
    peer_watch(watcher.peer);
    const uint64_t size = await_news(&watcher, &holder, 1, true);
    (void)await_news(&watcher, &other, 9, true);

    forget_trace(&watcher);
    assert_int_equal(node_get(&other, 1, NULL).done_count, 1);
    assert_int_equal(await_news(&watcher, &other, 1, true), size);
    assert_false(has_traced(&watcher, "<<RFC\tTitle"));

    node_write(&other, 2, 77, (size_t)10 * TEXT_SIZE); /* another edition than the known one */
    assert_true(await_news(&watcher, &other, 2, true) > 2 * size);
    assert_true(has_traced(&watcher, "<<RFC\tTitle"));
    node_write(&other, 4, 4, TEXT_SIZE); /* none is known */
    (void)await_news(&watcher, &other, 4, true);
    snprintf(path, sizeof path, "%s/rfc1.txt", other.dir);
    assert_int_equal(unlink(path), 0);
    (void)await_news(&watcher, &other, 1, false);
    node_fini(&watcher);
    node_fini(&other);
    node_fini(&holder);
}
