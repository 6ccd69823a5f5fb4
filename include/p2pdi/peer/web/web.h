/*
 * The pages of a peer that take work: searches, and what is known about an RFC (PROTOCOL.md,
 * "Searching"). A worker only queues the request. The thread "web" answers one at a time, at a low
 * priority, so documents are never held up. It starts with the first request.
 */
#ifndef P2PDI_WEB_WEB_H
#define P2PDI_WEB_WEB_H

#include "p2pdi/common/base/err.h"

#include <stdbool.h>

struct indexer;
struct service_request;
struct web;

/* Borrows all three until web_free. The strings are those of struct search_place. */
enum di_err web_new(const char *state, const char *library, struct indexer *indexer,
                    struct web **out) DI_MUST_CHECK;
/* Ends the thread. Call it after serve_stop and before serve_free. NULL is fine, here and below. */
void web_free(struct web *w);
/* Worker. Answers an HTTP request now or later. Returns false if the path is none of its pages. */
bool web_serve(struct web *w, struct service_request *q);

#endif
