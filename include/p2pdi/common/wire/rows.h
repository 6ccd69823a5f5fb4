/*
 * The two tables that are sent as bodies: peer rows (PQUERY) and index rows (GET RFC-Index); see
 * PROTOCOL.md, "Peer rows" and "Index rows". Pure. Text is cleaned while parsing. One wrong row
 * makes the whole body wrong.
 */
#ifndef P2PDI_WIRE_ROWS_H
#define P2PDI_WIRE_ROWS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/rfc_facts.h"
#include "p2pdi/common/wire/message.h"

#define WIRE_TITLE_SIZE 256
#define WIRE_NAME_SIZE 64

enum wire_reachable { WIRE_REACHABLE_UNKNOWN, WIRE_REACHABLE_YES, WIRE_REACHABLE_NO };
const char *wire_reachable_word(enum wire_reachable r);

/* Where a listed peer runs, as the reader of the list sees it. */
enum wire_place {
    WIRE_PLACE_UNLISTED,  /* the row was remembered, or made for a peer that the user has named */
    WIRE_PLACE_HERE,      /* on this machine, and so does the server */
    WIRE_PLACE_AT_SERVER, /* on the server's machine, which is another one */
    WIRE_PLACE_FORWARDED, /* beside a server to which a port of this machine is forwarded */
    WIRE_PLACE_ELSEWHERE
};

struct wire_peer_row {
    struct addr addr; /* Hostname and Port */
    uint32_t peer;
    bool active;
    bool dead;          /* active, but it has ended without leaving */
    bool is_firewalled; /* the server cannot reach it, and repeats what it holds */
    char *holds;        /* that column, or NULL; a parser leaves it in its cursor instead */
    struct {
        uint64_t tag;    /* see wire_tunnel_tag; 0: the peer does not give through this server */
        uint32_t rtt_us; /* between the two; 0: unknown */
        bool is_used;    /* not from the wire: this process reaches it that way */
    } tunnel;
    uint32_t ttl_s;
    uint32_t registrations;
    int64_t last_registered_s; /* wall clock */
    enum wire_reachable reachable;
    enum wire_place place;           /* not from the wire: net_route_place sets it */
    char version[WIRE_VERSION_SIZE]; /* of the peer's program; empty: unknown */
    char name[WIRE_NAME_SIZE];       /* of its machine, clean UTF-8; empty: unknown */
};

struct wire_index_row {
    uint32_t rfc;
    uint32_t ttl_s; /* 0: withdrawn (in a delta) */
    struct addr holder;
    RFC_FACTS;
    char title[WIRE_TITLE_SIZE]; /* clean UTF-8 */
};

/* Header row, and one row each. */
void wire_peer_header_format(struct buf *out);
void wire_peer_row_format(struct buf *out, const struct wire_peer_row *row);
void wire_index_header_format(struct buf *out);
void wire_index_row_format(struct buf *out, const struct wire_index_row *row);
/* The row as a JSON object. */
void wire_index_row_json(struct buf *out, const struct wire_index_row *row);

/*
 * Parses the next row of a whole body. Start with a zeroed cursor. false: the end, or cursor.fault
 * says which line is wrong, and why.
 *
 * The header row must be right; further columns at the end of a row are ignored. TTLs are at most
 * 7200, ports 1..65535, hosts numeric and neither 0.0.0.0 nor ::. A body that was cut off is wrong.
 */
struct wire_rows {
    size_t offset;
    size_t line;
    struct slice holds; /* of the last peer */
    char fault[120];    /* empty: none */
};
bool wire_peer_rows_next(struct wire_rows *c, struct slice body, struct wire_peer_row *row);
bool wire_index_rows_next(struct wire_rows *c, struct slice body, struct wire_index_row *row);

/* Counts the lines but one: a table has a header row, and numbers have their digest. */
size_t wire_rows_count(struct slice body);
/* These read a delta that has only numbers (PROTOCOL.md, "News as numbers"). false: it is wrong. */
bool wire_numbers_next(struct slice *body, uint32_t *rfc);
bool wire_numbers_end(struct slice rest, struct sha256 *editions);
/* Adds the edition that a number means to the digest of such a delta. */
void wire_numbers_digest(struct sha256_stream *editions, const struct rfc_facts *facts);

#endif
