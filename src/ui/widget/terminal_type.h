/* Chooses the terminfo entry and the locale of the terminal. UI thread only. */
#ifndef P2PDI_WIDGET_TERMINAL_TYPE_H
#define P2PDI_WIDGET_TERMINAL_TYPE_H

#include <locale.h>

/*
 * Loads the terminfo entry that TERM names, or else xterm's, and returns its name, or NULL if there
 * is none. The caller frees cur_term with del_curterm.
 */
const char *terminal_type_load(int fd);
/* Is this terminfo string capability present? */
bool terminal_type_has_capability(const char *capability);
/*
 * Returns the user's LC_CTYPE locale, to be freed with freelocale; 0 if only the C locale is
 * available.
 */
locale_t terminal_type_new_locale(void);

#endif
