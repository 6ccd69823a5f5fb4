/* How links use the keys of the process. Any thread. */
#ifndef P2PDI_NET_KEY_USE_H
#define P2PDI_NET_KEY_USE_H

#include "p2pdi/common/net/keys.h"

/* Copies the keys in the order in which a client tries them. */
void net_keys_to_try(struct key_list *out);
/* Notes that a server knew this key, and not those that were tried before it. */
void net_keys_prefer(const char *name);
/* Counts a connection that a client made with this key. */
void net_keys_count(const char *name);

/*
 * Has the socket shut down when that key is dropped. false: the key is gone already, or memory is
 * short.
 */
bool net_keys_bind(int fd, const char *name) DI_MUST_CHECK;
/* Undoes that, if it was done. Call it before the socket is closed. */
void net_keys_unbind(int fd);

#endif
