/* Writes the PROBEs that check a peer's identity, and evaluates the responses. Pure. */
#include "identity_check.h"

#include "p2pdi/common/wire/message.h"

#define OUTPUT_MAX ((size_t)16 << 20)
/* A response to PROBE is far shorter, even one that turns the connection away. */
#define RESPONSE_MAX 1024

enum di_err identity_check_init(struct identity_check *c, const struct identity_tags *tags)
{
    *c = (struct identity_check){.state = tags->count > 0 ? IDENTITY_PENDING : IDENTITY_ACCEPTED,
                                 .pending_count = tags->count};
    buf_init(&c->output, OUTPUT_MAX);
    buf_init(&c->input, RESPONSE_MAX + IDENTITY_READ_BYTES);
    for (size_t i = 0; i < tags->count; i++)
        wire_request_format(&c->output, &(struct wire_request){.method = WIRE_PROBE,
                                                               .nonce = SLICE("0"),
                                                               .cookie_tag = tags->values[i]});
    c->probes_len = c->output.len;
    return buf_status(&c->output);
}

void identity_check_fini(struct identity_check *c)
{
    buf_fini(&c->output);
    buf_fini(&c->input);
    *c = (struct identity_check){0};
}

/* Parses the head at the start of `input`, and sets *len to the length of the whole response. */
static enum wire_parse_status parse_response(const struct buf *input, struct wire_response *head,
                                             size_t *len)
{
    struct wire_frame frame = {0};
    const enum wire_parse_status status = wire_frame_response(&frame, buf_bytes(input), input->len);

    if (status != WIRE_COMPLETE)
        return input->len < RESPONSE_MAX ? status : WIRE_MALFORMED;
    if (wire_response_parse(buf_bytes(input), frame.head_len, head, &frame.fault) != DI_OK ||
        frame.head_len + head->content_length > RESPONSE_MAX)
        return WIRE_MALFORMED;
    *len = frame.head_len + (size_t)head->content_length;
    return input->len < *len ? WIRE_INCOMPLETE : WIRE_COMPLETE;
}

void identity_check_parse(struct identity_check *c)
{
    while (c->state == IDENTITY_PENDING) {
        struct wire_response head = {0};
        size_t len = 0;
        const enum wire_parse_status status = parse_response(&c->input, &head, &len);

        if (status == WIRE_INCOMPLETE)
            return;
        if (status == WIRE_COMPLETE && (head.status == 429 || head.status >= 500)) {
            c->input.len = len; /* whatever follows comes from an unknown peer */
            c->state = IDENTITY_BUSY;
        } else if (status != WIRE_COMPLETE || head.status != 200) {
            c->state = IDENTITY_STRANGER; /* a peer with a listed tag understands PROBE */
        } else {
            buf_consume(&c->input, len);
            c->has_match = c->has_match || head.owns_cookie;
            if (--c->pending_count == 0)
                c->state = c->has_match ? IDENTITY_ACCEPTED : IDENTITY_STRANGER;
        }
    }
}
