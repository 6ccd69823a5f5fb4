/*
 * Finds the peers and registration servers that run without a dashboard on this machine, and
 * connects to them (viewers.h). Main thread.
 */
#ifndef P2PDI_TOP_DAEMONS_H
#define P2PDI_TOP_DAEMONS_H

#include "p2pdi/front/options/options.h"

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/version.h"

#include <stddef.h>

struct daemon {
    int fd; /* non-blocking connection */
    bool is_rs;
    bool is_compatible; /* same version and message layout as this program */
    struct addr addr;
    char version[P2PDI_VERSION_SIZE];
    char directory[512]; /* the directory of its documents or records, sanitised */
};

struct daemons {
    struct daemon *list; /* daemons_fini frees the list */
    size_t count, cap;
    size_t inaccessible_count; /* other users' daemons, which this user may not connect to */
    size_t unresponsive_count; /* daemons that do not respond */
};

/*
 * Finds the daemons in the state directory. If that is the default directory, or the command has an
 * argument, also finds daemons that use other directories. After DI_NOMEM, the list may be
 * incomplete.
 */
enum di_err daemons_find(const struct options *o, struct daemons *out);
/* Closes all connections. */
void daemons_fini(struct daemons *s);

/* The system-wide peer, as started by contrib/systemd/p2pdi-peer.service. */
#define SERVICE_STATE "/var/lib/p2pdi-peer"
#define SERVICE_LIBRARY SERVICE_STATE "/rfcs"
#define SERVICE_STATUS_COMMAND "sudo p2pdi status --state " SERVICE_STATE
#define SERVICE_UPDATE_COMMAND "sudo p2pdi update --share " SERVICE_LIBRARY
/*
 * Is the system-wide peer running? Works for any user, although only root may enter its directory.
 */
bool daemons_is_service_running(void);

#endif
