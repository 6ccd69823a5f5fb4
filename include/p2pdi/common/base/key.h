/*
 * A network key: 128 random bits shared by all members (PROTOCOL.md "A network with a key"), and
 * the file that holds up to four keys (FILES.md). Any thread.
 */
#ifndef P2PDI_BASE_KEY_H
#define P2PDI_BASE_KEY_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/base/text.h"

#define KEYS_MAX 4
#define KEY_NAME_SIZE 9  /* 8 hexadecimal digits and NUL */
#define KEY_TEXT_SIZE 35 /* 7 groups of 4 characters, dashes between them, and NUL */
#define KEY_WHY_SIZE 128
#define KEY_FILE_MAX 4096

struct key {
    uint8_t byte[16];
    char name[KEY_NAME_SIZE]; /* a public fingerprint of the key */
};

struct key_list {
    struct key key[KEYS_MAX]; /* the newest first */
    size_t count;
};

/* Generates a random key. May fail with DI_NOMEM. */
enum di_err key_generate(struct key *out);
/* Formats the key for display: Crockford's base32, with two check characters. */
void key_format(const struct key *k, char out[KEY_TEXT_SIZE]);
/* Computes the HMAC-SHA-256 of the text under the key. May fail with DI_NOMEM. */
enum di_err key_derive(const struct key *k, struct slice text, struct sha256 *out);

/* Is the text a key, or does it contain something in key_format's layout, even if mistyped? */
bool key_appears_in(const char *text);
/* Overwrites every part of the text that is in key_format's layout. */
void key_redact(char *text);

/* Returns the key of that name, or NULL. */
const struct key *key_list_find(const struct key_list *l, struct slice name);
/* Appends a line for each key, with its name as a comment. */
void key_list_format(const struct key_list *l, struct buf *out);
/*
 * Parses one or more keys, one per line. Case, dashes and spaces are ignored, and "#" starts a
 * comment. On DI_INVALID or DI_NOMEM, `why` describes the problem without revealing any part of a
 * key.
 */
enum di_err key_list_parse(struct slice text, struct key_list *out, char why[KEY_WHY_SIZE]);
/*
 * Loads the keys from a file. Returns DI_NOT_FOUND, DI_IN_USE if the file is world-readable or
 * world-writable, DI_INVALID if it is empty or damaged, or another system error. `why` receives the
 * message.
 */
enum di_err key_list_load(const char *path, struct key_list *out, char why[KEY_WHY_SIZE]);

#endif
