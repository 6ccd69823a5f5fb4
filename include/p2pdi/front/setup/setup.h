/*
 * Starts a peer or server according to the command context: resolves names, locks the state
 * directory, and opens the port. On failure, a function fills in a problem and returns the exit
 * code. Main thread.
 */
#ifndef P2PDI_SETUP_SETUP_H
#define P2PDI_SETUP_SETUP_H

#include "p2pdi/common/state/mounts.h"
#include "p2pdi/front/console/problem.h"
#include "p2pdi/front/setup/cmd_context.h"

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/peer/peer.h"

#include <stddef.h>

/*
 * Resolves one server of --rs to at most `max` addresses. Returns their number; if 0, p describes
 * why.
 */
size_t setup_resolve_server(const struct cmd_context *w, struct slice word, struct addr *out,
                            size_t max, struct problem *p);
/* Like setup_resolve_server, but for all servers of --rs, in order. */
size_t setup_resolve_servers_unprobed(const struct cmd_context *w, struct addr out[PEER_RS_MAX],
                                      struct problem *p);
/* Resolves the servers of --rs, and moves one that accepts a connection to the front. */
enum cli_exit setup_resolve_servers(const struct cmd_context *w, struct addr out[PEER_RS_MAX],
                                    size_t *count, struct problem *p);
/* These return the cause and the advice to print when a request to a server has failed. */
const char *setup_server_error_text(enum di_err err);
const char *setup_server_hint(enum di_err err);
/* Resolves --listen. */
enum cli_exit setup_resolve_listen(const struct cmd_context *w, struct addr *out,
                                   struct problem *p);
/* Opens and locks the subdirectory `name` of the state directory. */
enum cli_exit setup_open_state(const struct cmd_context *w, const char *name, struct state_dir *out,
                               struct problem *p);
/* Copies the longest prefix of the path that exists on disk. */
void setup_existing_prefix(const char *path, char out[STATE_PATH_SIZE]);
/* Sets the hint for an error with the directory given by `option`. */
void setup_hint_directory(const struct options *o, enum option_id option, enum di_err err,
                          const char *path, struct problem *p);
/* Describes an error with the library's directory. `verb` is what failed, such as "read". */
void setup_describe_library_error(const struct cmd_context *w, const char *verb, enum di_err err,
                                  struct problem *p);
/* Is the library's disk unmounted? If so, fills p with the message and a hint. */
bool setup_disk_is_unmounted(const struct cmd_context *w, struct absent_mount *disk,
                             struct problem *p);
/*
 * Describes why a peer or server could not start, and returns the exit code. `why` may be empty.
 * `listen_failed` means that its port could not be opened.
 */
enum cli_exit setup_describe_failure(const struct cmd_context *w, enum di_err err, const char *why,
                                     bool listen_failed, struct problem *p);

/* A running peer with its locked state directory. */
struct setup_peer {
    struct state_dir state;
    struct peer *peer;
    int running_marker_fd;       /* marker that lets other commands find this peer, or -1 */
    bool is_state_temporary;     /* set if the usual state directory is not writable */
    const char *created_library; /* the library's path if it was created for this peer, or NULL */
};
/*
 * Starts a peer, or reports the failure. `trace` is used only with --trace. A signal cancels the
 * peer's waits.
 */
enum cli_exit setup_peer_open(const struct cmd_context *w, peer_event_fn *on_event,
                              peer_trace_fn *trace, void *arg, struct setup_peer *out,
                              struct events *e);
/* Starts a peer that does not register, listens only on loopback, and offers nothing. */
enum cli_exit setup_peer_open_private(const struct cmd_context *w, peer_event_fn *on_event,
                                      peer_trace_fn *trace, void *arg, struct setup_peer *out,
                                      struct events *e);
/* Like setup_peer_open, but leaves it to the caller to call peer_emit_listening when ready. */
enum cli_exit setup_peer_open_unannounced(const struct cmd_context *w, peer_event_fn *on_event,
                                          peer_trace_fn *trace, void *arg, struct setup_peer *out,
                                          struct events *e);
/* Unregisters from the server, stops the peer and unlocks the state directory. */
void setup_peer_close(struct setup_peer *s);
/*
 * Closes a peer as the last step of a command, and returns the command's status. If background work
 * does not finish in time (peer_finish), exits the process with that status.
 */
enum cli_exit setup_peer_end(struct setup_peer *s, struct events *e, enum cli_exit code);

#endif
