/* Copies a text for the user to paste elsewhere. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_CLIPBOARD_H
#define P2PDI_WIDGET_CLIPBOARD_H

/* Offers a clean text to the terminal, to tmux and to the desktop. None tells whether it took it. */
void clipboard_copy(const char *text);

#endif
