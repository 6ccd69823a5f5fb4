/* Splits the response to /notes.json into each RFC's notes (PROTOCOL.md, "Searching"). Pure. */
#ifndef P2PDI_RESULTS_NOTES_BATCH_H
#define P2PDI_RESULTS_NOTES_BATCH_H

#include "p2pdi/common/base/number_set.h"

/*
 * Calls `visit` with the JSON text of the notes of each of `rfcs`, for search_json_read_notes.
 * Skips an RFC if its object is not at the expected position in the response.
 */
void notes_batch_split(struct slice json, const struct number_set *rfcs,
                       void (*visit)(void *arg, uint32_t rfc, struct slice notes), void *arg);

#endif
