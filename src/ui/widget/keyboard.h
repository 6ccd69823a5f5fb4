/* Turns the terminal's bytes into keys and reports of the mouse. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_KEYBOARD_H
#define P2PDI_WIDGET_KEYBOARD_H

#include <ncurses.h>

/* Lets screen_key read from that window, which curses fills from `in`. */
void keyboard_start(WINDOW *window, FILE *in);
/* Asks the terminal again for reports of the mouse, if that is on. */
void keyboard_renew_mouse(void);

#endif
