/*
 * The key of a network: 128 random bits that all members have (PROTOCOL.md "A network with a key"),
 * and the file that holds up to four of them (FILES.md). Any thread.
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

/* Makes a random key. DI_NOMEM. */
enum di_err key_make(struct key *out) DI_MUST_CHECK;
/* Writes the key for people: Crockford's base32, with two check characters. */
void key_format(const struct key *k, char out[KEY_TEXT_SIZE]);
/* Computes HMAC-SHA-256 of the text under the key. DI_NOMEM. */
enum di_err key_derive(const struct key *k, struct slice text, struct sha256 *out) DI_MUST_CHECK;

/* Is the text a key, or does it have a part in the form of key_format, perhaps mistyped? */
bool key_is_in(const char *text);
/* Overwrites each part of the text that has the form of key_format. */
void key_hide(char *text);

/* Returns the key of that name, or NULL. */
const struct key *key_list_find(const struct key_list *l, struct slice name);
/* Appends a line for each key, with its name as a comment. */
void key_list_format(const struct key_list *l, struct buf *out);
/*
 * Reads at least one key, each on a line of its own. Case, dashes and blanks do not matter, and "#"
 * begins a comment. DI_INVALID, DI_NOMEM: why says what is wrong, and shows nothing of a key.
 */
enum di_err key_list_parse(struct slice text, struct key_list *out, char why[KEY_WHY_SIZE])
    DI_MUST_CHECK;
/*
 * Reads the keys in a file. DI_NOT_FOUND; DI_IN_USE: every user may read or write it; DI_INVALID: it
 * is empty or damaged; other errors of the system. why says it in words.
 */
enum di_err key_list_load(const char *path, struct key_list *out, char why[KEY_WHY_SIZE])
    DI_MUST_CHECK;

#endif
