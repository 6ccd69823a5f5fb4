/* Completes the dashboard's record of a request whose response was deferred. */
#ifndef P2PDI_RS_SNAPSHOT_H
#define P2PDI_RS_SNAPSHOT_H

#include "p2pdi/common/service/service.h"

/* Adds the response to the request that rs_view_record_request has labelled. Listener or worker. */
void rs_view_record_parked_response(struct service *s, uint64_t label, struct slice head);

#endif
