/* A hint is the advice after an error message. This header marks hints that are shown as is. */
#ifndef P2PDI_BASE_HINT_H
#define P2PDI_BASE_HINT_H

/*
 * Prefix for a hint that must not get the usual reminder to repeat the command-line options,
 * because it includes its own options, or because its command is for another machine or user. The
 * flag is part of the string, so it survives when the hint is copied or stored in a table or an
 * event. It must come first, and is never shown.
 */
#define HINT_VERBATIM "\001"

static inline bool hint_is_verbatim(const char *hint)
{
    return hint[0] == HINT_VERBATIM[0];
}

/* Returns the hint without its flag. */
static inline const char *hint_strip_flag(const char *hint)
{
    return hint_is_verbatim(hint) ? hint + 1 : hint;
}

#endif
