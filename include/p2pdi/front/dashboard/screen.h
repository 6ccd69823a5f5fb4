/*
 * The dashboards of `rs` and `peer`. The main thread draws them. Without a terminal they are hidden,
 * and `p2pdi top` shows them.
 */
#ifndef P2PDI_DASHBOARD_SCREEN_H
#define P2PDI_DASHBOARD_SCREEN_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/problem.h"
#include "p2pdi/front/options/options.h"

#include "p2pdi/peer/peer.h"
#include "p2pdi/rs/rs.h"
#include "p2pdi/ui/tui/tui.h"

/*
 * Set for a dashboard that is started from another screen. `p2pdi top` then labels the q key
 * "back", and the demo's peer does not name its log, which the demo deletes.
 */
#define SCREEN_NESTED_ENV "P2PDI_IN_DASHBOARD"

struct screen;

/*
 * Creates a dashboard. It is visible only if `should_show` is set, the program runs on a terminal,
 * and --json is off. Call this before rs_start or peer_start, whose events the dashboard receives.
 * Reports its own errors.
 */
enum cli_exit screen_open(const struct options *o, const char *library, struct events *e,
                          bool should_show, struct screen **out);
bool screen_is_hidden(const struct screen *s);
void screen_free(struct screen *s);

/* Wakes the dashboard after a change. A callback for rs_config; `arg` is the struct screen. */
void screen_on_change(void *arg);
/*
 * Replacements for events_on_peer_event and events_trace, for setup_peer_open. `arg` is the struct
 * screen.
 */
void screen_on_event(void *arg, const struct peer_event *ev);
void screen_on_trace(void *arg, bool received, const struct addr *remote, const char *bytes,
                     size_t len);

/* Shows the dashboard until the user quits or a signal arrives. The log file is kept in `state`. */
enum cli_exit screen_run_rs(struct screen *s, const char *state);
/* Like screen_run_rs, for a peer. `startup_commands` may be NULL. */
enum cli_exit screen_run_peer(struct screen *s, struct peer *peer, const char *state,
                              const char *startup_commands);

/*
 * Makes the dashboard available to `p2pdi top` through a socket in the directory `state`. The peer
 * or RS also works without the socket, so a failure is only logged.
 */
void screen_serve_rs(struct screen *s, struct rs *rs, const char *state);
void screen_serve_peer(struct screen *s, struct peer *peer, const char *state, const char *library);
/* Disconnects the viewers. Call this before the peer or RS is stopped. */
void screen_stop_serving(struct screen *s);

/*
 * Runs a dashboard on the terminal, then stops redirecting the output of `e`. `root` is the state
 * directory for the user's settings; if it is NULL, they are not saved. Main thread.
 */
enum cli_exit screen_run(struct events *e, struct tui_config *cfg, const char *root);
/* Sets the command completions for a dashboard of kind cfg->kind. */
void screen_set_completions(struct tui_config *cfg);
/*
 * Classifies a line that was typed after `:`. screen_run installs this as tui_config.classify_line.
 */
struct tui_command_line screen_classify_line(const char *line);

/* Notifies the dashboard that the download queue has changed. Any thread. */
void screen_on_queue_change(struct screen *s);

#endif
