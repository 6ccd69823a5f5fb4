/*
 * Holds the pre-shared TLS keys of this process. Once the process has keys, every stream that it
 * opens uses TLS, and its servers can distinguish members from outsiders. No caller has to ask for
 * TLS, and none can opt out (PROTOCOL.md "A network with a key").
 */
#ifndef P2PDI_NET_KEYS_H
#define P2PDI_NET_KEYS_H

#include "p2pdi/common/base/key.h"

/*
 * Loads the keys from the file at path; errors as for key_list_load. The "keys" thread then rereads
 * the file once a second, and shuts down connections whose key has been removed. If the file goes
 * missing or is corrupt, the current keys are kept. Call it on the main thread, before the first
 * connection.
 */
enum di_err net_keys_open(const char *path, char why[KEY_WHY_SIZE]);
/* Forgets the keys, if any. Call it on the main thread, after the last connection has closed. */
void net_keys_close(void);

/* ---- any thread ------------------------------------------------------------------------------ */

bool net_keys_are_used(void);
/* Copies the names of the keys, the newest first. Returns how many there are. */
size_t net_keys_names(char out[KEYS_MAX][KEY_NAME_SIZE]);
/* Copies the name of the newest key, or an empty string if there are no keys. */
void net_keys_newest_name(char out[KEY_NAME_SIZE]);
/* Does this process have a key with this name? */
bool net_keys_contains(struct slice name);
/* Appends the number of connections accepted with each key to the /metrics text. */
void net_keys_format_prometheus(struct buf *out, const char *role);
/*
 * Returns a hint for a DI_KEY_... error, or NULL for any other error. The text is valid until this
 * thread's next call, and may begin with HINT_VERBATIM.
 */
const char *net_keys_error_hint(enum di_err err);

#endif
