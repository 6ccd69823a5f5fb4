/*
 * Shows a peer or RS that has no terminal to `p2pdi top` (top_daemon.c), which runs in other
 * processes of the same user or of root. They connect to a socket in the state directory:
 *
 *     service   a line: "p2pdi-top", version, layout (dashboard/snapshot_codec.h), kind, address, directory
 *     both      messages: struct viewer_message and its bytes
 *
 * At rest this costs no thread and no wake-up. The thread "viewers" begins when somebody connects. A
 * viewer gets the next snapshot when it has read the last one, so a slow one holds up nobody.
 */
#ifndef P2PDI_DASHBOARD_VIEWERS_H
#define P2PDI_DASHBOARD_VIEWERS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/net/local.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/tui/tui.h"

#include <stdbool.h>
#include <stdint.h>

#define VIEWERS_SOCKET NET_LOCAL_TOP
#define VIEWERS_GREETING "p2pdi-top"
#define VIEWERS_GREETING_MAX 8192

/* All but the first are callbacks of struct tui_config. */
enum viewer_request {
    VIEWER_WATCH,   /* snapshots come from then on */
    VIEWER_COMMAND, /* has the line, with its NUL */
    VIEWER_CHOOSE,
    VIEWER_FETCH,
    VIEWER_CANCEL, /* has the ranges; the answer has the count, and after 0 the byte ends_get_all */
    VIEWER_OPEN,   /* the document */
    VIEWER_FETCHED /* a struct tui_fetch */
};

struct viewer_message {
    uint32_t request; /* enum viewer_request; an answer repeats it, and the next two */
    uint32_t number;  /* of the document or peer */
    uint32_t serial;  /* of the request: an answer may come too late */
    uint32_t err;     /* enum di_err; only in an answer */
    uint64_t len;     /* of the bytes that follow */
};

/* What the viewers see. */
struct viewers_config {
    struct tui_config screen; /* its callbacks are called by the thread "viewers" */
    struct wake_fd wake;      /* rings when there is news */
    /* Called by it, too, when somebody looks. false: there is no memory for that. */
    bool (*begin)(void *ctx);
    /* Called when the last viewer has gone. false: that is too early, and it is called again. */
    bool (*end)(void *ctx);
    const char *state; /* the locked directory for the socket */
    struct addr addr;  /* of the peer or RS */
    const char *place; /* the directory by which the user knows it */
};

struct viewers;

/* Copies cfg, but not its strings. Main thread. */
enum di_err viewers_start(const struct viewers_config *cfg, struct viewers **out) DI_MUST_CHECK;
/* Sends the viewers away. NULL is fine. */
void viewers_stop(struct viewers *v);

#endif
