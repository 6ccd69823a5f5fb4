/*
 * Connections between programs of one user on one machine, by a socket in the file system (unix(7)).
 * Their descriptors do not block. Whoever gets one uses it with poll(), read() and write().
 */
#ifndef P2PDI_NET_LOCAL_H
#define P2PDI_NET_LOCAL_H

#include "p2pdi/common/base/err.h"

#define NET_LOCAL_TOP "top" /* the name of the socket for `p2pdi top`, in a state directory */

/*
 * Makes dir/name (mode 0600) and listens there; what an earlier process left there is replaced. This
 * process gets SIGIO when somebody connects. DI_ACCESS, DI_READ_ONLY, DI_NO_SPACE, DI_NOT_FOUND …
 */
enum di_err net_local_listen(const char *dir, const char *name, int *out_fd) DI_MUST_CHECK;
/* Removes the name, too. */
void net_local_close(int fd, const char *dir, const char *name);
/* Ends a connection for both sides. The descriptor stays open, so another thread may be using it. */
void net_local_hang_up(int fd);
/* Takes the next connection; those of other users than this one and root are closed. -1: none. */
int net_local_accept(int fd);
/*
 * Connects to dir/name. DI_NOT_FOUND or DI_REFUSED: nobody listens there. DI_ACCESS: another user
 * does. DI_BUSY: too many wait for an answer.
 */
enum di_err net_local_connect(const char *dir, const char *name, int *out_fd) DI_MUST_CHECK;

#endif
