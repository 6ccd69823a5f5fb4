/* The descriptions and arguments of the tools that `p2pdi mcp` offers. Pure. */
#ifndef P2PDI_MCP_TOOLS_H
#define P2PDI_MCP_TOOLS_H

#include "p2pdi/lookup/results/results.h"

struct json_t;

enum mcp_tool {
    MCP_SEARCH,
    MCP_READ,
    MCP_INFO,
    MCP_REQUIREMENTS,
    MCP_DIFF,
    MCP_GRAMMAR,
    MCP_TOOL_COUNT
};

struct mcp_call {
    enum mcp_tool tool;
    struct search_request search;
    uint32_t rfc;
    char anchor[RFC_ANCHOR_SIZE]; /* the section, after text_sanitise; "": the whole RFC */
    /* The location to compare with, after text_sanitise; "" means the current replacement. */
    char compare_with[RFC_ANCHOR_SIZE];
    char rule[RFC_ANCHOR_SIZE]; /* name of an ABNF rule, after text_sanitise; "": all rules */
    uint32_t page;              /* requested page of a long result, starting at 1 */
};

/* Appends the "tools" member of the tools/list response. */
void mcp_tools_list(struct buf *out);
/* Returns MCP_TOOL_COUNT if there is no tool of that name. */
enum mcp_tool mcp_tool_find(struct slice name);
/*
 * Parses the arguments of a call into *out. `given` is a JSON object, JSON null or NULL. Appends a
 * message to `why` for each invalid argument, and to `warnings` for each ignored or adjusted one.
 */
void mcp_call_parse(enum mcp_tool tool, struct json_t *given, struct mcp_call *out, struct buf *why,
                    struct buf *warnings);

#endif
