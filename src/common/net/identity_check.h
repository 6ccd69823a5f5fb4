/*
 * The check of a peer's identity on one connection (PROTOCOL.md, "Identity"): one PROBE for each
 * expected tag, in front of the caller's first requests. Pure; the stream moves the bytes.
 */
#ifndef P2PDI_NET_IDENTITY_CHECK_H
#define P2PDI_NET_IDENTITY_CHECK_H

#include "identity_table.h"

#include "p2pdi/common/base/buf.h"

/* The most bytes to append to `input` between two calls of identity_check_parse. */
#define IDENTITY_READ_BYTES 512

enum identity_state {
    IDENTITY_ACCEPTED, /* the peer has confirmed a tag, or there is no check */
    IDENTITY_PENDING,
    IDENTITY_BUSY, /* the connection was turned away, and `input` holds that response */
    IDENTITY_STRANGER
};

/* All zero means that there is no check. */
struct identity_check {
    enum identity_state state;
    size_t pending_count; /* the PROBEs without a response */
    bool has_match;
    /* The PROBEs, and then the caller's requests, which are kept in case they must be repeated. */
    struct buf output;
    size_t probes_len, sent_len;
    /* The received bytes. Once the check has ended, those that are left are for the caller. */
    struct buf input;
};

/* Writes the PROBEs to c->output. Call identity_check_fini even after a failure. */
enum di_err identity_check_init(struct identity_check *c, const struct identity_tags *tags);
/* Frees the buffers, and leaves *c as if there were no check. */
void identity_check_fini(struct identity_check *c);
/* Consumes the complete responses to PROBE in c->input, and updates c->state. */
void identity_check_parse(struct identity_check *c);

#endif
