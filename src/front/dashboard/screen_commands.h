/*
 * Runs the lines that the user types at a peer's dashboard. The thread "command" asks the server and
 * the peers, in the order of the lines. A line that steers downloads, or may take long, gets a
 * thread "wish" of its own. So a `get` waits only in the scheduler, where it can be seen and cancelled.
 */
#ifndef P2PDI_DASHBOARD_SCREEN_COMMANDS_H
#define P2PDI_DASHBOARD_SCREEN_COMMANDS_H

#include "p2pdi/front/console/events.h"

#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/peer/peer.h"

struct screen_commands;

/* Starts the threads. on_quit(arg) is called by one of them when a line says quit. */
enum di_err screen_commands_start(struct events *e, struct peer *peer, void (*on_quit)(void *arg),
                                  void *arg, struct screen_commands **out) DI_MUST_CHECK;
/*
 * Copies a line and hands it to a thread. The scheduler knows of a `get` when this returns. If
 * `typed` is set, the answer also appears as a message at the bottom of the screen.
 */
void screen_commands_put(struct screen_commands *all, const char *text, bool typed);
/* Resumes the download queue of the last run (peer_resume_queue), before lines that are put later. */
void screen_commands_resume(struct screen_commands *all, bool awaits_user);
/*
 * Maps a log level to the screen's. LOG_INFO becomes SNAP_RESULT while this thread runs a typed
 * line.
 */
enum snap_level screen_commands_level(enum log_level level);
/* Ends the threads and frees `all`. false: a line is running or waiting, and nothing has changed. */
bool screen_commands_end(struct screen_commands *all);
/* Cancels the peer's pending work, ends the threads and frees `all`. NULL is fine. */
void screen_commands_stop(struct screen_commands *all);

#endif
