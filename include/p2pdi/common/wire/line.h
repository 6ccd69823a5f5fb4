/*
 * The one-line form used by the original experiment's programs (docs/ORIGINAL.md). A message is one
 * line of space-separated fields, usually without a line ending. Lists are Python pickles. Pure.
 */
#ifndef P2PDI_WIRE_LINE_H
#define P2PDI_WIRE_LINE_H

#include "p2pdi/common/wire/message.h"
#include "p2pdi/common/wire/rows.h"

/* The largest pickled peer list that the original program can read, in bytes. */
#define WIRE_LINE_PEERS_MAX 4096
/*
 * The size limit for a pickled index, in bytes. The original program reads only what has already
 * arrived, and loopback delivers 32 KiB at once.
 */
#define WIRE_LINE_INDEX_MAX 32000
/* The Version column's value for a peer that speaks only the one-line form. */
#define WIRE_LINE_VERSION "original"

/* ---- messages -------------------------------------------------------------------------------- */

/*
 * Like wire_frame_request, but for all forms. Sets f->form to WIRE_LINE for a one-line request. Its
 * line ending is optional, so such a request may be complete even if WIRE_INCOMPLETE is returned.
 */
enum wire_parse_status wire_frame_any_form(struct wire_frame *f, const char *data, size_t len);
/*
 * Like wire_request_parse, but for all forms. Of the fields in a one-line request, only Port and
 * Cookie are used. The connection closes after GET RFC and CLOSE CONNECTION; the latter is not in
 * enum wire_method, and is represented by WIRE_METHOD_COUNT.
 */
[[nodiscard]] int wire_parse_any_form(const char *request, size_t len, struct wire_request *out,
                                      struct wire_fault *fault);
/*
 * Appends a one-line request. r->host names the server. WIRE_METHOD_COUNT means CLOSE CONNECTION.
 */
void wire_line_format(struct buf *out, const struct wire_request *r);
/*
 * Replaces the spaces after colons with tabs, so that a framed REGISTER contains at most four
 * spaces. Otherwise the original's RS would list its sixth word as a port, and the original's peers
 * crash on such a record.
 */
void wire_line_tabify_register(struct buf *request);

/* Returns the prefix of a successful response to REGISTER, LEAVE, KEEP-ALIVE or PQUERY. */
struct slice wire_line_ok_prefix(enum wire_method m);
/* Appends a successful response, with the cookie for REGISTER and otherwise the server's host. */
void wire_line_format_response(struct buf *out, enum wire_method m, uint64_t cookie,
                               const char *host);
/* Appends a three-word error response: the original program would read a fifth word as a cookie. */
void wire_line_format_error(struct buf *out, int status);
/*
 * Parses the bytes received so far of the response to method m. Returns WIRE_MALFORMED unless it is
 * a success. For REGISTER, sets *cookie. For PQUERY, sets *end to the offset of the pickle that
 * follows.
 */
enum wire_parse_status wire_line_parse_response(struct slice text, enum wire_method m,
                                                uint64_t *cookie, size_t *end);

/* ---- lists ----------------------------------------------------------------------------------- */

/*
 * These append a body of peer rows or index rows (rows.h) as a pickle, with as many rows as fit.
 * Titles are omitted from a long index.
 */
void wire_pickle_peers(struct buf *out, struct slice rows);
void wire_pickle_index(struct buf *out, struct slice rows);
/* Did p2pdi write this pickle? If so, its sender also speaks the framed form. */
bool wire_pickle_is_ours(struct slice data);

/*
 * Receives one name and value from an inner dict of a pickle. `key` is the number under which the
 * outer dict stores that dict, or the list containing it. The slices are valid only during the
 * call.
 */
typedef void wire_pickle_fn(void *arg, uint64_t key, struct slice name, struct slice value);
/*
 * Reads a pickle as plain data: dicts, lists, strings and numbers. Anything else yields
 * WIRE_MALFORMED. Calls visit (may be NULL) for each value, even if a later part is invalid, so
 * call wire_pickle_check first.
 */
enum wire_parse_status wire_pickle_read(struct slice data, wire_pickle_fn *visit, void *arg);
/* Checks the pickle at the start of `data`. If it is complete, sets *len to its length. */
enum wire_parse_status wire_pickle_check(struct slice data, size_t *len);

#endif
