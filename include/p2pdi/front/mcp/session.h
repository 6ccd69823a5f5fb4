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
    struct buf out;         /* whole lines; the caller sends them, and clears it */
    struct buf line;        /* the message that is arriving */
    struct json_t *waiting; /* an array of calls */
    struct json_t *running; /* NULL: no call is under way, or the client has cancelled it */
    struct buf notes;       /* what was ignored of its arguments */
    size_t progress;        /* of that call, as the client knows it */
    struct buf batch;       /* the answers to the batch that is under way, one a line */
    bool is_in_batch;
};

void mcp_session_init(struct mcp_session *s);
void mcp_session_fini(struct mcp_session *s);
/* Takes bytes from the client. At the end of the input, feed it a newline. */
void mcp_session_feed(struct mcp_session *s, struct slice bytes);
/* Do so many calls wait that the caller should feed no more for the time being? */
bool mcp_session_is_full(const struct mcp_session *s);
/* Starts the next call whose arguments are good. Returns false if none waits. */
bool mcp_session_next(struct mcp_session *s, struct mcp_call *out);
/* Tells how many texts that call has indexed, if the client asked for it; at most 100 times. */
void mcp_session_progress(struct mcp_session *s, size_t done, size_t total);
/* Answers that call, unless the client has cancelled it. Appends the notes to text first. */
void mcp_session_finish(struct mcp_session *s, struct buf *text, bool is_error);

#endif
