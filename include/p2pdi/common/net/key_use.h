/* Supplies the TLS keys to connections, and tracks which key each one uses. Any thread. */
#ifndef P2PDI_NET_KEY_USE_H
#define P2PDI_NET_KEY_USE_H

#include "p2pdi/common/net/keys.h"

/* Copies the keys in the order in which a client tries them. */
void net_keys_to_try(struct key_list *out);
/*
 * Puts the named key first in net_keys_to_try for a while. Call it when a server has accepted that
 * key after refusing others.
 */
void net_keys_prefer(const char *name);
/* Counts an accepted connection that uses the named key, for /metrics. */
void net_keys_count_connection(const char *name);

/*
 * Registers the socket fd to be shut down when the named key is removed from the key file. Returns
 * false if the key is already gone, or if out of memory.
 */
[[nodiscard]] bool net_keys_bind_socket(int fd, const char *name);
/* Undoes net_keys_bind_socket for fd, if fd was bound. Call it before the socket is closed. */
void net_keys_unbind_socket(int fd);

#endif
