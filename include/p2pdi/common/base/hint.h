/* Defines the flag that a hint, the advice after an error message, can carry. */
#ifndef P2PDI_BASE_HINT_H
#define P2PDI_BASE_HINT_H

#include <stdbool.h>

/*
 * Begins a hint that gets no reminder to repeat the typed options, because it has its own, or
 * because its command is for another machine or user. The flag is part of the string so that it
 * survives tables, events and copies. It must come first, and is never shown.
 */
#define HINT_VERBATIM "\001"

static inline bool hint_is_verbatim(const char *hint)
{
    return hint[0] == HINT_VERBATIM[0];
}

/* Returns the hint without its flag. */
static inline const char *hint_text(const char *hint)
{
    return hint_is_verbatim(hint) ? hint + 1 : hint;
}

#endif
