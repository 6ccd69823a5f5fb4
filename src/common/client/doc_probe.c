/*
 * Requests the first bytes of documents, to learn their length and SHA-256. Runs on the calling
 * thread.
 */
#include "p2pdi/common/client/doc_probe.h"

#include <string.h>

#define BATCH_SIZE 64  /* requests per pipelined batch */
#define HEAD_BYTES 256 /* approximate size of a response head */

/*
 * Sends the next batch of requests. They have no Port field, so the holder does not treat them as
 * downloads, and does not redirect them.
 */
static enum di_err send_batch(struct client *c, const struct doc_probe *l, size_t from,
                              int64_t deadline_us)
{
    char host[ADDR_HOST_SIZE];
    struct buf out;
    addr_format_host(client_remote(c), host);
    buf_init(&out, (size_t)BATCH_SIZE * WIRE_HEAD_MAX);
    for (size_t i = from; i < l->count && i < from + BATCH_SIZE; i++)
        wire_request_format(&out, &(struct wire_request){.method = WIRE_GET_RFC,
                                                         .rfc = l->rfcs[i],
                                                         .host = slice_of(host),
                                                         .range = {.kind = WIRE_RANGE_FROM_TO,
                                                                   .last = l->prefix_bytes - 1}});
    enum di_err err = client_send(c, &out, deadline_us);
    buf_fini(&out);
    return err;
}

static enum di_err read_prefix(struct client *c, char *text, size_t len,
                               struct sliding_deadline *pace)
{
    size_t received = 0;
    while (received < len) {
        const char *bytes = NULL;
        size_t got = 0;
        enum di_err err = client_read_some(c, len - received, &bytes, &got, pace->deadline_us);
        if (err != DI_OK)
            return err;
        memcpy(text + received, bytes, got);
        received += got;
    }
    sliding_deadline_on_bytes(pace, HEAD_BYTES + len);
    return DI_OK;
}

/*
 * Reads one response. Sets *refusal to an error if the response does not show whether the peer
 * holds the document.
 */
static enum di_err read_response(struct client *c, const struct doc_probe *l, uint32_t rfc,
                                 struct sliding_deadline *pace, enum di_err *refusal)
{
    struct wire_response head;
    char text[DOC_PROBE_HEAD_MAX];
    enum di_err err = client_read_head(c, &head, pace->deadline_us);
    if (err == DI_TIMEOUT)
        client_report_partial_head(c);
    if (err != DI_OK)
        return err;
    if (head.content_length > sizeof(text))
        return DI_PROTOCOL;
    err = read_prefix(c, text, (size_t)head.content_length, pace);
    if (err != DI_OK)
        return err;
    if (head.status == 206 && head.has_sha256 && head.has_content_range) {
        struct wire_index_row row = {.rfc = rfc,
                                     .ttl_s = WIRE_TTL_MAX_S,
                                     .holder = *client_remote(c),
                                     .size_bytes = head.range_total,
                                     .sha256 = head.sha256};
        l->on_found(l->arg, &row, (struct slice){text, (size_t)head.content_length});
    } else if (head.status == 429 || head.status == 503) {
        *refusal = DI_BUSY;
    } else if (head.status != 404) {
        *refusal = DI_PROTOCOL;
    }
    return DI_OK;
}

enum di_err client_probe_documents(struct client *c, const struct doc_probe *probe,
                                   int64_t deadline_us, size_t *responses)
{
    struct sliding_deadline pace = {.deadline_us = client_extend_deadline(c, deadline_us)};
    enum di_err err = DI_OK, refusal = DI_OK;
    *responses = 0;
    while (*responses < probe->count && err == DI_OK) {
        if (*responses % BATCH_SIZE == 0)
            err = send_batch(c, probe, *responses, pace.deadline_us);
        if (err == DI_OK)
            err = read_response(c, probe, probe->rfcs[*responses], &pace, &refusal);
        if (err == DI_OK)
            ++*responses;
    }
    return refusal != DI_OK ? refusal : err;
}
