/*
 * From what was decided (where.h) to a running peer or server: resolves names, locks the state directory, opens the
 * port. A function that fails fills in a problem and returns the exit code. Main thread.
 */
#ifndef P2PDI_SETUP_SETUP_H
#define P2PDI_SETUP_SETUP_H

#include "p2pdi/common/state/mounts.h"
#include "p2pdi/front/console/problem.h"
#include "p2pdi/front/setup/where.h"

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/state/state.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/peer/peer.h"

#include <stddef.h>

/* Finds at most max addresses of one server of --rs. Returns how many; if none, p says why. */
size_t setup_server(const struct where *w, struct slice word, struct addr *out, size_t max,
                    struct problem *p);
/* Resolves the servers of --rs, in order. */
enum cli_exit setup_servers(const struct where *w, struct addr out[PEER_RS_MAX], size_t *count,
                            struct problem *p) DI_MUST_CHECK;
/* Why a server did not answer a question, and what to do about it. */
const char *setup_server_trouble(enum di_err err);
const char *setup_server_hint(enum di_err err);
/* Resolves --listen. */
enum cli_exit setup_listen(const struct where *w, struct addr *out, struct problem *p)
    DI_MUST_CHECK;
/* Opens and locks the directory name below that of --state. */
enum cli_exit setup_state(const struct where *w, const char *name, struct state_dir *out,
                          struct problem *p) DI_MUST_CHECK;
/* Copies the part of a path that exists. */
void setup_existing_part(const char *path, char out[STATE_PATH_SIZE]);
/* Sets the hint for an error with a directory that is the value of that option. */
void setup_hint_directory(const struct options *o, enum option_id option, enum di_err err,
                          const char *path, struct problem *p);
/* For a library whose directory has failed. verb: what could not be done, such as "read". */
void setup_library_failed(const struct where *w, const char *verb, enum di_err err,
                          struct problem *p);
/* Is the disk of the library away? Then p says so, and what helps. */
bool setup_disk_is_away(const struct where *w, struct absent_mount *disk, struct problem *p);
/* For a peer or server that could not start; why may be empty. */
enum cli_exit setup_failed(const struct where *w, enum di_err err, const char *why,
                           struct problem *p) DI_MUST_CHECK;

/* A peer with its locked state. */
struct setup_peer {
    struct state_dir state;
    struct peer *peer;
    int running_fd;    /* state_running_tell */
    bool is_temporary; /* the state is, since the usual one cannot be written */
    const char *made;  /* the library, if it had to be made; otherwise NULL */
};
/* Starts a peer, or tells e why not. trace is used only with --trace. A signal cancels its waits. */
enum cli_exit setup_peer_open(const struct where *w, peer_event_fn *on_event, peer_trace_fn *trace,
                              void *arg, struct setup_peer *out, struct events *e) DI_MUST_CHECK;
/* The same for a peer that does not register, listens only on loopback, and offers nothing. */
enum cli_exit setup_peer_open_private(const struct where *w, peer_event_fn *on_event,
                                      peer_trace_fn *trace, void *arg, struct setup_peer *out,
                                      struct events *e) DI_MUST_CHECK;
/* As setup_peer_open, for a caller that has more to prepare before it calls peer_announce. */
enum cli_exit setup_peer_open_unannounced(const struct where *w, peer_event_fn *on_event,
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
