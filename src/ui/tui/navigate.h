/* Opens the item at the cursor: a document, a peer's index or a log line. UI thread only. */
#ifndef P2PDI_TUI_NAVIGATE_H
#define P2PDI_TUI_NAVIGATE_H

#include "app.h"

/* Opens the selected row of the focused pane. */
void navigate_to_selected_row(struct app *a);
/*
 * Opens an RFC at a section ("": the top). A missing RFC is downloaded first, while the reader
 * shows the progress.
 */
void navigate_to_rfc(struct app *a, uint32_t rfc, const char *section);
/* Follows the link selected in the reader. Returns false if there is none. */
bool navigate_follow_link(struct app *a);
/* Toggles the display of unverified errata. */
void navigate_toggle_errata(struct app *a);
/*
 * Handles a key on the download page. Returns false if that page is not open or the key is unused.
 */
bool navigate_handle_download_key(struct app *a, enum key_action action);
/*
 * Opens the document that the reader is waiting for if it has arrived, or else shows its progress.
 * Returns false if the caller should not draw yet, since the document may be about to arrive.
 */
bool navigate_poll_download(struct app *a);
/* Is the reader waiting for a download? */
bool navigate_is_awaiting_download(const struct app *a);
/*
 * Goes back to the previous location, unless its RFC cannot be read. Returns false if the history
 * is empty.
 */
bool navigate_back(struct app *a);
/* Shows an empty page of search results, with the prompt for the query. */
void navigate_to_text_search(struct app *a);
/*
 * Reruns the search after each key press at the prompt. Other peers are queried only when the query
 * is submitted.
 */
void navigate_update_search(struct app *a, enum prompt_outcome outcome);
/* Opens the selected hit at the matching sentence. */
void navigate_to_selected_hit(struct app *a);
void navigate_to_help(struct app *a);
/* Wraps the list of keys, if it is open, to the current width of the terminal. */
void navigate_rewrap_help(struct app *a);
/* Shows the open document in $PAGER. */
void navigate_to_pager(struct app *a);
/* Hands the terminal to the server's dashboard until the user quits it. */
void navigate_to_server_dashboard(struct app *a);

#endif
