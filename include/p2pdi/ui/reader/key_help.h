/* The help, as a document for the reader. */
#ifndef P2PDI_READER_KEY_HELP_H
#define P2PDI_READER_KEY_HELP_H

#include "p2pdi/ui/reader/document.h"
#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/keys.h"

struct help_request {
    enum key_context context;       /* where the user has asked */
    bool has_dashboard;             /* else only the keys that work there are listed */
    const char *pane;               /* its name, and what it shows: */
    const struct table_type *table; /* NULL: no columns */
    int cells;                      /* of the screen */
};

/*
 * Explains the states and columns of a pane, and lists the keys. In the reader its own keys come
 * first. Those that do not work here are dim. DI_NOMEM.
 */
enum di_err help_new(const struct help_request *request, struct document **out) DI_MUST_CHECK;

#endif
