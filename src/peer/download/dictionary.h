/*
 * The dictionary that a session names in its requests (PROTOCOL.md, "Dictionaries"). Runs on the
 * session's thread.
 */
#ifndef P2PDI_DOWNLOAD_DICTIONARY_H
#define P2PDI_DOWNLOAD_DICTIONARY_H

#include "session.h"

/* Begins with one that this peer has, if any. Release s->dictionary at the end. */
void dictionary_begin(struct session *s);
/* Names it in a request. Without one, a large download says that it would take one. */
void dictionary_name(const struct session *s, struct wire_request *q);
/* The holder offers that one. If it is worth having, the session sends no more requests for now. */
void dictionary_on_offer(struct session *s, const struct sha256 *name);
/* No request is in flight: takes that one, and downloads it if need be. Errors are the connection's. */
enum di_err dictionary_change(struct session *s) DI_MUST_CHECK;

#endif
