/*
 * Receives the responses to pipelined requests. Runs on a session's thread, and holds no lock.
 *
 * The state transitions of a transfer:
 *
 *      requested   the response head arrives             -> receiving, or failed on an error status
 *                  the connection is closed              -> requested again, or failed
 *      receiving   all bytes are stored                  -> complete
 *                  the holder is silent, slow or faulty  -> failed; the received bytes are kept
 *      either      other holders have sent the rest      -> complete, and the connection ends
 *                  the document is unwanted              -> abandoned, and the connection ends
 *      complete    the digest matches                    -> published (verify.c)
 *                  mismatch, with bytes from elsewhere   -> requested again from the first byte
 *                  mismatch                              -> failed, and the offer is rejected
 */
#include "responses.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"

#include "body.h"
#include "dictionary.h"
#include "verify.h"

/* An unwanted body up to this size is read and discarded; a longer one ends the connection. */
#define SKIP_MAX ((uint64_t)64 << 10)

/* ---- waiting --------------------------------------------------------------------------------- */

/*
 * Returns DI_OK if the caller should keep waiting for the response to `t`. Returns DI_TIMEOUT if
 * the deadline has passed, other holders are faster, or the response is no longer needed
 * (t->state).
 */
static enum di_err check_keep_waiting(struct session *s, struct transfer *t, int64_t deadline_us)
{
    int64_t now_us = clock_mono_us();
    if (now_us >= deadline_us)
        return DI_TIMEOUT;
    if (now_us >= s->next_speed_check_us || t->range_store != NULL)
        session_update_state(s, t);
    if (s->is_holder_too_slow || t->state != TRANSFER_RUNNING)
        return DI_TIMEOUT;
    return DI_OK;
}

/* Returns the time at which a wait must be interrupted to call check_keep_waiting again. */
static int64_t next_check_at_us(const struct session *s, int64_t deadline_us)
{
    return DI_MIN(s->next_speed_check_us, deadline_us);
}

static enum di_err wait_for_head(struct session *s, struct transfer *t, struct wire_response *head)
{
    int64_t deadline_us = clock_mono_us() + timeout_scaled(WAIT_CALL);
    s->next_speed_check_us = 0; /* check immediately; the old time was for the previous request */
    enum di_err err = check_keep_waiting(s, t, deadline_us);
    while (err == DI_OK) {
        err = client_read_head(s->client, head, next_check_at_us(s, deadline_us));
        if (err != DI_TIMEOUT)
            return err;
        err = check_keep_waiting(s, t, deadline_us);
    }
    return err;
}

static enum di_err wait_for_body_bytes(struct session *s, struct transfer *t, uint64_t max,
                                       const char **bytes, size_t *len, int64_t deadline_us)
{
    if (t->state != TRANSFER_RUNNING)
        return DI_TIMEOUT;
    /* Close the tunnel once the holder is directly reachable; a new connection gets the rest. */
    if (client_is_tunnel(s->client) &&
        net_stream_probe_direct(client_stream(s->client), &s->holder))
        return DI_CLOSED;
    enum di_err err = check_keep_waiting(s, t, deadline_us);
    while (err == DI_OK) {
        err = client_read_some(s->client, max, bytes, len, next_check_at_us(s, deadline_us));
        if (err != DI_TIMEOUT)
            return err;
        err = check_keep_waiting(s, t, deadline_us);
    }
    return err;
}

/* ---- bodies ---------------------------------------------------------------------------------- */

/* Discards an unwanted body, so that the next response can be read. */
static enum di_err skip_body(struct session *s, const struct wire_response *head)
{
    if (!head->has_content_length)
        return DI_OK;
    if (head->content_length > SKIP_MAX)
        return DI_CLOSED;
    return client_read(s->client, head->content_length, NULL,
                       clock_mono_us() + timeout_scaled(WAIT_CALL));
}

