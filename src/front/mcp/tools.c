/*
 * Describes the MCP tools and parses their arguments. An assistant chooses a tool from these
 * descriptions alone. Pure.
 */
#include "p2pdi/front/mcp/tools.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/rfc/cite/location.h"

#include <jansson.h>
#include <string.h>

#define HITS_DEFAULT 5
#define HITS_MAX 20
#define DIGITS_SIZE 32
#define UNKNOWN_REPORTED_MAX 8 /* maximum number of unknown arguments reported per call */

static const struct {
    const char *name, *title, *description;
} tools[] = {
    [MCP_SEARCH] =
        {"search", "Search the RFCs",
         "Finds the RFCs and sections that answer a question. Start here unless you already know "
         "which section you need. The results are excerpts: call read before you quote one."},
    [MCP_READ] = {"read", "Read a section of an RFC",
                  "Returns the exact text of a section and its subsections, with verified errata "
                  "on lines that begin with \"!!\". Use it to quote a rule or to check a citation. "
                  "For an obsolete RFC, it also identifies the current replacement section."},
    [MCP_INFO] =
        {"info", "Status and contents of an RFC",
         "Returns an RFC's status, errata and table of contents, and lists the RFCs that replace "
         "or update it. Use it to check whether an RFC is still current, or to choose a section."},
    [MCP_REQUIREMENTS] =
        {"requirements", "Requirements in an RFC",
         "Returns a checklist of the sentences that contain MUST, SHOULD, MAY or similar keywords. "
         "Use it to implement, review or test a section. It omits grammars, tables and any rules "
         "that lack these keywords, and lists errata by ID only. Call read for the full text."},
    [MCP_DIFF] =
        {"diff", "Compare an RFC with its replacement",
         "Compares a section of an obsolete RFC with its current replacement, showing the words "
         "and requirements that changed. If no section is specified, it lists the sections that "
         "changed. Use it to bring code or a citation in line with the current RFC."},
    [MCP_GRAMMAR] =
        {"grammar", "An ABNF rule and its dependencies",
         "Returns a rule from an RFC's grammar and every rule it refers to, including rules from "
         "other RFCs, as valid ABNF. Use it to write or check a parser. Comments identify each "
         "rule's section and any verified errata; call read to see the errata in full."},
};

enum argument { QUERY, LIMIT, CURRENT, RFC, SECTION, AGAINST, RULE, PAGE, ARGUMENT_COUNT };

#define OF(tool) (1U << MCP_##tool)
static const struct {
    unsigned tools;
    bool is_required;
    const char *name, *type, *description;
} arguments[] = {
    [QUERY] = {OF(SEARCH), true, "query", "string",
               "A few keywords or a short question in English, at most 256 bytes. Use quotes to "
               "search for a phrase. \"rfc 9110 range\" searches only that RFC."},
    [LIMIT] = {OF(SEARCH), false, "limit", "integer",
               "The maximum number of RFCs to return, from 1 to 20. Default: 5."},
    [CURRENT] = {OF(SEARCH), false, "current", "boolean", "If true, obsolete RFCs are omitted."},
    [RFC] = {~OF(SEARCH), true, "rfc", "integer", "A single RFC number, such as 9110."},
    [SECTION] = {OF(READ) | OF(REQUIREMENTS) | OF(DIFF) | OF(GRAMMAR), false, "section", "string",
                 "A section number such as \"8.3\" or \"A.1\", or a title such as \"Abstract\". "
                 "Default: the whole RFC."},
    [AGAINST] = {OF(DIFF), false, "against", "string",
                 "The RFC or section to compare with, such as \"9110#8.3\". Default: the current "
                 "replacement."},
    [RULE] = {OF(GRAMMAR), false, "rule", "string",
              "The name of a rule, such as \"addr-spec\". Default: all rules in the section."},
    [PAGE] = {~OF(SEARCH), false, "page", "integer",
              "Which page of a long result to return. Pages are numbered from 1."},
};

static bool accepts_argument(enum mcp_tool tool, enum argument a)
{
    return (arguments[a].tools >> tool & 1U) != 0;
}

