/* The help, as a document for the reader. */
#ifndef P2PDI_READER_KEY_HELP_H
#define P2PDI_READER_KEY_HELP_H

#include "p2pdi/front/reader/document.h"
#include "p2pdi/front/widget/column.h"
#include "p2pdi/front/widget/keys.h"

/*
 * Explains the states and columns of a pane, and lists the keys; those that do not work here are dim.
 * table: what the pane shows; NULL: it has no columns. DI_NOMEM.
 */
enum di_err help_new(enum key_context context, const char *pane, const struct table_type *table,
                     struct document **out) DI_MUST_CHECK;

#endif
