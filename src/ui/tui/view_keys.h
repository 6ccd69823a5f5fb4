/* Describes what each key does in the current view, for the help. UI thread only. */
#ifndef P2PDI_TUI_VIEW_KEYS_H
#define P2PDI_TUI_VIEW_KEYS_H

#include "p2pdi/ui/widget/keys.h"

/* Returns what the key does in the current view of `arg`, a struct app; NULL if it does nothing. */
const char *view_keys_describe(const void *arg, const struct key_binding *key);

#endif
