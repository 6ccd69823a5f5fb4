/* Chooses the terminfo entry and the locale of the terminal. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_TERMINAL_TYPE_H
#define P2PDI_WIDGET_TERMINAL_TYPE_H

#include <locale.h>
#include <stdbool.h>

/*
 * Loads the description that TERM names, or else xterm's, and returns its name. The caller frees
 * cur_term with del_curterm. NULL: there is none.
 */
const char *terminal_type_load(int fd);
/* Is this terminfo string capability present? */
bool terminal_type_has(const char *capability);
/* Returns the user's locale for characters, for freelocale; 0: only the C locale is there. */
locale_t terminal_type_new_locale(void);

#endif
