/* Runs an MCP tool call and formats the result as text for an assistant. Main thread. */
#ifndef P2PDI_MCP_TOOL_RESULTS_H
#define P2PDI_MCP_TOOL_RESULTS_H

#include "p2pdi/front/mcp/tools.h"
#include "p2pdi/front/setup/lookup_session.h"

/*
 * Appends the result of a tool call, and reports missing information through the session's events.
 * On failure, reports the reason as a command would, and sets *code. The caller passes any returned
 * error to lookup_session_run.
 */
enum di_err mcp_run_tool(struct lookup_session *session, const struct mcp_call *call,
                         struct buf *out, enum cli_exit *code);

#endif
