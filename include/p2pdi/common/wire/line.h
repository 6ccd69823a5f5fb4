/*
 * The one-line form of the original experiment's programs (docs/ORIGINAL.md). A message is one line
 * of fields with blanks between them, usually without a line end. Lists are Python pickles. Pure.
 */
#ifndef P2PDI_WIRE_LINE_H
#define P2PDI_WIRE_LINE_H

#include "p2pdi/common/wire/message.h"
#include "p2pdi/common/wire/rows.h"

/* The most bytes of a pickled list of peers that the original reads. */
#define WIRE_LINE_PEERS_MAX 4096
/*
 * The most bytes of a pickled index. The original reads only what has arrived, and loopback
 * delivers 32 KiB at once.
 */
#define WIRE_LINE_INDEX_MAX 32000
/* The Version in the row of a peer that speaks only the one-line form. */
#define WIRE_LINE_VERSION "original"

/* ---- messages -------------------------------------------------------------------------------- */

/*
 * Works like wire_request_frame, for all forms. A one-line request has f->form WIRE_LINE. It is
 * whole at a line end, but may also be complete with WIRE_MORE, since the line end is optional.
 */
enum wire_verdict wire_any_frame(struct wire_frame *f, const char *data, size_t len);
/*
 * Like wire_request_parse, for requests of all forms. Of the fields in a line, only Port and Cookie
 * count. The connection closes after GET RFC and CLOSE CONNECTION; the latter is not among the
 * methods, and has WIRE_METHOD_COUNT.
 */
int wire_any_parse(const char *request, size_t len, struct wire_request *out,
                   struct wire_fault *fault) DI_MUST_CHECK;
/*
 * Appends a one-line request. r->host names the server. WIRE_METHOD_COUNT means CLOSE CONNECTION.
 */
void wire_line_format(struct buf *out, const struct wire_request *r);
/*
 * Replaces blanks behind colons with tabs, so that a framed REGISTER has at most four blanks. The
 * original's RS would list its sixth word as a port, and the original's peers crash at such a
 * record.
 */
void wire_line_shield(struct buf *request);

/* Returns the prefix of a successful answer to REGISTER, LEAVE, KEEP-ALIVE or PQUERY. */
struct slice wire_line_ok(enum wire_method m);
/* Appends a successful answer: with the cookie for REGISTER, else with the server's host. */
void wire_line_answer(struct buf *out, enum wire_method m, uint64_t cookie, const char *host);
/* Appends an error of only three words, since the original would take a fifth word for a cookie. */
void wire_line_refuse(struct buf *out, int status);
/*
 * Parses what has arrived of the answer to method m. WIRE_BAD: it is no successful answer. *cookie:
 * the cookie in an answer to REGISTER. *end: where the pickle behind the answer to PQUERY begins.
 */
enum wire_verdict wire_line_answer_parse(struct slice text, enum wire_method m, uint64_t *cookie,
                                         size_t *end);

/* ---- lists ----------------------------------------------------------------------------------- */

/* Appends the pickle of a body of peer rows or index rows (rows.h): as many as fit. A long index has no titles. */
void wire_pickle_peers(struct buf *out, struct slice rows);
void wire_pickle_index(struct buf *out, struct slice rows);
/* Did p2pdi write this pickle? Then its sender speaks the framed form, too. */
bool wire_pickle_is_ours(struct slice data);

/*
 * Receives one name and value from an inner dict of a pickle. key: the outer dict's number for that
 * inner dict, or for the list that holds it. The slices are valid during the call.
 */
typedef void wire_pickle_fn(void *arg, uint64_t key, struct slice name, struct slice value);
/*
 * Reads a pickle as data: dicts, lists, texts and numbers. Anything else in it is WIRE_BAD. Calls
 * visit (may be NULL) for each value, even if a later part is bad. So call wire_pickle_check
 * first.
 */
enum wire_verdict wire_pickle_read(struct slice data, wire_pickle_fn *visit, void *arg);
/* Checks the pickle at the start of `data`. If it is whole, *len is its length. */
enum wire_verdict wire_pickle_check(struct slice data, size_t *len);

#endif
