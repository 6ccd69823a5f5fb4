/* Copies text to the clipboard. UI thread only. */
#ifndef P2PDI_WIDGET_CLIPBOARD_H
#define P2PDI_WIDGET_CLIPBOARD_H

/*
 * Sends sanitised text to the clipboards of the terminal, tmux and the desktop. None of them
 * reports success.
 */
void clipboard_copy(const char *text);

#endif
