/*
 * Numeric transport addresses as plain values, without sockets or host names. IPv4 addresses are
 * stored IPv4-mapped.
 */
#ifndef P2PDI_BASE_ADDR_H
#define P2PDI_BASE_ADDR_H

#include "p2pdi/common/base/text.h"

#include <stdint.h>

/*
 * A link-local address (fe80::1%eth0) has a zone: the index of its interface, or 0 for any
 * interface. The zone is stored in ip[2] and ip[3], which are 0 in the address itself (RFC 4291,
 * section 2.5.6). It is meaningful only on this machine, so only addresses entered by the user have
 * one, never those in messages or on disk (RFC 4007, section 11.2).
 */
struct addr {
    uint8_t ip[16]; /* network order; ::ffff:a.b.c.d for IPv4 */
    uint16_t port;  /* host order */
};
/* No padding: an address may be hashed and compared as bytes. */
static_assert(sizeof(struct addr) == 18, "struct addr has padding");

#define ADDR_HOST_SIZE 46 /* longest numeric host and NUL */
#define ADDR_TEXT_SIZE 56 /* "[host]:65535" and NUL */

struct addr addr_ipv4(uint8_t a, uint8_t b, uint8_t c, uint8_t d, uint16_t port);
bool addr_is_ipv4(const struct addr *a);
bool addr_is_loopback(const struct addr *a);
bool addr_is_any(const struct addr *a);
/* Is the address in fe80::/10? Such an address is unique only on its own link. */
bool addr_is_link_local(const struct addr *a);
uint16_t addr_zone(const struct addr *a);
/* Does nothing to an address that is not link-local. */
void addr_set_zone(struct addr *a, uint32_t zone);
/* In these comparisons a missing zone matches any zone. */
bool addr_equal(const struct addr *a, const struct addr *b);
bool addr_is_among(const struct addr *list, size_t count, const struct addr *a);
bool addr_same_host(const struct addr *a, const struct addr *b);
int addr_compare(const struct addr *a, const struct addr *b); /* total order, by bytes */

/* Writes the host alone, for messages: "192.0.2.7" or "2001:db8::1", without a zone. */
void addr_format_host(const struct addr *a, char out[ADDR_HOST_SIZE]);
/* Writes "192.0.2.7:40001", "[2001:db8::1]:40001" or "[fe80::1%eth0]:40001". */
void addr_format(const struct addr *a, char out[ADDR_TEXT_SIZE]);
/*
 * Parses a numeric host into a->ip: IPv4, or IPv6 with or without brackets, but no zone. Leaves
 * a->port unchanged.
 */
bool addr_parse_host(struct slice s, struct addr *a);
/* Like addr_parse_host, but for user input: a zone name or number may follow. */
bool addr_parse_host_zone(struct slice s, struct addr *a);
/* Parses "host:port", "[v6]:port" or "localhost:port", as addr_split does. Requires the port. */
bool addr_parse(struct slice s, struct addr *a);
/* Strips spaces, a leading "http://", and a trailing "/" or "/library" (a server's bookmark). */
struct slice addr_trim(struct slice s);
/*
 * Splits an address entered by the user: "HOST", "HOST:PORT", "[V6]", "[V6]:PORT", a bare IPv6
 * address, ":PORT", "*:PORT" or "PORT", optionally surrounded by spaces, "http://" and "/". *host
 * may be a name, or empty (any address, or this machine). *port is unchanged if there is no port.
 * Returns false if the port is not in 0..65535, the host name is malformed, or the address could be
 * read as octal.
 */
bool addr_split(struct slice s, struct slice *host, uint16_t *port);

#endif
