/* What `p2pdi read` prints when it does not open the reader. Main thread. */
#ifndef P2PDI_CLI_PRINTED_RFC_H
#define P2PDI_CLI_PRINTED_RFC_H

#include "p2pdi/front/setup/lookup_session.h"

/*
 * Prints the lines that the anchor selects, or their requirements, and then the RFC's status. doc
 * must have its text. s is the anchor's section, or NULL if it names none.
 */
enum cli_exit printed_rfc_text(struct lookup_session *session, struct lookup_rfc *doc,
                               const struct rfc_section *s, const char *anchor);
/* Prints the ABNF rules that --grammar selects from section s, or from the whole RFC if s is NULL. */
enum cli_exit printed_rfc_grammar(struct lookup_session *session, struct lookup_rfc *doc,
                                  const struct rfc_section *s);

#endif
