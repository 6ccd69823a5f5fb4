/* Prints the requirements of an RFC for `p2pdi read --requirements`. Main thread. */
#ifndef P2PDI_CLI_CHECKLIST_H
#define P2PDI_CLI_CHECKLIST_H

#include "p2pdi/front/setup/lookup_session.h"

/*
 * Prints the requirements of section s, or of the whole RFC if s is NULL. Errata notes must not
 * have been inserted into doc's text.
 */
enum cli_exit checklist_print(struct lookup_session *session, const struct lookup_rfc *doc,
                              const struct rfc_section *s);

#endif
