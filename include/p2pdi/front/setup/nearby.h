/* Finds a registration server in this network if the user named none. Main thread. */
#ifndef P2PDI_SETUP_NEARBY_H
#define P2PDI_SETUP_NEARBY_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/options/options.h"

#include "p2pdi/common/base/addr.h"

/* Options in which --rs is the server that was found. */
struct nearby {
    struct options options;
    char rs[ADDR_TEXT_SIZE];
    bool has_searched; /* the network was asked */
};

/* May documents be offered to a server that is found? Yes with --discover, and if it has our key. */
bool nearby_is_wanted(const struct options *o);
/*
 * Returns o if the user named a server, if one runs on this machine, or if none answers; else the
 * options in n, which are valid as long as o is. Documents are offered there only if that is wanted, or
 * if the user of a peer says yes. Otherwise the program only downloads. `search` needs the same
 * agreement to use the server at all.
 */
const struct options *nearby_server(const struct options *o, struct events *e, struct nearby *n);
/* Is no server named, and does none run on this machine? o: what nearby_server has returned. */
bool nearby_is_alone(const struct options *o);

#endif
