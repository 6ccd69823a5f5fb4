/*
 * The server's side of the Model Context Protocol, in the revisions 2025-11-25 and 2026-07-28: one
 * message of JSON-RPC 2.0 a line. Calls of tools wait in a queue, and the caller answers one after
 * another. All other requests are answered at once, also during a call. No I/O; one thread.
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
};

void mcp_session_init(struct mcp_session *s);
void mcp_session_fini(struct mcp_session *s);
/* Takes bytes from the client. At the end of the input, feed it a newline. */
void mcp_session_feed(struct mcp_session *s, struct slice bytes);
/* Do so many calls wait that the caller should feed no more for the time being? */
bool mcp_session_is_full(const struct mcp_session *s);
/* Starts the next call whose arguments are good. Returns false if none waits. */
bool mcp_session_next(struct mcp_session *s, struct mcp_call *out);
/* Answers the call that is under way, unless the client has cancelled it. */
void mcp_session_finish(struct mcp_session *s, const struct buf *text, bool is_error);

#endif
