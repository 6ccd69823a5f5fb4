/*
 * The dictionary that a session names in its requests (PROTOCOL.md, "Dictionaries"). A session keeps
 * the one that it began with. For a better one it ends, and the next session uses the same connection.
 * Runs on the session's thread.
 */
#ifndef P2PDI_DOWNLOAD_DICTIONARY_H
#define P2PDI_DOWNLOAD_DICTIONARY_H

#include "session.h"

/* Takes the one that this peer has, if any. Waits some seconds if another session downloads one. */
void dictionary_begin(struct session *s);
/* Releases it. If this session was to download one and did not get that far, another may. */
void dictionary_end(struct session *s);
/* Names it in a request. Without one, a large download says that it would take one. */
void dictionary_name(const struct session *s, struct wire_request *q);
/* The holder offers that one. Sets s->changes_dictionary if it is worth having. */
void dictionary_on_offer(struct session *s, const struct sha256 *name);
/* No request is in flight: downloads it, unless another session does. Errors are the connection's. */
enum di_err dictionary_fetch(struct session *s) DI_MUST_CHECK;

#endif
