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

#include <stdbool.h>

struct screen;

/*
 * Makes a dashboard. It is hidden unless it is wanted, a person sits at a terminal, and did not ask
 * for --json. Call it before rs_start or peer_start, whose news it gets. A failure has been
 * reported.
 */
enum cli_exit screen_open(const struct options *o, const char *library, struct events *e,
                          bool wanted, struct screen **out) DI_MUST_CHECK;
bool screen_is_hidden(const struct screen *s);
void screen_free(struct screen *s);

/* For rs_config. arg: the screen. */
void screen_on_news(void *arg);
/* For setup_peer_open, in place of events_peer and events_trace. arg: the screen. */
void screen_on_event(void *arg, const struct peer_event *ev);
void screen_on_trace(void *arg, bool received, const struct addr *remote, const char *bytes,
                     size_t len);

/* Show it until the user quits or a signal comes. state: the directory for the log file. */
enum cli_exit screen_run_rs(struct screen *s, const char *state) DI_MUST_CHECK;
/* first: commands to begin with; NULL: none. */
enum cli_exit screen_run_peer(struct screen *s, struct peer *peer, const char *state,
                              const char *first) DI_MUST_CHECK;

/*
 * Let others see a hidden one, by a socket in the directory state. Without the socket the service
 * runs as well, so a failure is only logged.
 */
void screen_serve_rs(struct screen *s, struct rs *rs, const char *state);
void screen_serve_peer(struct screen *s, struct peer *peer, const char *state, const char *library);
/* Call it before the peer or RS is stopped. */
void screen_serve_end(struct screen *s);

/*
 * Shows a dashboard on the terminal until the user quits or it is over; then nothing is redirected
 * any more. root: the state directory that keeps how the user sets it; NULL: none. Main thread.
 */
enum cli_exit screen_run(struct events *e, struct tui_config *cfg, const char *root) DI_MUST_CHECK;
/* Sets the words that a dashboard of cfg->kind completes. */
void screen_complete_words(struct tui_config *cfg);
/* For tui_config. screen_run sets it. */
struct tui_line screen_read_line(const char *line);

/* The queue of downloads has changed. Any thread. */
void screen_on_queue(struct screen *s);

#endif
