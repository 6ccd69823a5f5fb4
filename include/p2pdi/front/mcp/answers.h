/* Answers the call of a tool with a text for an assistant. Main thread. */
#ifndef P2PDI_MCP_ANSWERS_H
#define P2PDI_MCP_ANSWERS_H

#include "p2pdi/front/mcp/tools.h"
#include "p2pdi/front/setup/lookup_session.h"

/*
 * Appends the answer to a tool call, and reports missing information through the inquiry's events. If
 * there is no answer, reports why as a command does, and sets *code. The caller passes a returned
 * error on to lookup_session_run.
 */
enum di_err mcp_answer(struct lookup_session *in, const struct mcp_call *call, struct buf *out,
                       enum cli_exit *code) DI_MUST_CHECK;

#endif
