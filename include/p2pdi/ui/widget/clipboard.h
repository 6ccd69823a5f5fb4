/* Copies a text for the user to paste elsewhere. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_CLIPBOARD_H
#define P2PDI_WIDGET_CLIPBOARD_H

/*
 * Sends a sanitized text to the clipboards of the terminal, tmux and the desktop. None of them
 * reports success.
 */
void clipboard_copy(const char *text);

#endif
