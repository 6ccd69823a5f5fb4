/* Prints the requirements of an RFC for `p2pdi read --requirements`. Main thread. */
#ifndef P2PDI_CLI_CHECKLIST_H
#define P2PDI_CLI_CHECKLIST_H

#include "p2pdi/front/setup/inquiry.h"

/* Prints those of a section, or all if it is NULL. The text has no notes between its lines. */
enum cli_exit checklist_print(struct inquiry *in, const struct consult_rfc *doc,
                              const struct rfc_section *s) DI_MUST_CHECK;

#endif
