/*
 * Decides which clients the servers of this process answer (PROTOCOL.md "A network with a key").
 * Members get every answer. With a key others get only web pages, and only as --web says.
 */
#ifndef P2PDI_SERVICE_GATE_H
#define P2PDI_SERVICE_GATE_H

#include "p2pdi/common/server/server.h"
#include "p2pdi/common/wire/message.h"

/* Which clients get answers over plain HTTP. /metrics shows the setting as these numbers. */
enum gate_web { GATE_WEB_ALL, GATE_WEB_LOCAL, GATE_WEB_OFF };

/*
 * Sets which clients get web pages; GATE_WEB_ALL by default. Main thread, before a server starts.
 */
void gate_set_web(enum gate_web web);
/* Returns which clients get web pages. Any thread. */
enum gate_web gate_web(void);

/* Returns the text of the 403 for this request, or NULL if it is allowed. Worker thread. */
const char *gate_refusal(const struct server_conn *c, const struct wire_request *r);
/*
 * Does the request come from a browser of this machine, as GATE_WEB_LOCAL demands? Worker thread.
 */
bool gate_is_local(const struct server_conn *c, const struct wire_request *r);
/* Appends the gauge that tells who gets pages from a server that listens at that address. */
void gate_format_prometheus(struct buf *out, const char *role, const struct addr *listens);

#endif
