/*
 * The server's side of the Model Context Protocol, in the revisions 2024-11-05 to 2026-07-28: one
 * message of JSON-RPC 2.0 a line. Calls of tools and batches wait in a queue, and the caller
 * answers one call after another. All other requests are answered at once, also during a call. No
 * I/O; one thread.
 */
#ifndef P2PDI_MCP_SESSION_H
#define P2PDI_MCP_SESSION_H

#include "p2pdi/front/mcp/tools.h"

#define MCP_MESSAGE_MAX ((size_t)1 << 20)

struct mcp_session {
    struct buf out;  /* whole lines for the client; the caller sends them and clears the buffer */
    struct buf line; /* the message that is arriving */
    struct json_t *waiting; /* the queue of requests, as a JSON array */
    struct json_t *running; /* the current call; NULL if there is none or the client cancelled it */
    struct buf notes;       /* tells the client which arguments of the current call were ignored */
    size_t progress;        /* the last progress value that was sent for the current call */
    struct buf batch;       /* the answers to the batch that is under way, one a line */
    bool is_in_batch;
};

void mcp_session_init(struct mcp_session *s);
void mcp_session_fini(struct mcp_session *s);
/* Takes bytes from the client. At the end of the input, feed it a newline. */
void mcp_session_feed(struct mcp_session *s, struct slice bytes);
/* Is the queue of calls full? Then the caller should pause mcp_session_feed. */
bool mcp_session_is_full(const struct mcp_session *s);
/* Starts the next call whose arguments are good. Returns false if none waits. */
bool mcp_session_next(struct mcp_session *s, struct mcp_call *out);
/*
 * Tells the client how many texts the current call has indexed, if the client has asked for progress.
 * Sends at most 100 notifications for a call.
 */
void mcp_session_progress(struct mcp_session *s, size_t done, size_t total);
/*
 * Answers the current call with `text`, unless the client cancelled it. Appends s->notes to text
 * first.
 */
void mcp_session_finish(struct mcp_session *s, struct buf *text, bool is_error);

#endif
