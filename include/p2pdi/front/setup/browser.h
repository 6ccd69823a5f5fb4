/* Builds the URL of the web pages, and starts the user's browser. Main thread. */
#ifndef P2PDI_SETUP_BROWSER_H
#define P2PDI_SETUP_BROWSER_H

#include "p2pdi/common/base/addr.h"

#define BROWSER_BASE_URL_SIZE (ADDR_TEXT_SIZE + 16)

/*
 * Writes "http://HOST:PORT" for a server in this process. If `for_team` is set and --web allows it,
 * prefers an address that other machines can reach. Returns false if --web blocks all browsers.
 */
bool browser_base_url(const struct addr *listen_addr, bool for_team,
                      char out[BROWSER_BASE_URL_SIZE]);
/*
 * Tries the commands in $BROWSER, then xdg-open, until one opens the address. Waits for that
 * program to exit, or for a signal. Returns false if all of them failed.
 */
bool browser_open(const char *address);

#endif
