/* Builds the PQUERY with "Holds: all", and parses its response. Any thread. */
#include "p2pdi/common/client/holds_query.h"

#include "p2pdi/common/client/peer_limits.h"
#include "p2pdi/common/net/route.h"

struct wire_request holds_query_request(void)
{
    return (struct wire_request){
        .method = WIRE_PQUERY, .limit = PEER_SAMPLE_MAX, .holds = SLICE("all")};
}

enum di_err holds_query_read(const struct reply *reply, const struct addr *server,
                             void (*visit)(void *arg, const struct wire_peer_row *row,
                                           struct slice holds),
                             void *arg)
{
    const struct slice table = buf_slice(&reply->body);
    struct wire_rows_cursor cursor = {0};
    struct wire_peer_row row;

    while (reply->head.status == 200 && wire_peer_rows_next(&cursor, table, &row)) {
        net_route_locate_peer(&row, server);
        visit(arg, &row, cursor.holds.n <= WIRE_HOLDS_MAX ? cursor.holds : SLICE(""));
    }
    return cursor.error_text[0] != '\0'
               ? warn_bad_response(server, "invalid table: %s", cursor.error_text)
               : DI_OK;
}
