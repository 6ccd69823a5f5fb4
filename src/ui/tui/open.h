/* Opens what is at the cursor: a document, a peer's index, a log line. In the thread of tui_run. */
#ifndef P2PDI_TUI_OPEN_H
#define P2PDI_TUI_OPEN_H

#include "app.h"

/* Opens the row in focus. */
void open_row(struct app *a);
/*
 * Reads an RFC from a section on; "": from the top. One that is not here is downloaded first:
 * meanwhile the reader shows how far it is.
 */
void open_rfc(struct app *a, uint32_t rfc, const char *section);
/* Follows the link that is chosen in the reader. false: none is. */
bool open_link(struct app *a);
/* Shows the errata that are not verified, or hides them again. */
void open_errata(struct app *a);
/* Handles a key on the page about a download. false: no such page is open, or it ignores the key. */
bool open_key(struct app *a, enum key_action action);
/*
 * Opens the document that the reader waits for if it has arrived, or else shows its progress.
 * false: the caller should not draw yet, since the document may come in a moment.
 */
bool open_update(struct app *a);
/* Does the reader wait for a document that is on its way? */
bool open_is_waiting(const struct app *a);
/* Goes back to the previous place, or stays if its RFC cannot be read. false: the history is empty. */
bool open_last(struct app *a);
/* Shows an empty page of search results, with the prompt for the query. */
void open_find(struct app *a);
/*
 * Searches for the prompt's text after each key. Asks other peers only when the user closes the
 * prompt.
 */
void open_hits(struct app *a, enum prompt_outcome outcome);
/* Reads the chosen hit, from its sentence on. */
void open_hit(struct app *a);
void open_help(struct app *a);
/* Shows the open document in $PAGER. */
void open_pager(struct app *a);
/* Leaves the terminal to the server's dashboard for a while. */
void open_server(struct app *a);

#endif