static void write_schema(struct buf *out, enum mcp_tool tool)
{
    json_write_object_begin(out, "inputSchema");
    json_write_text(out, "type", "object");
    json_write_object_begin(out, "properties");
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++) {
        if (!accepts_argument(tool, a))
            continue;
        json_write_object_begin(out, arguments[a].name);
        json_write_text(out, "type", arguments[a].type);
        json_write_text(out, "description", arguments[a].description);
        json_write_object_end(out);
    }
    json_write_object_end(out);
    json_write_array_begin(out, "required");
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++)
        if (accepts_argument(tool, a) && arguments[a].is_required)
            json_write_text(out, NULL, arguments[a].name);
    json_write_array_end(out);
    json_write_object_end(out);
}

void mcp_tools_list(struct buf *out)
{
    json_write_array_begin(out, "tools");
    for (enum mcp_tool tool = 0; tool < MCP_TOOL_COUNT; tool++) {
        char description[512];
        (void)snprintf(description, sizeof description, "%s This tool is read-only.",
                       tools[tool].description);
        json_write_object_begin(out, NULL);
        json_write_text(out, "name", tools[tool].name);
        json_write_text(out, "title", tools[tool].title);
        json_write_text(out, "description", description);
        write_schema(out, tool);
        json_write_object_begin(out, "annotations");
        json_write_bool(out, "readOnlyHint", true);
        json_write_bool(out, "openWorldHint", false);
        json_write_object_end(out);
        json_write_object_end(out);
    }
    json_write_array_end(out);
}

enum mcp_tool mcp_tool_find(struct slice name)
{
    enum mcp_tool tool = 0;
    while (tool < MCP_TOOL_COUNT && !slice_equal(name, slice_of(tools[tool].name)))
        tool++;
    return tool;
}

static bool parse_rfc(struct slice text, struct mcp_call *call)
{
    struct rfc_location place;
    const bool is_place = rfc_location_parse(text, &place) == RFC_LOCATION_SURE && place.rfc != 0;
    call->rfc = place.rfc;
    memcpy(call->anchor, place.anchor, sizeof call->anchor);
    return is_place;
}

/*
 * Returns an argument's value as text, since assistants mix up 9110, 9110.0 and "9110". The slice's
 * pointer is NULL unless the value is a string, a number or a boolean.
 */
static struct slice argument_text(enum argument a, const json_t *value, char digits[DIGITS_SIZE])
{
    struct slice text = {json_string_value(value), json_string_length(value)}, fraction;
    if (json_is_number(value))
        text = (struct slice){
            digits, (size_t)snprintf(digits, DIGITS_SIZE, "%.15g", json_number_value(value))};
    if (json_is_boolean(value))
        text = slice_of(json_is_true(value) ? "true" : "false");
    if (text.p == NULL || strcmp(arguments[a].type, "integer") != 0)
        return text;
    const struct slice whole = slice_split(slice_trim(text), '.', &fraction);
    return fraction.p == NULL || slice_equal(fraction, SLICE("0")) ? whole : text;
}

/*
 * Is the value a placeholder that clients send for an unused argument, such as "", 0 or false? The
 * string "0" is a real value for `section`, since some RFCs have a section 0.
 */
static bool is_placeholder(enum argument a, const json_t *value, struct slice text)
{
    if (text.p == NULL)
        return json_array_size(value) + json_object_size(value) == 0;
    if (slice_equal(text, SLICE("0")))
        return a != SECTION || !json_is_string(value);
    return slice_trim(text).n == 0 || json_is_false(value);
}

