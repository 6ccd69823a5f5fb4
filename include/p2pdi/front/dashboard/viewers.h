/*
 * Serves the dashboard of a peer or RS that has no terminal to `p2pdi top` (top_daemon.c), run by
 * the same user or root. Viewers connect to a socket in the state directory:
 *
 *    service  one line: "p2pdi-top", version, layout (snapshot_codec.h), kind, address, directory
 *    both     messages: struct viewer_message and its body
 *
 * While idle, this needs no thread and no wake-ups: the "viewers" thread starts with the first
 * viewer. A viewer is sent the next snapshot only after reading the previous one, so a slow viewer
 * blocks nothing.
 */
#ifndef P2PDI_DASHBOARD_VIEWERS_H
#define P2PDI_DASHBOARD_VIEWERS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/net/local.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/tui/tui.h"

#include <stdint.h>

#define VIEWERS_SOCKET NET_LOCAL_TOP
#define VIEWERS_GREETING "p2pdi-top"
#define VIEWERS_GREETING_MAX 8192

/* Requests from a viewer. All except VIEWER_WATCH correspond to callbacks of struct tui_config. */
enum viewer_request {
    VIEWER_WATCH,   /* subscribes to snapshots */
    VIEWER_COMMAND, /* the body is a command line, with its NUL */
    VIEWER_CHOOSE,
    VIEWER_FETCH,
    /*
     * The request body holds RFC ranges. The response holds the number of cancelled downloads; if
     * that is 0, one more byte holds the ends_get_all flag.
     */
    VIEWER_CANCEL,
    VIEWER_OPEN,        /* the response holds the text of the document */
    VIEWER_FETCH_STATUS /* the response holds a struct tui_fetch_status */
};

struct viewer_message {
    uint32_t request; /* enum viewer_request; a response echoes the first three fields */
    uint32_t number;  /* the RFC number or the peer id */
    uint32_t serial;  /* sequence number, to recognise late responses */
    uint32_t err;     /* enum di_err; responses only */
    uint64_t len;     /* the length of the body that follows */
};

struct viewers_config {
    struct tui_config tui; /* its callbacks run on the "viewers" thread */
    struct wake_fd wake;   /* signalled when there is a new snapshot */
    /*
     * Called on the "viewers" thread when the first viewer subscribes. Returns false if out of
     * memory.
     */
    bool (*on_first_viewer)(void *ctx);
    /*
     * Called when the last viewer has left. Returns false if work is still running; it is then
     * called again later.
     */
    bool (*on_last_viewer)(void *ctx);
    const char *state_dir;   /* the locked directory for the socket */
    struct addr addr;        /* the address of the peer or RS */
    const char *display_dir; /* the directory that identifies this peer or RS in `p2pdi top` */
};

struct viewers;

/* Copies cfg, but not its strings. Main thread. */
enum di_err viewers_start(const struct viewers_config *cfg, struct viewers **out);
/* Disconnects the viewers, and frees `v`, which may be NULL. */
void viewers_stop(struct viewers *v);

#endif