/* Receives and stores a body of `len` bytes. A local error is stored in s->body->local_error. */
static enum di_err receive_body(struct session *s, struct transfer *t, uint64_t len)
{
    struct sliding_deadline deadline = sliding_deadline_begin(0);
    uint64_t received = 0;
    while (received < len) {
        const char *bytes = NULL;
        size_t got = 0;
        enum di_err err =
            wait_for_body_bytes(s, t, len - received, &bytes, &got, deadline.deadline_us);
        if (err != DI_OK) {
            const enum di_err decode_err = body_end_truncated(s->body);
            if (decode_err != DI_OK)
                return decode_err;
            return err;
        }
        session_on_wire_bytes(s, got);
        err = body_append(s->body, bytes, got);
        if (err != DI_OK)
            return err;
        received += got;
        if (s->body->local_error != DI_OK && len - received > SKIP_MAX)
            return DI_CLOSED;
        sliding_deadline_on_bytes(&deadline, got);
    }
    return body_end(s->body);
}

/* ---- handling one response ------------------------------------------------------------------- */

/* Deletes the transfer's partial file, so that the next request starts at byte 0. */
static void discard_partial_file(struct session *s, struct transfer *t)
{
    session_restart_transfer(s, t);
    library_part_discard(t->part);
    t->part = NULL;
}

/* Completes the document by appending the ranges that other holders have sent, and verifies it. */
static void finish_from_ranges(struct session *s, struct transfer *t)
{
    uint64_t taken_bytes = 0;
    enum di_err err = library_part_append_ranges(t->part, t->range_store, &taken_bytes);
    body_reset(s->body); /* the compressed body is incomplete, so it must not be cached */
    t->wire_bytes += taken_bytes;
    t->is_resumed = true; /* mixed sources, so do not blame this holder for a mismatch */
    session_on_progress(s, t, (size_t)taken_bytes);
    if (err != DI_OK) {
        discard_partial_file(s, t);
        session_fail_transfer(s, t, SCHED_SLOW, 0);
    } else if (!verify_document(s, t)) {
        session_push_in_flight(s, t);
    }
}

/*
 * Ends a transfer whose response is no longer needed. Also closes the connection, to avoid reading
 * the rest of that response.
 */
static enum di_err end_transfer_early(struct session *s, struct transfer *t)
{
    if (t->state == TRANSFER_UNWANTED)
        session_abandon_transfer(s, t);
    else
        finish_from_ranges(s, t);
    s->may_reconnect = true;
    return DI_CLOSED;
}

static enum di_err receive_range(struct session *s, struct transfer *t,
                                 const struct wire_response *head)
{
    body_begin(s->body, t, head);
    enum di_err err = receive_body(s, t, head->content_length);
    session_end_range(s, t, err == DI_OK && s->body->local_error == DI_OK);
    body_reset(s->body);
    return err;
}

/*
 * Fails a transfer whose body was truncated or malformed, and logs any protocol error by the
 * holder. `stored_before` bytes of the document were stored before this response.
 */
static void fail_incomplete_body(struct session *s, struct transfer *t,
                                 const struct wire_response *head, uint64_t stored_before,
                                 enum di_err err)
{
    if (err == DI_PROTOCOL && s->body->is_compressed) {
        (void)warn_bad_response(
            &s->holder,
            "RFC %u: invalid compressed body: expected a single zstd frame that "
            "decompresses to the size given in the index",
            t->request.rfc);
        discard_partial_file(s, t); /* the bytes that were decoded before the error may be wrong */
    }
    /*
     * A holder may simply have left mid-body. Warn of a bug only if the body stopped at the same
     * offset as last time.
     */
    const bool has_stopped = err == DI_CLOSED || (err == DI_TIMEOUT && !s->is_holder_too_slow);
    if (has_stopped && stored_before > 0 && t->next_offset == stored_before)
        warn_short_body(&s->holder, stored_before - head->range_first, head->content_length);
    session_fail_transfer(s, t, session_failure_reason(s, err), 0);
}

/*
 * Handles a transfer whose body has ended with `err`. `stored_before` bytes of the document were
 * stored before this response. Returns DI_OK if the connection can carry the next response.
 */
