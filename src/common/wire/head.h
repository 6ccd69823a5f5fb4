/*
 * What the parsers of requests and of responses share: lines, fields and their values (PROTOCOL.md,
 * "Framed messages"). Private to wire. Pure.
 */
#ifndef P2PDI_WIRE_HEAD_H
#define P2PDI_WIRE_HEAD_H

#include "p2pdi/common/wire/message.h"

/* Every field that we understand: X(enumerator, name on the wire). */
#define HEAD_FIELD_MAP(X)                                                                          \
    X(ACCEPT, "Accept")                                                                            \
    X(ACCEPT_ENCODING, "Accept-Encoding")                                                          \
    X(ACTIVE_PEERS, "Active-Peers")                                                                \
    X(COMPANIONS, "Companions")                                                                    \
    X(CONNECTION, "Connection")                                                                    \
    X(CONTENT_ENCODING, "Content-Encoding")                                                        \
    X(CONTENT_LENGTH, "Content-Length")                                                            \
    X(CONTENT_RANGE, "Content-Range")                                                              \
    X(COOKIE, "Cookie")                                                                            \
    X(DELTA, "Delta")                                                                              \
    X(EXPECT, "Expect")                                                                            \
    X(HOLDS, "Holds")                                                                              \
    X(HOLDS_ON_REQUEST, "Holds-On-Request")                                                        \
    X(HOST, "Host")                                                                                \
    X(IF_MATCH, "If-Match")                                                                        \
    X(IF_MODIFIED_SINCE, "If-Modified-Since")                                                      \
    X(IF_NONE_MATCH, "If-None-Match")                                                              \
    X(IF_RANGE, "If-Range")                                                                        \
    X(IF_UNMODIFIED_SINCE, "If-Unmodified-Since")                                                  \
    X(INDEX_VERSION, "Index-Version")                                                              \
    X(LAST_MODIFIED, "Last-Modified")                                                              \
    X(LIMIT, "Limit")                                                                              \
    X(LOCATION, "Location")                                                                        \
    X(NONCE, "Nonce")                                                                              \
    X(OS, "OS")                                                                                    \
    X(PEER, "Peer")                                                                                \
    X(PORT, "Port")                                                                                \
    X(RANGE, "Range")                                                                              \
    X(REDIRECT, "Redirect")                                                                        \
    X(REACHABLE, "Reachable")                                                                      \
    X(RELAY, "Relay")                                                                              \
    X(RETRY_AFTER, "Retry-After")                                                                  \
    X(SCOPE, "Scope")                                                                              \
    X(SERVER, "Server")                                                                            \
    X(SHA256, "SHA-256")                                                                           \
    X(SHARED_DICTIONARY, "Shared-Dictionary")                                                      \
    X(SINCE, "Since")                                                                              \
    X(TRANSFER_ENCODING, "Transfer-Encoding")                                                      \
    X(TTL, "TTL")                                                                                  \
    X(TUNNEL, "Tunnel")                                                                            \
    X(USER_AGENT, "User-Agent")                                                                    \
    X(WAIT, "Wait")                                                                                \
    X(WIRELESS, "Wireless")

enum head_field {
#define X(name, word) HEAD_##name,
    HEAD_FIELD_MAP(X)
#undef X
        HEAD_FIELD_COUNT /* also: none of these */
};
_Static_assert(HEAD_FIELD_COUNT <= 64, "fields seen are kept as bits of a uint64_t");

const char *head_field_name(enum head_field id);

/* The first line of a request, taken apart. */
struct head_first {
    enum wire_form form;
    unsigned http_minor;
    struct slice words; /* all before the space and the version */
};

/* Empty lines before a request mean nothing (RFC 9112, section 2.2). Returns what follows them. */
struct slice head_skip_empty_lines(struct slice s);

/* 0, or 400 or 505 with fault set; first->form is set in every case. */
int head_parse_first(struct slice line, struct head_first *first, struct wire_fault *fault);

/* "P2P-DI/1.0 code phrase" of a response; line may go on behind its end. false: fault is set. */
bool head_parse_status(struct slice line, int *status, struct wire_fault *fault);

/* Takes the line at the front of *rest, without its CRLF. What is left of *rest follows it. */
struct slice head_take_line(struct slice *rest);

/* Not empty, and only characters that a name or a method may have. */
bool head_is_token(struct slice s);

/*
 * Takes "name: value" apart, and blanks off both ends of the value. A name that is not in known
 * (bits) becomes HEAD_FIELD_COUNT. false: fault is set (400).
 */
struct head_line {
    enum head_field id;
    struct slice value;
};
bool head_parse_field(struct slice line, uint64_t known, struct head_line *out,
                      struct wire_fault *fault);

/*
 * The next field, up to the empty line. Counts fields, and refuses a second one where only one is
 * allowed. Start with rest behind the first line, the form, and the remainder zeroed. false: the
 * end, or fault->status is set (400, 431).
 */
struct head_walk {
    struct slice rest;
    enum wire_form form;
    unsigned count;
    uint64_t seen;
};
bool head_walk_next(struct head_walk *w, uint64_t known, struct head_line *out,
                    struct wire_fault *fault);
#define HEAD_BIT(id) (UINT64_C(1) << (unsigned)(id))

/* Does a comma-separated list name this token? Case does not count. */
bool head_list_has(struct slice list, const char *token);
/* Accept-Encoding as WIRE_ZSTD | WIRE_GZIP, without those that have q=0. Over HTTP only
 * those with the highest weight count (RFC 9110, 12.5.3). */
unsigned head_parse_accept(struct slice list, enum wire_form form);
/* Does the value of Accept name text/html, and not with q=0? */
bool head_accepts_html(struct slice list);
/* An HTTP date, in any of its three forms. now_s tells the century of a year with two digits. */
bool head_parse_date(struct slice s, int64_t now_s, int64_t *out_s);
/* false: no valid single range. Only HTTP has open ranges and suffixes. */
bool head_parse_range(struct slice value, enum wire_form form, struct wire_range *out);

#endif
