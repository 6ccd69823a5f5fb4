/*
 * Feeds arbitrary bytes to the server for assistants, whole and in pieces. Each line that it writes is
 * a message of JSON-RPC or a batch of responses, the pieces change nothing, and a ping after any
 * input is answered.
 */
#include "p2pdi/front/mcp/session.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(int good)
{
    if (!good)
        abort();
}

static void serve(struct mcp_session *s, struct slice input, size_t piece)
{
    const struct slice pong = SLICE("{\"jsonrpc\":\"2.0\",\"id\":0,\"result\":{}}\n");
    struct mcp_call call;
    struct buf text;

    mcp_session_init(s);
    for (size_t at = 0; at < input.n; at += piece)
        mcp_session_feed(s,
                         (struct slice){input.p + at, input.n - at < piece ? input.n - at : piece});
    mcp_session_feed(s, SLICE("\n{\"jsonrpc\":\"2.0\",\"id\":0,\"method\":\"ping\"}\n"));
    check(s->out.len >= pong.n &&
          memcmp(buf_bytes(&s->out) + s->out.len - pong.n, pong.p, pong.n) == 0);

    buf_init(&text, MCP_MESSAGE_MAX);
    buf_append(&text, input.p, input.n < 100 ? input.n : 100);
    while (mcp_session_next_call(s, &call)) {
        check(call.page > 0 && call.search.limit > 0 && call.search.limit <= SEARCH_LIMIT_MAX);
        check(call.tool == MCP_SEARCH || (call.rfc > 0 && call.rfc <= RFC_NUMBER_MAX));
        mcp_session_report_progress(s, 1, 2);
        mcp_session_finish_call(s, &text, false);
    }
    buf_fini(&text);
}

static bool is_response(const json_t *message)
{
    return json_is_object(json_object_get(message, "result")) !=
           json_is_object(json_object_get(message, "error"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice input = {(const char *)data, size};
    struct mcp_session whole, pieces;

    serve(&whole, input, size);
    serve(&pieces, input, 1 + size % 7);
    struct slice rest = {buf_bytes(&whole.out), whole.out.len};
    check(slice_equal(rest, (struct slice){buf_bytes(&pieces.out), pieces.out.len}));
    while (rest.n > 0) {
        const struct slice line = slice_split(rest, '\n', &rest);
        json_t *response =
            json_loadb(line.p, line.n, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, NULL);

        check(rest.p != NULL);
        check(is_response(response) || json_array_size(response) > 0 ||
              json_object_get(json_object_get(response, "params"), "progressToken") != NULL);
        for (size_t i = 0; i < json_array_size(response); i++)
            check(is_response(json_array_get(response, i)));
        json_decref(response);
    }
    mcp_session_fini(&pieces);
    mcp_session_fini(&whole);
    return 0;
}