static enum di_err end_document_transfer(struct session *s, struct transfer *t,
                                         const struct wire_response *head, uint64_t stored_before,
                                         enum di_err err)
{
    if (s->body->local_error != DI_OK) {
        session_fail_local(s, t, s->body->local_error);
        return err;
    }
    if (err == DI_OK) {
        if (verify_document(s, t))
            return DI_OK;
        session_push_in_flight(s, t);
        return DI_CLOSED; /* resend the request on a new connection */
    }
    if (t->state != TRANSFER_RUNNING)
        return end_transfer_early(s, t);
    if (err == DI_CLOSED && session_has_stale_tunnel(s)) {
        session_abandon_transfer(s, t); /* we closed the tunnel, so do not blame the holder */
        return err;
    }

    const bool may_not_pipeline =
        err == DI_CLOSED && s->response_count == 1 && s->in_flight_count > 0;
    if (may_not_pipeline) {
        s->is_pipelining_off = true;
        session_abandon_transfer(s, t);
    } else {
        fail_incomplete_body(s, t, head, stored_before, err);
    }
    return err;
}

static enum di_err receive_document(struct session *s, struct transfer *t,
                                    const struct wire_response *head)
{
    const uint64_t stored_before = t->next_offset;
    /* A holder that ignores Range sends the whole document, so discard the stored bytes. */
    if (head->status == 200 && stored_before > 0) {
        enum di_err local_error = library_part_reset(t->part);
        t->is_resumed = false;
        session_restart_transfer(s, t);
        if (local_error != DI_OK) {
            session_fail_local(s, t, local_error);
            return skip_body(s, head);
        }
    }
    library_part_set_date(t->part, head->modified_s);
    body_begin(s->body, t, head);
    enum di_err err = receive_body(s, t, head->content_length);
    err = end_document_transfer(s, t, head, stored_before, err);
    body_reset(s->body);
    return err;
}

static enum sched_why status_to_failure_reason(int status)
{
    switch (status) {
    case 404:
        return SCHED_NOT_FOUND;
    case 409:
    case 416:
        return SCHED_CHANGED;
    case 302: /* do not follow; the target announces its own documents */
        return SCHED_ELSEWHERE;
    case 429:
    case 503:
        return SCHED_BUSY;
    default:
        return status >= 500 ? SCHED_REMOTE : SCHED_PROTOCOL;
    }
}

/* Returns how long to wait before retrying after an error response or redirect, or 0. */
static int64_t retry_after_us(const struct wire_response *head, enum sched_why why)
{
    if (why == SCHED_ELSEWHERE)
        return SCHED_REDIRECT_US;
    if (why != SCHED_BUSY)
        return 0;
    if (head->has_retry_after)
        return (int64_t)head->retry_after_s * CLOCK_US_PER_S;
    return SESSION_BUSY_US;
}

static enum di_err receive_error_response(struct session *s, struct transfer *t,
                                          const struct wire_response *head, enum sched_why why)
{
    const int64_t retry_us = retry_after_us(head, why);
    if (why == SCHED_ELSEWHERE)
        session_record_redirect(s, t, head->location);
    enum di_err err = skip_body(s, head);
    session_fail_transfer(s, t, why, retry_us);
    if (why == SCHED_ELSEWHERE || why == SCHED_BUSY)
        session_request_search(s);
    return err;
}

/*
 * Does a compressed response cover the whole document, with a plausible length and a supported
 * encoding?
 */
static bool is_valid_compressed_head(const struct session *s, const struct transfer *t,
                                     const struct wire_response *head)
{
    const bool can_decode =
        head->encoding == WIRE_ZSTD || (head->encoding == WIRE_DICTIONARY && s->dictionary != NULL);
    const bool is_whole = head->status == 200 && t->next_offset == 0;
    return can_decode && is_whole &&
           head->content_length <= coding_max_encoded_size(t->request.size_bytes);
}

