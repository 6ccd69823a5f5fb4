/* See tools.h. An assistant chooses a tool by these texts alone. */
#include "p2pdi/front/mcp/tools.h"

#include "p2pdi/common/base/json.h"
#include "p2pdi/rfc/place.h"

#include <jansson.h>
#include <string.h>

#define HITS_DEFAULT 5
#define HITS_MAX 20

static const struct {
    const char *name, *title, *description;
} tools[] = {
    [MCP_SEARCH] =
        {"search", "Search the RFCs",
         "Finds the RFCs and sections that answer a question. Start here unless you know "
         "the section. The results are excerpts: call read before you quote one."},
    [MCP_READ] =
        {"read", "Read a section of an RFC",
         "Gives the exact text of a section and its subsections, with verified errata in "
         "lines that begin with \"!!\". Use it to quote a rule or to check a citation. For "
         "an obsolete RFC it names the section in force."},
    [MCP_INFO] = {"info", "Status and contents of an RFC",
                  "Tells an RFC's status, what replaces or updates it, its errata and its table of "
                  "contents. Use it to learn whether an RFC still holds, or to choose a section."},
    [MCP_REQUIREMENTS] =
        {"requirements", "Requirements of an RFC",
         "Lists the sentences with MUST, SHOULD, MAY and the like as a checklist. "
         "Use it to implement, review or test a section. Grammars, tables and rules "
         "without these words are left out, and an erratum is only named: read gives those."},
};

enum argument { QUERY, LIMIT, CURRENT, RFC, SECTION, PAGE, ARGUMENT_COUNT };

#define OF(tool) (1U << MCP_##tool)
static const struct {
    unsigned tools;
    bool is_required;
    const char *name, *type, *description;
} arguments[] = {
    [QUERY] =
        {OF(SEARCH), true, "query", "string",
         "A few key words or a short question in English, at most 256 bytes. Quotes ask for a "
         "phrase. \"rfc 9110 range\" searches only that RFC."},
    [LIMIT] = {OF(SEARCH), false, "limit", "integer", "How many RFCs, from 1 to 20. Default: 5."},
    [CURRENT] = {OF(SEARCH), false, "current", "boolean", "true leaves out obsolete RFCs."},
    [RFC] = {~OF(SEARCH), true, "rfc", "integer", "The number of one RFC, such as 9110."},
    [SECTION] =
        {OF(READ) | OF(REQUIREMENTS), false, "section", "string",
         "A number such as \"8.3\" or \"A.1\", or a title such as \"Abstract\". Default: the "
         "whole RFC."},
    [PAGE] = {~OF(SEARCH), false, "page", "integer", "The page of a long answer, from 1."},
};

static bool takes(enum mcp_tool tool, enum argument a)
{
    return (arguments[a].tools >> tool & 1U) != 0;
}

static void write_schema(struct buf *out, enum mcp_tool tool)
{
    json_object_begin(out, "inputSchema");
    json_text(out, "type", "object");
    json_bool(out, "additionalProperties", false);
    json_object_begin(out, "properties");
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++) {
        if (!takes(tool, a))
            continue;
        json_object_begin(out, arguments[a].name);
        json_text(out, "type", arguments[a].type);
        json_text(out, "description", arguments[a].description);
        json_object_end(out);
    }
    json_object_end(out);
    json_array_begin(out, "required");
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++)
        if (takes(tool, a) && arguments[a].is_required)
            json_text(out, NULL, arguments[a].name);
    json_array_end(out);
    json_object_end(out);
}

void mcp_tools_list(struct buf *out)
{
    json_array_begin(out, "tools");
    for (enum mcp_tool tool = 0; tool < MCP_TOOL_COUNT; tool++) {
        char description[512];
        (void)snprintf(description, sizeof description, "%s It only reads.",
                       tools[tool].description);
        json_object_begin(out, NULL);
        json_text(out, "name", tools[tool].name);
        json_text(out, "title", tools[tool].title);
        json_text(out, "description", description);
        write_schema(out, tool);
        json_object_begin(out, "annotations");
        json_bool(out, "readOnlyHint", true);
        json_bool(out, "openWorldHint", false);
        json_object_end(out);
        json_object_end(out);
    }
    json_array_end(out);
}

enum mcp_tool mcp_tool_find(struct slice name)
{
    enum mcp_tool tool = 0;
    while (tool < MCP_TOOL_COUNT && !slice_equal(name, slice_of(tools[tool].name)))
        tool++;
    return tool;
}

static bool take_rfc(struct slice text, struct mcp_call *call)
{
    struct rfc_place place;
    const bool is_place = rfc_place_parse(text, &place) == RFC_PLACE_SURE && place.rfc != 0;
    call->rfc = place.rfc;
    if (call->anchor[0] == '\0')
        memcpy(call->anchor, place.anchor, sizeof call->anchor);
    return is_place;
}

/* Assistants mix up 9110 and "9110", so each value is read as text. Returns whether it is good. */
static bool take(enum argument a, const json_t *value, struct mcp_call *call)
{
    char digits[24];
    struct slice text = {json_string_value(value), json_string_length(value)};
    uint32_t limit = 0;
    if (json_is_integer(value) || json_is_boolean(value))
        text = (struct slice){digits, json_dumpb(value, digits, sizeof digits, JSON_ENCODE_ANY)};
    if (text.p == NULL)
        return false;
    switch (a) {
    case QUERY:
        return query_parse(text, &call->search.query) == DI_OK &&
               !query_is_empty(&call->search.query);
    case LIMIT:
        call->search.limit = text_parse_u32(text, HITS_MAX, &limit) ? limit : 0;
        return call->search.limit > 0;
    case CURRENT:
        call->search.only_current = slice_equal(text, SLICE("true"));
        return call->search.only_current || slice_equal(text, SLICE("false"));
    case RFC:
        return take_rfc(text, call);
    case SECTION:
        if (text.n > 0)
            (void)text_clean(call->anchor, sizeof call->anchor, slice_trim(text));
        return true;
    default:
        return text_parse_u32(text, UINT32_MAX, &call->page) && call->page > 0;
    }
}

void mcp_call_read(enum mcp_tool tool, json_t *given, struct mcp_call *out, struct buf *why)
{
    size_t known = 0;
    *out = (struct mcp_call){.tool = tool, .search.limit = HITS_DEFAULT, .page = 1};
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++) {
        const json_t *value = takes(tool, a) ? json_object_get(given, arguments[a].name) : NULL;
        const bool is_missing = value == NULL || json_is_null(value);
        known += value != NULL;
        if (takes(tool, a) && (is_missing ? arguments[a].is_required : !take(a, value, out)))
            buf_printf(why, "The argument %s is %s. %s\n", arguments[a].name,
                       is_missing ? "missing" : "wrong", arguments[a].description);
    }
    if (known == json_object_size(given))
        return;
    buf_printf(why, "The tool %s takes only these arguments:", tools[tool].name);
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++)
        if (takes(tool, a))
            buf_printf(why, " %s", arguments[a].name);
}
