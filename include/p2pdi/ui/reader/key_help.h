/* Generates the help as a document for the reader. */
#ifndef P2PDI_READER_KEY_HELP_H
#define P2PDI_READER_KEY_HELP_H

#include "p2pdi/ui/reader/document.h"
#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/keys.h"

struct help_request {
    enum key_context context; /* the view from which help was opened */
    /* Returns the description of a key in that view, or NULL if the key is unused there. */
    const char *(*describe_key)(const void *arg, const struct key_binding *key);
    const void *arg;
    const char *pane_name;          /* the name of the pane in focus */
    const struct table_type *table; /* the table to explain; may be NULL */
    bool has_load_line; /* the screen shows the meters of the threads, which need a legend */
    int width_cells;    /* terminal width */
};

/*
 * Creates a help page that explains a pane's states and columns, and lists the keys that work in
 * the view, the main ones first. May fail with DI_NOMEM.
 */
enum di_err help_new(const struct help_request *request, struct document **out);

#endif
