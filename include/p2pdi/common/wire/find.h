/*
 * The two small messages by which a program finds a registration server in its own network
 * (PROTOCOL.md "Finding a server"). They go by UDP. A question may name a key in a second line; whatever
 * else follows the first line is ignored. Pure.
 */
#ifndef P2PDI_WIRE_FIND_H
#define P2PDI_WIRE_FIND_H

#include "p2pdi/common/base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define WIRE_FIND_PORT 65423 /* UDP; the server may listen on another TCP port */
#define WIRE_FIND_SIZE 64    /* room for a question or an answer, and NUL */

/* Write a message and return its length. An answer is never longer than a question. */
size_t wire_find_ask(uint64_t nonce, char out[WIRE_FIND_SIZE]);
size_t wire_find_answer(uint64_t nonce, uint16_t port, char out[WIRE_FIND_SIZE]);
/* Appends the name of a key to a question of that length, and returns the new length. */
size_t wire_find_add_key(const char *name, size_t len, char out[WIRE_FIND_SIZE]);
/* Returns the name of the key that a question has; empty: none. */
struct slice wire_find_key(struct slice question);
/* Is the message a DISCOVER question? If so, sets *nonce. */
bool wire_find_is_asked(struct slice message, uint64_t *nonce);
/* Is the message an answer to DISCOVER? *port gets the server's port, never 0. */
bool wire_find_is_answered(struct slice message, uint64_t *nonce, uint16_t *port);

#endif
