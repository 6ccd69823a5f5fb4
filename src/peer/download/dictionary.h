/*
 * Manages the compression dictionary that a session specifies in its requests (PROTOCOL.md,
 * "Dictionaries"). A session keeps the dictionary that it started with. To switch dictionaries, the
 * session ends, and the next session reuses the connection. Runs on the session's thread.
 */
#ifndef P2PDI_DOWNLOAD_DICTIONARY_H
#define P2PDI_DOWNLOAD_DICTIONARY_H

#include "session.h"

/*
 * Gives the session this peer's current compression dictionary, if there is one. First waits a few
 * seconds if another session is downloading a dictionary.
 */
void dictionary_begin(struct session *s);
/*
 * Releases the session's dictionary. If the session was responsible for downloading a new
 * dictionary, wakes the sessions that wait for it.
 */
void dictionary_end(struct session *s);
/*
 * Adds the session's dictionary to the request. If the session has none and the download is large,
 * the request asks the holder to offer one.
 */
void dictionary_add_to_request(const struct session *s, struct wire_request *q);
/*
 * Handles a holder's offer of the dictionary with digest `name`. Sets s->is_switching_dictionary if the
 * session should switch to that dictionary.
 */
void dictionary_on_offer(struct session *s, const struct sha256 *name);
/*
 * Downloads the offered dictionary, if this session has claimed that task. No request may be in
 * flight. Returns an error only if the connection has become unusable.
 */
enum di_err dictionary_fetch(struct session *s);

#endif
