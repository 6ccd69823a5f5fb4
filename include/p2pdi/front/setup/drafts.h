/* Decides whether an argument names a file rather than an RFC, and reads that file. Main thread. */
#ifndef P2PDI_SETUP_DRAFTS_H
#define P2PDI_SETUP_DRAFTS_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"
#include "p2pdi/rfc/cite/location.h"

/*
 * Returns the length of the existing path at the start of the argument, or 0. The path must contain
 * a slash or end with ".txt". It may be followed by an anchor such as "#4.2".
 */
size_t drafts_path_length(const char *argument);
/* Compares each file that is named like an RFC with that RFC, and reports those that differ. */
void drafts_compare_with_rfcs(struct cmd_context *w, struct events *e);
/*
 * Does the argument name a file, other than a copy of an RFC? Call drafts_compare_with_rfcs first.
 */
bool drafts_is_file(const char *argument);
/* Reads the named file as a draft (rfc/cite/draft.h), or reports the error. */
enum cli_exit drafts_read(struct events *e, const char *argument, struct rfc_location *out);
/*
 * Returns the error message suffix ", and no such file exists" if the argument looks like a path,
 * and otherwise "".
 */
const char *drafts_missing_file_suffix(struct slice argument);

#endif
