/*
 * Shows a peer or RS that has no terminal to `p2pdi top` (top_daemon.c), which runs in other
 * processes of the same user or of root. They connect to a socket in the state directory:
 *
 *     service   a line: "p2pdi-top", version, layout (dashboard/snapshot_codec.h), kind, address, directory
 *     both      messages: struct viewer_message and its bytes
 *
 * At rest this costs no thread and no wake-up. The thread "viewers" begins with the first viewer. A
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

/* The requests of a viewer. All but VIEWER_WATCH stand for callbacks of struct tui_config. */
enum viewer_request {
    VIEWER_WATCH,   /* subscribes to snapshots */
    VIEWER_COMMAND, /* the body is a command line, with its NUL */
    VIEWER_CHOOSE,
    VIEWER_FETCH,
    /*
     * The body has the ranges. The answer has the count, followed by the byte ends_get_all if the
     * count is 0.
     */
    VIEWER_CANCEL,
    VIEWER_OPEN,   /* the answer has the text of the document */
    VIEWER_FETCHED /* the answer has a struct tui_fetch */
};

struct viewer_message {
    uint32_t request; /* enum viewer_request; an answer repeats request, number and serial */
    uint32_t number;  /* the RFC number or the peer id */
    uint32_t serial;  /* numbers the requests, so that a late answer can be recognized */
    uint32_t err;     /* enum di_err; only in an answer */
    uint64_t len;     /* the length of the body that follows */
};

/* What the viewers see. */
struct viewers_config {
    struct tui_config screen; /* its callbacks are called by the thread "viewers" */
    struct wake_fd wake;      /* is signalled when there is a new snapshot */
    /* Called by the thread "viewers" when the first viewer subscribes. false: out of memory. */
    bool (*begin)(void *ctx);
    /* Called when the last viewer has gone. false: work is still running, so call again later. */
    bool (*end)(void *ctx);
    const char *state; /* the locked directory for the socket */
    struct addr addr;  /* the address of the peer or RS */
    const char *place; /* the directory by which `p2pdi top` names this peer or RS */
};

struct viewers;

/* Copies cfg, but not its strings. Main thread. */
enum di_err viewers_start(const struct viewers_config *cfg, struct viewers **out) DI_MUST_CHECK;
/* Disconnects the viewers, and frees v. NULL is fine. */
void viewers_stop(struct viewers *v);

#endif
