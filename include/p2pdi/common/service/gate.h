/*
 * Decides which clients the servers of this process answer (PROTOCOL.md "A network with a key").
 * Members get every answer. With a key others get only web pages, and only as --web says.
 */
#ifndef P2PDI_SERVICE_GATE_H
#define P2PDI_SERVICE_GATE_H

#include "p2pdi/common/server/server.h"
#include "p2pdi/common/wire/message.h"

/* Who gets answers over plain HTTP. /metrics tells it by these numbers. */
enum gate_web { GATE_WEB_ALL, GATE_WEB_LOCAL, GATE_WEB_OFF };

/* GATE_WEB_ALL at first. Main thread, before a server starts. */
void gate_set_web(enum gate_web web);
/* Any thread. */
enum gate_web gate_web(void);

/* Worker. Returns the text of the 403 that this request gets; NULL: it is answered. */
const char *gate_refusal(const struct net_conn *c, const struct wire_request *r);
/* Worker. Does the request come from a browser of this machine, as GATE_WEB_LOCAL demands? */
bool gate_is_local(const struct net_conn *c, const struct wire_request *r);
/* Appends the gauge that tells who gets pages from a server that listens at that address. */
void gate_format_prometheus(struct buf *out, const char *role, const struct addr *listens);

#endif
