/* Decodes the terminal's input into keys and mouse reports. UI thread only. */
#ifndef P2PDI_WIDGET_KEYBOARD_H
#define P2PDI_WIDGET_KEYBOARD_H

#include <ncurses.h>

/* Makes terminal_read_key read from `window`, which curses fills from `in`. */
void keyboard_start(WINDOW *window, FILE *in);
/* Enables the terminal's mouse reporting again, if the mouse is on. */
void keyboard_reenable_mouse(void);

#endif
