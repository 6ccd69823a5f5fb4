/*
 * Downloads a body with pipelined range requests from the previous peer in a chain, and falls back
 * to the holder. Runs on the thread that queried the holder.
 */
#include "p2pdi/peer/relay/relay.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/library/compressed/compressed.h"

/*
 * The smallest range that we request. A peer sends a range only once it has all of it, so each peer
 * in the chain adds the transfer time of one range as latency.
 */
#define PIECE_MIN ((size_t)4 << 10)
#define PIECES_MAX 64
/*
 * How many seconds the previous peer in the chain may fall behind RATE_MIN. The connect timeout
 * must be much shorter, or a firewall at one peer would send all later peers to the holder.
 */
#define LAG_MAX_S 2
#define RATE_MIN 100000 /* minimum bytes/s expected from the previous peer in the chain */

/* One attempt to download a relayed body. */
struct relay_download {
    const struct relay_context *relay;
    const struct relayed_body *body;
    struct compressed *cache_entry;
    struct sliding_deadline
        sliding_deadline;      /* checks the sender's speed across all its responses */
    int64_t next_report_us;    /* when the next progress report is due */
    bool is_from_previous;     /* the previous peer in the chain is sending, not the holder */
    int64_t previous_start_us; /* when the download from the previous peer began */
};

/* Requests all missing bytes of the body at once, as ranges of `piece` bytes. */
static enum di_err request_remaining(const struct relay_download *r, struct client *c, size_t piece)
{
    const size_t len = r->body->len;
    char name[SHA256_HEX_SIZE];
    struct buf out;
    sha256_format(&r->body->sha256, name);
    buf_init(&out, (size_t)PIECES_MAX * WIRE_HEAD_MAX);
    for (size_t at = compressed_filled_bytes(r->cache_entry); at < len; at += piece) {
        const struct wire_request q = {
            .method = WIRE_GET_COMPANION,
            .target = slice_of(name),
            .range = {WIRE_RANGE_FROM_TO, at, DI_MIN(at + piece, len) - 1},
            .wait_s = LAG_MAX_S};
        wire_request_format(&out, &q);
    }
    const enum di_err err = client_send(c, &out, clock_mono_us() + timeout_scaled(WAIT_CALL));
    buf_fini(&out);
    return err;
}

/*
 * Returns the deadline for the next bytes. The holder gets as much time as for any response, but
 * the previous peer in the chain must keep up with RATE_MIN.
 */
static int64_t next_deadline_us(const struct relay_download *r)
{
    if (!r->is_from_previous)
        return DI_MIN(r->sliding_deadline.deadline_us, r->body->deadline_us);
    const int64_t sent_us =
        (int64_t)compressed_filled_bytes(r->cache_entry) * CLOCK_US_PER_S / RATE_MIN;
    return DI_MIN(r->previous_start_us + LAG_MAX_S * CLOCK_US_PER_S + sent_us,
                  r->body->deadline_us);
}

static enum di_err receive_piece(struct relay_download *r, struct client *c)
{
    struct client_env *env = r->relay->env;
    struct wire_response head;
    size_t at = compressed_filled_bytes(r->cache_entry);
    enum di_err err = client_read_head(c, &head, next_deadline_us(r));
    if (err != DI_OK)
        return err;
    /*
     * A 404 means that the sender has evicted the body. The holder rebuilds it if the caller
     * retries.
     */
    if (head.status == 404)
        return DI_BUSY;
    if (head.status != 206)
        return reply_status_error(&(struct reply){.head = head});
    const bool is_next_range = head.range_first == at && head.range_total == r->body->len;
    if (!is_next_range || head.content_length != head.range_last + 1 - at)
        return DI_PROTOCOL;
    while (at <= head.range_last) {
        struct slice got;
        err = client_read_some(c, head.range_last + 1 - at, &got.p, &got.n, next_deadline_us(r));
        if (err != DI_OK)
            return err;
        compressed_append(r->cache_entry, got);
        r->relay->on_bytes(r->relay->arg);
        at += got.n;
        sliding_deadline_on_bytes(&r->sliding_deadline, got.n);
        env->list_received_bytes += got.n;
        client_env_report_progress(env, &r->body->holder, r->body->len, at, &r->next_report_us);
    }
    return DI_OK;
}

static enum di_err receive_rest(struct relay_download *r, const struct addr *from, size_t piece,
                                int64_t connect_us)
{
    struct client *c = NULL;
    if (compressed_filled_bytes(r->cache_entry) == r->body->len)
        return DI_OK;
    enum di_err err = client_open(r->relay->env, from, CLIENT_BUFFER, r->body->waker,
                                  DI_MIN(clock_mono_us() + connect_us, r->body->deadline_us), &c);
    if (err != DI_OK)
        return err;
    client_set_rate_limit(c, r->body->limit);
    client_set_watch(c, r->body->watch);
    err = request_remaining(r, c, piece);
    r->sliding_deadline = sliding_deadline_begin(0);
    while (err == DI_OK && compressed_filled_bytes(r->cache_entry) < r->body->len)
        err = receive_piece(r, c);
    client_close(c);
    return err;
}

/* Receives as much of the body as the previous peer in the chain sends in time. */
static void receive_from_previous(struct relay_download *r)
{
    const size_t piece = DI_MAX(r->body->len / PIECES_MAX + 1, PIECE_MIN);
    r->is_from_previous = true;
    r->previous_start_us = clock_mono_us();
    (void)receive_rest(r, &r->body->previous_requester, piece, timeout_scaled(WAIT_SILENCE));
    r->is_from_previous = false;
}

static enum di_err download_body(const struct relay_context *relay, const struct relayed_body *body,
                                 bool uses_previous, struct buf *out)
{
    struct relay_download r = {
        .relay = relay,
        .body = body,
        .cache_entry = compressed_begin_relayed(relay->cache, &body->sha256, body->len, SLICE(""))};
    struct sha256 digest;
    if (r.cache_entry == NULL)
        return DI_NOMEM;
    relay->env->list_total_bytes += body->len;
    if (uses_previous)
        receive_from_previous(&r);
    enum di_err err = receive_rest(&r, &body->holder, body->len, timeout_scaled(WAIT_CALL));
    relay->env->list_total_bytes -= body->len;
    relay->env->list_received_bytes -= compressed_filled_bytes(r.cache_entry);
    if (err == DI_OK) {
        sha256_of(compressed_bytes(r.cache_entry).p, body->len, &digest);
        if (!sha256_equal(&digest, &body->sha256))
            err = DI_MISMATCH;
    }
    if (err == DI_OK) {
        buf_append(out, compressed_bytes(r.cache_entry).p, body->len);
        err = buf_status(out);
    } else {
        compressed_evict(relay->cache, r.cache_entry);
    }
    compressed_unref(r.cache_entry);
    return err;
}

enum di_err relay_download_body(void *relay, const struct relayed_body *body, struct buf *out)
{
    const struct relay_context *ctx = relay;
    const bool uses_previous =
        body->previous_requester.port != 0 && ctx->may_connect(ctx->arg, &body->previous_requester);
    enum di_err err = download_body(ctx, body, uses_previous, out);
    if (err == DI_MISMATCH && uses_previous)
        err = download_body(ctx, body, false, out);
    return err == DI_MISMATCH ? DI_PROTOCOL : err;
}
