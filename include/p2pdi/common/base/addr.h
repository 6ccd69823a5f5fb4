/* Numeric transport addresses as values: no sockets, no names of hosts. IPv4 is kept IPv4-mapped. */
#ifndef P2PDI_BASE_ADDR_H
#define P2PDI_BASE_ADDR_H

#include "p2pdi/common/base/text.h"

#include <stdbool.h>
#include <stdint.h>

/*
 * A link-local address (fe80::1%eth0) has a zone: the index of the interface that leads to it. 0 is
 * any interface. The zone stands in ip[2] and ip[3], which are 0 in the address itself (RFC 4291,
 * section 2.5.6). It means something only on this machine. So only addresses that the user wrote
 * have one, never those in messages or on the disk (RFC 4007, section 11.2).
 */
struct addr {
    uint8_t ip[16]; /* network order; ::ffff:a.b.c.d for IPv4 */
    uint16_t port;  /* host order */
};
/* No padding: an address may be hashed and compared as bytes. */
_Static_assert(sizeof(struct addr) == 18, "struct addr has padding");

#define ADDR_HOST_SIZE 46 /* longest numeric host and NUL */
#define ADDR_TEXT_SIZE 56 /* "[host]:65535" and NUL */

struct addr addr_ipv4(uint8_t a, uint8_t b, uint8_t c, uint8_t d, uint16_t port);
bool addr_is_ipv4(const struct addr *a);
bool addr_is_loopback(const struct addr *a);
bool addr_is_any(const struct addr *a);
/* Is the address in fe80::/10? Each link may have another host with such an address. */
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
 * a->port as it is.
 */
bool addr_parse_host(struct slice s, struct addr *a);
/* Works like addr_parse_host, for a user's input: a zone may follow, as a name or number. */
bool addr_parse_host_zone(struct slice s, struct addr *a);
/* Parses "host:port", "[v6]:port" or "localhost:port", as addr_split does. Requires the port. */
bool addr_parse(struct slice s, struct addr *a);
/* Strips spaces, a leading "http://", and a trailing "/" or "/library" (a server's bookmark). */
struct slice addr_trim(struct slice s);
/*
 * Splits an address as people write it: "HOST", "HOST:PORT", "[V6]", "[V6]:PORT", a bare IPv6
 * address, ":PORT", "*:PORT" or "PORT"; blanks, "http://" and "/" may stand around it. *host may be
 * empty, which means any or this machine, or a name. *port is untouched if there is none. false:
 * the port is not 0..65535, no host has such a name, or the address may be octal.
 */
bool addr_split(struct slice s, struct slice *host, uint16_t *port);

#endif
