/* The RFCs of an author, for the questions of this module. */
#ifndef P2PDI_CONSULT_CONSULT_AUTHORS_H
#define P2PDI_CONSULT_CONSULT_AUTHORS_H

#include "consult_impl.h"

/* Does what consult_author does, within an answer that has begun. */
enum di_err consult_find_author(struct consult *c, const char *name, struct number_set *out,
                                struct consult_gaps *gaps) DI_MUST_CHECK;

#endif
