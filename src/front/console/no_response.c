/* Reports servers and peers that did not respond. Any thread. */
#include "p2pdi/front/console/no_response.h"

#include "p2pdi/front/console/event_format.h"

#include "p2pdi/common/base/json_write.h"

#include <stdio.h>

void no_response_print_event(struct events *e, const char *role, const char *name)
{
    struct buf out;

    if (!e->json)
        return;
    buf_init(&out, EVENTS_RESULT_MAX);
    event_json_begin(&out, "unheard", events_since_start_us(e));
    json_write_text(&out, "role", role);
    json_write_text(&out, "address", name);
    event_json_end(&out);
    (void)events_print_table(e, &out, true);
    buf_fini(&out);
}

void no_response_warn_server(struct events *e, const char *name, enum di_err why)
{
    char sentence[512];

    (void)snprintf(sentence, sizeof sentence,
                   "results may be incomplete: no response from the server %.300s: %.100s", name,
                   di_err_text(why));
    events_notice(e, sentence);
    no_response_print_event(e, "server", name);
}

bool no_response_warn_servers(struct events *e, struct peer *peer)
{
    struct unresponsive_server servers[PEER_RS_MAX];
    const size_t count = registrar_list_unresponsive_servers(peer_modules(peer).registrar, servers);
    bool hangs = false;

    for (size_t i = 0; i < count; i++) {
        no_response_warn_server(e, servers[i].name, servers[i].err);
        hangs = hangs || servers[i].is_hanging;
    }
    return hangs;
}
