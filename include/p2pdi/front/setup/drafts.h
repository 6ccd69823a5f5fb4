/* Decides whether an argument names a file in place of an RFC, and reads that file. Main thread. */
#ifndef P2PDI_SETUP_DRAFTS_H
#define P2PDI_SETUP_DRAFTS_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"
#include "p2pdi/rfc/cite/location.h"

/*
 * Returns the length of the existing path with which the argument begins, or 0. The path must have
 * a slash or end with ".txt". An anchor such as "#4.2" may follow it.
 */
size_t drafts_find_path(const char *argument);
/* Compares each file that is named like an RFC with that RFC, and tells of those that differ. */
void drafts_compare(struct cmd_context *w, struct events *e);
/* Does the argument name a file that is not just a copy of an RFC? Call drafts_compare first. */
bool drafts_is_file(const char *argument);
/* Reads the file that the argument names as a draft (rfc/cite/draft.h), or reports why it cannot. */
enum cli_exit drafts_read(struct events *e, const char *argument, struct rfc_location *out)
    DI_MUST_CHECK;
/*
 * Returns ", and no such file exists" for an error message if the argument looks like a path;
 * else "".
 */
const char *drafts_missing(struct slice argument);

#endif
