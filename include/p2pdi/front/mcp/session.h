/*
 * The server side of the Model Context Protocol, revisions 2024-11-05 to 2026-07-28: one JSON-RPC
 * 2.0 message per line. Tool calls and batches are queued, and the caller runs the calls one at a
 * time. All other requests get an immediate response, even during a call. No I/O; single-threaded.
 */
#ifndef P2PDI_MCP_SESSION_H
#define P2PDI_MCP_SESSION_H

#include "p2pdi/front/mcp/tools.h"

#define MCP_MESSAGE_MAX ((size_t)1 << 20)

struct mcp_session {
    struct buf out; /* complete lines for the client; the caller sends and clears them */
    struct buf partial_line;
    struct json_t *queue; /* the queue of requests, as a JSON array */
    struct json_t
        *current_call;    /* the current call; NULL if there is none or the client cancelled it */
    struct buf warnings;  /* warnings about ignored arguments of the current call */
    size_t last_progress; /* the last progress value that was sent for the current call */
    struct buf batch_responses; /* responses to the current batch, one per line */
    bool is_in_batch;
};

void mcp_session_init(struct mcp_session *s);
void mcp_session_fini(struct mcp_session *s);
/* Processes bytes from the client. At end of input, feed it a newline. */
void mcp_session_feed(struct mcp_session *s, struct slice bytes);
/* Is the call queue full? If so, the caller should stop calling mcp_session_feed. */
bool mcp_session_is_full(const struct mcp_session *s);
/* Starts the next call that has valid arguments. Returns false if none is queued. */
bool mcp_session_next_call(struct mcp_session *s, struct mcp_call *out);
/*
 * Reports how many RFCs the current call has indexed, if the client requested progress. Sends at
 * most 100 notifications per call.
 */
void mcp_session_report_progress(struct mcp_session *s, size_t done, size_t total);
/*
 * Appends s->warnings to `text`, and sends it as the result of the current call, unless the client
 * cancelled the call.
 */
void mcp_session_finish_call(struct mcp_session *s, struct buf *text, bool is_error);

#endif
