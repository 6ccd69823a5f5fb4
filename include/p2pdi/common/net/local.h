/*
 * Unix domain sockets between one user's programs on one machine. The descriptors are non-blocking;
 * the caller uses them with poll(), read() and write().
 */
#ifndef P2PDI_NET_LOCAL_H
#define P2PDI_NET_LOCAL_H

#include "p2pdi/common/base/err.h"

#define NET_LOCAL_TOP "top" /* the name of the socket for `p2pdi top`, in a state directory */

/*
 * Creates the socket dir/name (mode 0600) and listens on it, replacing any socket left by an
 * earlier process. This process gets SIGIO when a client connects. The errors include DI_ACCESS,
 * DI_READ_ONLY, DI_NO_SPACE and DI_NOT_FOUND.
 */
enum di_err net_local_listen(const char *dir, const char *name, int *out_fd);
/* Closes the listening socket fd, and removes its file dir/name. */
void net_local_close(int fd, const char *dir, const char *name);
/*
 * Shuts down both directions. The descriptor stays open, so this is safe while another thread uses
 * it.
 */
void net_local_hang_up(int fd);
/*
 * Accepts the next connection from this user or root, and closes those from other users. Returns -1
 * if none is pending.
 */
int net_local_accept(int fd);
/*
 * Connects to dir/name. DI_NOT_FOUND or DI_REFUSED: no program listens there. DI_ACCESS: the socket
 * belongs to another user. DI_BUSY: its backlog is full.
 */
enum di_err net_local_connect(const char *dir, const char *name, int *out_fd);

#endif
