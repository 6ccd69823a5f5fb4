/*
 * The two small UDP messages with which a program discovers a registration server on its local
 * network (PROTOCOL.md "Finding a server"). A request may name a key on a second line; anything
 * else after the first line is ignored. Pure.
 */
#ifndef P2PDI_WIRE_DISCOVERY_H
#define P2PDI_WIRE_DISCOVERY_H

#include "p2pdi/common/base/text.h"

#include <stdint.h>

#define WIRE_DISCOVERY_PORT 65423 /* UDP; the server may listen on another TCP port */
#define WIRE_DISCOVERY_SIZE 64    /* room for a request or a response, and NUL */

/* These format a message and return its length. A response is never longer than a request. */
size_t wire_discovery_format_request(uint64_t nonce, char out[WIRE_DISCOVERY_SIZE]);
size_t wire_discovery_format_response(uint64_t nonce, uint16_t port, char out[WIRE_DISCOVERY_SIZE]);
/* Appends a key name to a request of `len` bytes, and returns the new length. */
size_t wire_discovery_add_key(const char *name, size_t len, char out[WIRE_DISCOVERY_SIZE]);
/* Returns the key name in a request, or an empty slice if there is none. */
struct slice wire_discovery_key_name(struct slice request);
/* Is the message a DISCOVER request? If so, sets *nonce. */
bool wire_discovery_parse_request(struct slice message, uint64_t *nonce);
/* Is the message a response to DISCOVER? If so, *port receives the server's port, never 0. */
bool wire_discovery_parse_response(struct slice message, uint64_t *nonce, uint16_t *port);

#endif