/* Stores an argument's value in the call. Returns false if the value is invalid. */
static bool store_argument(enum argument a, struct slice text, struct mcp_call *call,
                           struct buf *warnings)
{
    uint64_t limit = 0;
    switch (a) {
    case QUERY:
        return query_parse(text, &call->search.query) == DI_OK &&
               !query_is_empty(&call->search.query);
    case LIMIT:
        if (!text_parse_u64(text, UINT64_MAX, &limit) || limit == 0)
            return false;
        if (limit > HITS_MAX)
            buf_printf(warnings, "The limit was reduced to the maximum of %d.\n", HITS_MAX);
        call->search.limit = limit > HITS_MAX ? HITS_MAX : (uint32_t)limit;
        return true;
    case CURRENT:
        call->search.only_current =
            slice_equal_nocase(text, SLICE("true")) || slice_equal(text, SLICE("1"));
        return call->search.only_current || slice_equal_nocase(text, SLICE("false"));
    case RFC:
        return parse_rfc(text, call);
    case SECTION:
        if (call->anchor[0] != '\0' && !slice_equal(slice_trim(text), slice_of(call->anchor)))
            buf_printf(warnings, "The section %s in the argument rfc was ignored.\n", call->anchor);
        (void)text_sanitise(call->anchor, sizeof call->anchor, slice_trim(text));
        return true;
    case AGAINST:
        (void)text_sanitise(call->compare_with, sizeof call->compare_with, slice_trim(text));
        return true;
    case RULE:
        (void)text_sanitise(call->rule, sizeof call->rule, slice_trim(text));
        return true;
    default:
        return text_parse_u32(text, UINT32_MAX, &call->page) && call->page > 0;
    }
}

static void parse_argument(enum argument a, const json_t *value, struct mcp_call *call,
                           struct buf *why, struct buf *warnings)
{
    char digits[DIGITS_SIZE];
    const char *name = arguments[a].name;
    const struct slice text = argument_text(a, value, digits);
    const bool is_missing = value == NULL || json_is_null(value);
    if (!arguments[a].is_required && is_placeholder(a, value, text)) {
        if (!is_missing && a != CURRENT)
            buf_printf(warnings, "The argument %s was ignored because it is empty or 0.\n", name);
    } else if (text.p == NULL || !store_argument(a, text, call, warnings)) {
        buf_printf(why, "The argument %s is %s. %s\n", name, is_missing ? "missing" : "invalid",
                   arguments[a].description);
    } else if (a == SECTION && json_is_real(value) && strchr(digits, '.') != NULL) {
        buf_printf(
            warnings,
            "The section was passed as the number %s. If you meant %s0, pass it as a string.\n",
            digits, digits);
    }
}

static bool accepts_argument_name(enum mcp_tool tool, const char *name)
{
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++)
        if (accepts_argument(tool, a) && strcmp(name, arguments[a].name) == 0)
            return true;
    return false;
}

static void warn_about_unknown_arguments(enum mcp_tool tool, json_t *given, struct buf *warnings)
{
    size_t unknown = 0;
    for (void *at = json_object_iter(given); at != NULL; at = json_object_iter_next(given, at)) {
        const char *key = json_object_iter_key(at);
        char name[48];

        if (accepts_argument_name(tool, key))
            continue;
        unknown++;
        if (unknown > UNKNOWN_REPORTED_MAX)
            continue;
        (void)text_sanitise(name, sizeof name, slice_of(key));
        buf_printf(warnings, "The unknown argument \"%s\" was ignored.\n", name);
    }
    if (unknown == 0)
        return;
    buf_printf(warnings, "The %s tool accepts only these arguments:", tools[tool].name);
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++)
        if (accepts_argument(tool, a))
            buf_printf(warnings, " %s", arguments[a].name);
    buf_append_char(warnings, '\n');
}

void mcp_call_parse(enum mcp_tool tool, json_t *given, struct mcp_call *out, struct buf *why,
                    struct buf *warnings)
{
    *out = (struct mcp_call){.tool = tool, .search.limit = HITS_DEFAULT, .page = 1};
    for (enum argument a = 0; a < ARGUMENT_COUNT; a++)
        if (accepts_argument(tool, a))
            parse_argument(a, json_object_get(given, arguments[a].name), out, why, warnings);
    if (rfc_anchor_resembles_range(out->anchor))
        buf_append_str(warnings,
                       "Ranges of sections are not supported. Request each section separately.\n");
    warn_about_unknown_arguments(tool, given, warnings);
}
