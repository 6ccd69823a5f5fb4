/* Lists a library as its peer would, without a peer and without a port. Main thread. */
#ifndef P2PDI_SETUP_OWN_INDEX_H
#define P2PDI_SETUP_OWN_INDEX_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/options/options.h"

/*
 * Adds a row for each document of --share that fits the table's pattern, and counts all
 * documents. A library that does not exist has none. The first call reads all files; later ones use a
 * cache below --state. A signal ends it with DI_CANCELLED.
 */
enum di_err own_index_read(const struct options *o, struct events *e, struct index_table *out,
                           size_t *count) DI_MUST_CHECK;

#endif
