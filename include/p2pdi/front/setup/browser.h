/* Builds the URL of the web pages, and starts the user's browser. Main thread. */
#ifndef P2PDI_SETUP_BROWSER_H
#define P2PDI_SETUP_BROWSER_H

#include "p2pdi/common/base/addr.h"

#define BROWSER_SITE_SIZE (ADDR_TEXT_SIZE + 16)

/*
 * Writes "http://HOST:PORT" for a server of this process. for_team: the address should work on
 * other machines, if --web allows that. Returns false if --web lets no browser reach the pages.
 */
bool browser_site(const struct addr *listens, bool for_team, char out[BROWSER_SITE_SIZE]);
/*
 * Runs the commands of $BROWSER, then xdg-open, until one has shown the address. It waits for that
 * program, or for a signal. False: none could.
 */
bool browser_show(const char *address);

#endif
