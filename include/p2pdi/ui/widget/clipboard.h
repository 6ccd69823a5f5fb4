/* Copies text to the clipboard. UI thread only. */
#ifndef P2PDI_WIDGET_CLIPBOARD_H
#define P2PDI_WIDGET_CLIPBOARD_H

/*
 * Sends sanitised text to the terminal, tmux and desktop clipboards. Best effort: none of them
 * reports success.
 */
void clipboard_copy(const char *text);

#endif
