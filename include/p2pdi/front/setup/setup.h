/*
 * Starts a peer or server as cmd_context.h has decided: resolves names, locks the state directory, and
 * opens the port. A function that fails fills in a problem and returns the exit code. Main thread.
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

/* Finds at most max addresses of one server of --rs. Returns how many; if none, p says why. */
size_t setup_server(const struct cmd_context *w, struct slice word, struct addr *out, size_t max,
                    struct problem *p);
/* Resolves the servers of --rs, in order. */
enum cli_exit setup_servers(const struct cmd_context *w, struct addr out[PEER_RS_MAX],
                            size_t *count, struct problem *p) DI_MUST_CHECK;
/* These return the cause and the advice to print when a request to a server has failed. */
const char *setup_server_trouble(enum di_err err);
const char *setup_server_hint(enum di_err err);
/* Resolves --listen. */
enum cli_exit setup_listen(const struct cmd_context *w, struct addr *out, struct problem *p)
    DI_MUST_CHECK;
/* Opens and locks the subdirectory `name` of the state directory. */
enum cli_exit setup_state(const struct cmd_context *w, const char *name, struct state_dir *out,
                          struct problem *p) DI_MUST_CHECK;
/* Copies the longest prefix of the path that exists on disk. */
void setup_existing_part(const char *path, char out[STATE_PATH_SIZE]);
/* Sets the hint for an error with a directory that is the value of that option. */
void setup_hint_directory(const struct options *o, enum option_id option, enum di_err err,
                          const char *path, struct problem *p);
/* Describes an error with the library's directory. verb is what failed, such as "read". */
void setup_library_failed(const struct cmd_context *w, const char *verb, enum di_err err,
                          struct problem *p);
/* Is the library's disk not mounted? Then p has the message and the advice. */
bool setup_disk_is_away(const struct cmd_context *w, struct absent_mount *disk, struct problem *p);
/*
 * Describes why a peer or server could not start, and returns the exit code. why may be empty.
 * listen_failed: its port could not be opened.
 */
enum cli_exit setup_failed(const struct cmd_context *w, enum di_err err, const char *why,
                           bool listen_failed, struct problem *p) DI_MUST_CHECK;

/* A running peer with its locked state directory. */
struct setup_peer {
    struct state_dir state;
    struct peer *peer;
    int running_fd;    /* the file by which other commands find this peer; or -1 */
    bool is_temporary; /* the state directory is temporary, since the usual one is not writable */
    const char *made;  /* the library's path if it was created for this peer; else NULL */
};
/*
 * Starts a peer, or reports the failure. trace is used only with --trace. A signal cancels the
 * peer's waits.
 */
enum cli_exit setup_peer_open(const struct cmd_context *w, peer_event_fn *on_event,
                              peer_trace_fn *trace, void *arg, struct setup_peer *out,
                              struct events *e) DI_MUST_CHECK;
/* Starts a peer that does not register, listens only on loopback, and offers nothing. */
enum cli_exit setup_peer_open_private(const struct cmd_context *w, peer_event_fn *on_event,
                                      peer_trace_fn *trace, void *arg, struct setup_peer *out,
                                      struct events *e) DI_MUST_CHECK;
/* As setup_peer_open, for a caller that has more to prepare before it calls peer_announce. */
enum cli_exit setup_peer_open_unannounced(const struct cmd_context *w, peer_event_fn *on_event,
                                          peer_trace_fn *trace, void *arg, struct setup_peer *out,
                                          struct events *e) DI_MUST_CHECK;
/* Leaves the server, stops the peer and unlocks the state. */
void setup_peer_close(struct setup_peer *s);
/*
 * Closes a peer as the last step of a command, and returns the command's status. If work in the
 * background does not end in time (peer_finish), it ends the process with that status.
 */
enum cli_exit setup_peer_end(struct setup_peer *s, struct events *e, enum cli_exit code);

#endif
