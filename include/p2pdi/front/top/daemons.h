/*
 * Finds the peers and registration servers that run without a screen on this machine, and connects
 * to them (viewers.h). Main thread.
 */
#ifndef P2PDI_TOP_DAEMONS_H
#define P2PDI_TOP_DAEMONS_H

#include "p2pdi/front/options/options.h"

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/version.h"

#include <stdbool.h>
#include <stddef.h>

struct daemon {
    int fd; /* the connection, which does not block */
    bool is_rs;
    bool understood; /* it is of the same version as this program */
    struct addr addr;
    char version[P2PDI_VERSION_SIZE];
    char place[512]; /* the directory of its documents or records; clean */
};

struct daemons {
    struct daemon *list; /* owned */
    size_t count, cap;
    size_t foreign; /* those of other users, to which this one may not connect */
    size_t silent;  /* those that do not answer */
};

/*
 * Looks in the directory that --state names. Unless the user named it, and if nothing runs there,
 * looks for daemons with any other directory. DI_NOMEM: some may be missing.
 */
enum di_err daemons_find(const struct options *o, struct daemons *out) DI_MUST_CHECK;
/* Closes all connections. */
void daemons_fini(struct daemons *s);

/* The system's peer, as contrib/systemd/p2pdi-peer.service starts it. */
#define SERVICE_STATE "/var/lib/p2pdi-peer"
#define SERVICE_LIBRARY SERVICE_STATE "/rfcs"
#define SERVICE_STATUS_COMMAND "sudo p2pdi status --state " SERVICE_STATE
#define SERVICE_UPDATE_COMMAND "sudo p2pdi update --share " SERVICE_LIBRARY
/* Does the system's peer run? Every user can tell, although only root may enter its directory. */
bool daemons_service_runs(void);

#endif
