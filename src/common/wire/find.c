/* Writes and parses the UDP messages that find a registration server nearby. Pure. */
#include "p2pdi/common/wire/find.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ASK "DISCOVER "
#define ANSWER "RS "
#define KEY "Key: "
#define NONCE_DIGITS 16

size_t wire_find_ask(uint64_t nonce, char out[WIRE_FIND_SIZE])
{
    return (size_t)snprintf(out, WIRE_FIND_SIZE, ASK "%016" PRIx64 " P2P-DI/1.0\r\n", nonce);
}

size_t wire_find_answer(uint64_t nonce, uint16_t port, char out[WIRE_FIND_SIZE])
{
    return (size_t)snprintf(out, WIRE_FIND_SIZE, ANSWER "%016" PRIx64 " %u P2P-DI/1.0\r\n", nonce,
                            (unsigned)port);
}

size_t wire_find_add_key(const char *name, size_t len, char out[WIRE_FIND_SIZE])
{
    return len + (size_t)snprintf(out + len, WIRE_FIND_SIZE - len, KEY "%.8s\r\n", name);
}

/* Reads the nonce behind the first word. The caller checks the message by formatting it again. */
static bool read_nonce(struct slice message, const char *word, uint64_t *nonce)
{
    char digits[NONCE_DIGITS + 1] = "";
    size_t start = strlen(word);

    if (message.n < start + NONCE_DIGITS)
        return false;
    memcpy(digits, message.p + start, NONCE_DIGITS);
    *nonce = strtoull(digits, NULL, 16);
    return true;
}

struct slice wire_find_key(struct slice question)
{
    struct slice rest;

    (void)slice_split(question, '\n', &rest);
    if (!slice_starts_with(rest, SLICE(KEY)))
        return SLICE("");
    return slice_split((struct slice){rest.p + strlen(KEY), rest.n - strlen(KEY)}, '\r', &rest);
}

bool wire_find_is_asked(struct slice message, uint64_t *nonce)
{
    char same[WIRE_FIND_SIZE];

    if (!read_nonce(message, ASK, nonce))
        return false;

    size_t n = wire_find_ask(*nonce, same);

    return slice_starts_with(message, (struct slice){same, n});
}

bool wire_find_is_answered(struct slice message, uint64_t *nonce, uint16_t *port)
{
    char same[WIRE_FIND_SIZE];
    struct slice rest = message;
    uint64_t n = 0;

    if (!read_nonce(message, ANSWER, nonce))
        return false;
    for (int word = 0; word < 2; word++) /* skips "RS" and the nonce */
        (void)slice_split(rest, ' ', &rest);
    if (rest.p == NULL || !text_parse_u64(slice_split(rest, ' ', &rest), UINT16_MAX, &n) || n == 0)
        return false;
    *port = (uint16_t)n;
    const size_t len = wire_find_answer(*nonce, *port, same);
    return slice_starts_with(message, (struct slice){same, len});
}
