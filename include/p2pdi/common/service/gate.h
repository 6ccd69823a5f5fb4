/*
 * Access control for the servers of this process (PROTOCOL.md "A network with a key"). Members have
 * full access. If the network has a key, other clients get only web pages, and only as --web
 * allows.
 */
#ifndef P2PDI_SERVICE_GATE_H
#define P2PDI_SERVICE_GATE_H

#include "p2pdi/common/server/server.h"
#include "p2pdi/common/wire/message.h"

/* Which clients are served over plain HTTP. /metrics exports these values. */
enum gate_web_access { GATE_WEB_ALL, GATE_WEB_LOCAL, GATE_WEB_OFF };

/*
 * Sets which clients get web pages; GATE_WEB_ALL by default. Main thread, before a server starts.
 */
void gate_set_web_access(enum gate_web_access web);
/* Turns off the check of gate_address_list_refusal_text. Main thread, before a server starts. */
void gate_allow_any_name(void);
/* Returns which clients get web pages. Any thread. */
enum gate_web_access gate_web_access(void);

/* Returns the text of the 403 response, or NULL if the request is allowed. Worker thread. */
const char *gate_refusal_text(const struct server_conn *c, const struct wire_request *r);
/*
 * Like gate_refusal_text, for an allowed HTTP request for a list of peers' addresses. Refuses a Host
 * that may be the name of a web site, which could read the list by DNS rebinding. Worker thread.
 */
const char *gate_address_list_refusal_text(const struct wire_request *r);
/*
 * Does the request come from a browser on this machine, as GATE_WEB_LOCAL requires? Worker thread.
 */
bool gate_is_local_request(const struct server_conn *c, const struct wire_request *r);
/* Appends a gauge showing who can view the pages of the server listening on listen_addr. */
void gate_format_prometheus(struct buf *out, const char *role, const struct addr *listen_addr);

#endif
