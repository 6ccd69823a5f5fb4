/* Writes and parses the UDP messages that discover a registration server on the LAN. Pure. */
#include "p2pdi/common/wire/discovery.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REQUEST_PREFIX "DISCOVER "
#define RESPONSE_PREFIX "RS "
#define KEY_PREFIX "Key: "
#define NONCE_DIGITS 16

size_t wire_discovery_format_request(uint64_t nonce, char out[WIRE_DISCOVERY_SIZE])
{
    return (size_t)snprintf(out, WIRE_DISCOVERY_SIZE,
                            REQUEST_PREFIX "%016" PRIx64 " P2P-DI/1.0\r\n", nonce);
}

size_t wire_discovery_format_response(uint64_t nonce, uint16_t port, char out[WIRE_DISCOVERY_SIZE])
{
    return (size_t)snprintf(out, WIRE_DISCOVERY_SIZE,
                            RESPONSE_PREFIX "%016" PRIx64 " %u P2P-DI/1.0\r\n", nonce,
                            (unsigned)port);
}

size_t wire_discovery_add_key(const char *name, size_t len, char out[WIRE_DISCOVERY_SIZE])
{
    return len +
           (size_t)snprintf(out + len, WIRE_DISCOVERY_SIZE - len, KEY_PREFIX "%.8s\r\n", name);
}

/*
 * Reads the nonce that follows `word`, without validation: the caller re-formats the message and
 * compares.
 */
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

struct slice wire_discovery_key_name(struct slice request)
{
    struct slice rest;

    (void)slice_split(request, '\n', &rest);
    if (!slice_starts_with(rest, SLICE(KEY_PREFIX)))
        return SLICE("");
    return slice_split((struct slice){rest.p + strlen(KEY_PREFIX), rest.n - strlen(KEY_PREFIX)},
                       '\r', &rest);
}

bool wire_discovery_parse_request(struct slice message, uint64_t *nonce)
{
    char expected[WIRE_DISCOVERY_SIZE];

    if (!read_nonce(message, REQUEST_PREFIX, nonce))
        return false;

    size_t n = wire_discovery_format_request(*nonce, expected);

    return slice_starts_with(message, (struct slice){expected, n});
}

bool wire_discovery_parse_response(struct slice message, uint64_t *nonce, uint16_t *port)
{
    char expected[WIRE_DISCOVERY_SIZE];
    struct slice rest = message;
    uint64_t n = 0;

    if (!read_nonce(message, RESPONSE_PREFIX, nonce))
        return false;
    for (int word = 0; word < 2; word++) /* skips "RS" and the nonce */
        (void)slice_split(rest, ' ', &rest);
    if (rest.p == NULL || !text_parse_u64(slice_split(rest, ' ', &rest), UINT16_MAX, &n) || n == 0)
        return false;
    *port = (uint16_t)n;
    const size_t len = wire_discovery_format_response(*nonce, *port, expected);
    return slice_starts_with(message, (struct slice){expected, len});
}