/* Checks that the response headers match the requested bytes. */
static enum di_err check_head(const struct session *s, const struct transfer *t,
                              const struct wire_response *head)
{
    const uint32_t rfc = t->request.rfc;
    const uintmax_t size = t->request.size_bytes, length = head->content_length;
    const uintmax_t first = t->next_offset, end = t->request.offset + t->request.len;
    if (!head->has_sha256 || !head->has_content_length)
        return warn_bad_response(&s->holder, "RFC %u: the %s field is missing", rfc,
                                 head->has_sha256 ? "Content-Length" : "SHA-256");
    if (t->is_range && head->status != 206)
        return DI_PROTOCOL; /* a holder may ignore Range, but then it cannot serve this request */
    if (head->encoding != WIRE_IDENTITY) {
        if (is_valid_compressed_head(s, t, head))
            return DI_OK;
        return warn_bad_response(&s->holder, "RFC %u: Content-Encoding does not match the request",
                                 rfc);
    }
    if (head->status == 200 && length != size)
        return warn_bad_response(
            &s->holder, "RFC %u: Content-Length is %ju, but the index gives the size as %ju", rfc,
            length, size);
    if (head->status != 206)
        return DI_OK;
    const bool is_requested_range =
        head->range_first == first && head->range_last == end - 1 && head->range_total == size;
    if (!is_requested_range || length != end - first)
        return warn_bad_response(
            &s->holder, "RFC %u: expected Content-Range: bytes %ju-%ju/%ju and Content-Length: %ju",
            rfc, first, end - 1, size, end - first);
    return DI_OK;
}

static void trace_response(struct session *s, const struct transfer *t, int status, enum di_err err)
{
    const struct wire_request request = {.method = WIRE_GET_RFC, .rfc = t->request.rfc};
    struct service_exchange x = {
        .remote = s->holder, .request = &request, .status = status, .err = err};
    if (client_stream(s->client) != NULL) /* the original program gets the one-line form instead */
        x.request_head = slice_of(t->request_head);
    if (err == DI_OK)
        x.response_head = client_last_head(s->client);
    if (err == DI_OK || t->state == TRANSFER_RUNNING)
        service_trace_exchange(&s->owner->env->client_env.tracer, x);
}

enum di_err responses_receive(struct session *s)
{
    struct wire_response head;
    struct transfer *t = s->in_flight[s->in_flight_head];
    t->response_start_us = clock_mono_us();
    enum di_err err = wait_for_head(s, t, &head);
    trace_response(s, t, err == DI_OK ? head.status : 0, err);
    if (err != DI_OK && t->state == TRANSFER_RUNNING)
        return err; /* the request stays in flight; the caller retries or fails it */
    (void)session_pop_in_flight(s);
    if (err != DI_OK)
        return end_transfer_early(s, t);
    s->may_reconnect = true;
    s->response_count++;
    if (s->response_count > 1)
        s->is_pipelining_off = false;
    if (head.status != 200 && head.status != 206) {
        const enum sched_why why = status_to_failure_reason(head.status);
        if (why == SCHED_PROTOCOL)
            (void)warn_bad_response(&s->holder, "GET RFC returned status %d instead of 200 or 404",
                                    head.status);
        return receive_error_response(s, t, &head, why);
    }
    if (head.has_sha256 && !sha256_equal(&head.sha256, &t->request.edition_sha256)) {
        (void)warn_bad_response(&s->holder,
                                "RFC %u: the SHA-256 field does not match the hash in the index",
                                t->request.rfc);
        return receive_error_response(s, t, &head, SCHED_CHANGED);
    }
    if (check_head(s, t, &head) != DI_OK)
        return receive_error_response(s, t, &head, SCHED_PROTOCOL);
    session_on_throttled(s, head.has_rate_limit, head.is_throttled);
    if (head.has_dictionary)
        dictionary_on_offer(s, &head.dictionary);
    if (t->is_range)
        return receive_range(s, t, &head);
    return receive_document(s, t, &head);
}
