/* A client of a peer or the RS, for tests: sends requests as text and reads whole answers. */
#ifndef TESTS_UNIT_CALLER_H
#define TESTS_UNIT_CALLER_H

#include "p2pdi/common/client/client.h"

struct caller {
    struct client *client;
    /* The last answer. */
    struct wire_response r; /* but for its slices */
    char version[64];       /* Index-Version */
    struct buf body;        /* decoded */
};

void caller_open(struct caller *c, const struct addr *to);
void caller_close(struct caller *c);
void caller_send(struct caller *c, const char *fmt, ...) DI_PRINTF(2, 3);
/* Waits for the next answer. Returns its status, or 0 if the connection closes before. */
int caller_wait(struct caller *c);

#endif
