/* Parses the RFC numbers that limit `update` and `verify`. Main thread. */
#ifndef P2PDI_SETUP_RFC_SELECTION_H
#define P2PDI_SETUP_RFC_SELECTION_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/options/options.h"
#include "p2pdi/rfc/cite/rfc_set.h"

/* The RFCs selected by the arguments. An empty selection means all RFCs. */
struct rfc_selection {
    struct rfc_range *ranges;
    size_t count, cap;
};

/*
 * Parses the arguments into *out, which must be zeroed, and reports an invalid one. The caller frees
 * out->ranges, even on failure.
 */
enum cli_exit rfc_selection_parse(const struct options *o, struct events *e, const char *command,
                                  struct rfc_selection *out);

#endif
