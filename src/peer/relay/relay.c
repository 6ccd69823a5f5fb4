/* See relay.h. Runs on the thread that asked the holder. */
#include "p2pdi/peer/relay/relay.h"

#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/library/compressed/compressed.h"

/* A peer passes a piece on once it has all of it. Each peer in the chain adds the time of one piece. */
#define PIECE_MIN ((size_t)4 << 10)
#define PIECES_MAX 64
/*
 * The previous peer may be WAIT_S behind one that sends at RATE_MIN. Connecting must fail much sooner,
 * or a firewall at one peer would send all later ones to the holder.
 */
#define WAIT_S 2
#define RATE_MIN 100000 /* bytes a second */

/* One try to get a body. */
struct receipt {
    const struct relay *with;
    const struct relayed *body;
    struct compressed *bytes;
    struct pace pace; /* of all answers together */
    int64_t tell_us;  /* sink_tell_progress */
    int64_t begun_us; /* with the previous peer; 0 while the holder sends */
};

/* Asks for all that is missing, in pieces of that size. */
static enum di_err ask_for_rest(const struct receipt *r, struct client *c, size_t piece)
{
    const size_t len = r->body->len;
    char name[SHA256_HEX_SIZE];
    struct buf out;
    sha256_format(&r->body->name, name);
    buf_init(&out, (size_t)PIECES_MAX * WIRE_HEAD_MAX);
    for (size_t at = compressed_filled(r->bytes); at < len; at += piece) {
        const struct wire_request q = {
            .method = WIRE_GET_COMPANION,
            .target = slice_of(name),
            .range = {WIRE_RANGE_FROM_TO, at, (len - at > piece ? at + piece : len) - 1},
            .wait_s = WAIT_S};
        wire_request_format(&out, &q);
    }
    const enum di_err err = client_send(c, &out, clock_mono_us() + timeout_of(WAIT_CALL));
    buf_fini(&out);
    return err;
}

static int64_t sooner(int64_t a_us, int64_t b_us)
{
    return a_us < b_us ? a_us : b_us;
}

/* When must the next bytes be here? The holder may be as slow as for any answer. */
static int64_t due_us(const struct receipt *r)
{
    const int64_t sent_us = (int64_t)compressed_filled(r->bytes) * CLOCK_US_PER_S / RATE_MIN;
    return sooner(r->begun_us != 0 ? r->begun_us + WAIT_S * CLOCK_US_PER_S + sent_us
                                   : r->pace.deadline_us,
                  r->body->end_us);
}

static enum di_err receive_piece(struct receipt *r, struct client *c)
{
    struct sink *sink = r->with->sink;
    struct wire_response head;
    size_t at = compressed_filled(r->bytes);
    enum di_err err = client_head(c, &head, due_us(r));
    if (err != DI_OK)
        return err;
    if (head.status != 206) /* 404: the holder has dropped the body, and makes it anew if asked */
        return head.status == 404 ? DI_BUSY : reply_fault(&(struct reply){.head = head});
    if (head.range_first != at || head.range_total != r->body->len ||
        head.content_length != head.range_last + 1 - at)
        return DI_PROTOCOL;
    while (at <= head.range_last) {
        struct slice got;
        err = client_bytes(c, head.range_last + 1 - at, &got.p, &got.n, due_us(r));
        if (err != DI_OK)
            return err;
        compressed_fill(r->bytes, got);
        r->with->arrived(r->with->arg);
        at += got.n;
        pace_on_bytes(&r->pace, got.n);
        sink->list_here += got.n;
        sink_tell_progress(sink, &r->body->holder, r->body->len, at, &r->tell_us);
    }
    return DI_OK;
}

static enum di_err receive_rest(struct receipt *r, const struct addr *from, size_t piece,
                                int64_t connect_us)
{
    struct client *c = NULL;
    if (compressed_filled(r->bytes) == r->body->len)
        return DI_OK;
    enum di_err err = client_open(r->with->sink, from, CLIENT_BUFFER, r->body->waker,
                                  sooner(clock_mono_us() + connect_us, r->body->end_us), &c);
    if (err != DI_OK)
        return err;
    client_limit(c, r->body->limit);
    err = ask_for_rest(r, c, piece);
    r->pace = pace_begin(0);
    while (err == DI_OK && compressed_filled(r->bytes) < r->body->len)
        err = receive_piece(r, c);
    client_close(c);
    return err;
}

/* Takes as much as the previous peer brings in time. */
static void receive_from_previous(struct receipt *r)
{
    const size_t piece = r->body->len / PIECES_MAX + 1;
    r->begun_us = clock_mono_us();
    (void)receive_rest(r, &r->body->previous, piece > PIECE_MIN ? piece : PIECE_MIN,
                       timeout_of(WAIT_SILENCE));
    r->begun_us = 0;
}

static enum di_err receive(const struct relay *with, const struct relayed *body, bool uses_previous,
                           struct buf *out)
{
    struct receipt r = {
        .with = with, .body = body, .bytes = compressed_begin(with->cache, &body->name, body->len)};
    struct sha256 digest;
    if (r.bytes == NULL)
        return DI_NOMEM;
    with->sink->list_bytes += body->len;
    if (uses_previous)
        receive_from_previous(&r);
    enum di_err err = receive_rest(&r, &body->holder, body->len, timeout_of(WAIT_CALL));
    with->sink->list_bytes -= body->len;
    with->sink->list_here -= compressed_filled(r.bytes);
    if (err == DI_OK) {
        sha256_of(compressed_bytes(r.bytes).p, body->len, &digest);
        err = sha256_equal(&digest, &body->name) ? DI_OK : DI_MISMATCH;
    }
    if (err == DI_OK)
        buf_append(out, compressed_bytes(r.bytes).p, body->len);
    else
        compressed_drop(with->cache, r.bytes);
    compressed_unref(r.bytes);
    return err == DI_OK ? buf_status(out) : err;
}

enum di_err relay_get(void *relay, const struct relayed *body, struct buf *out)
{
    const struct relay *with = relay;
    const bool uses_previous =
        body->previous.port != 0 && with->may_ask(with->arg, &body->previous);
    enum di_err err = receive(with, body, uses_previous, out);
    if (err == DI_MISMATCH && uses_previous)
        err = receive(with, body, false, out);
    return err == DI_MISMATCH ? DI_PROTOCOL : err;
}
