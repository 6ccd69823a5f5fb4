/*
 * Runs the command lines that the user types at a peer's dashboard. The "command" thread sends
 * requests to the server and the peers, in order. A line that controls downloads, or may take long,
 * gets its own "get-job" thread. A `get` therefore waits only in the scheduler, where it is visible
 * and can be cancelled.
 */
#ifndef P2PDI_DASHBOARD_SCREEN_COMMANDS_H
#define P2PDI_DASHBOARD_SCREEN_COMMANDS_H

#include "p2pdi/front/console/events.h"

#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/peer/peer.h"

struct screen_commands;

/* Starts the threads. One of them calls on_quit(arg) after a `quit` command. */
enum di_err screen_commands_start(struct events *e, struct peer *peer, void (*on_quit)(void *arg),
                                  void *arg, struct screen_commands **out);
/*
 * Copies a line and passes it to a thread. A `get` has reached the scheduler when this returns. If
 * `is_typed` is set, the result also appears as a message at the bottom of the dashboard.
 */
void screen_commands_submit(struct screen_commands *runner, const char *text, bool is_typed);
/* Resumes the previous run's download queue (peer_resume_queue) before any later command runs. */
void screen_commands_resume_downloads(struct screen_commands *runner, bool should_start_paused);
/*
 * Maps a log level to a dashboard level. LOG_INFO becomes SNAP_RESULT while the calling thread is
 * running a typed command.
 */
enum snap_level screen_commands_snap_level(enum log_level level);
/*
 * Stops the threads and frees `runner`. Returns false, and does nothing, if a line is running or
 * queued.
 */
bool screen_commands_try_stop(struct screen_commands *runner);
/* Cancels the peer's pending work, stops the threads and frees `runner`, which may be NULL. */
void screen_commands_stop(struct screen_commands *runner);

#endif
