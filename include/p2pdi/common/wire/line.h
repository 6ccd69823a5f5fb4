/*
 * The one-line form of the original experiment's programs (docs/ORIGINAL.md). A message is one line
 * of fields with blanks between them, usually without a line end. Lists are Python pickles. Pure.
 */
#ifndef P2PDI_WIRE_LINE_H
#define P2PDI_WIRE_LINE_H

#include "p2pdi/common/wire/message.h"
#include "p2pdi/common/wire/rows.h"

#define WIRE_LINE_PEERS_MAX 4096 /* bytes of a pickled list of peers: its reader takes no more */
/* The same for an index. Its reader takes what has arrived, and loopback brings 32 KiB at once. */
#define WIRE_LINE_INDEX_MAX 32000
/* The Version in the row of a peer that speaks this form alone. */
#define WIRE_LINE_VERSION "original"

/* ---- messages -------------------------------------------------------------------------------- */

/*
 * Like wire_request_frame, for requests of all forms. f->form tells one in this form. It is whole at
 * a line end; with WIRE_MORE it may be whole without one.
 */
enum wire_verdict wire_any_frame(struct wire_frame *f, const char *data, size_t len);
/*
 * Like wire_request_parse, for requests of all forms. Of the fields in a line, only Port and Cookie
 * count. The connection closes after GET RFC and CLOSE CONNECTION; the latter is not among the
 * methods, and has WIRE_METHOD_COUNT.
 */
int wire_any_parse(const char *request, size_t len, struct wire_request *out,
                   struct wire_fault *fault) DI_MUST_CHECK;
/* Appends a request; r->host is the server's. CLOSE CONNECTION: as above. */
void wire_line_format(struct buf *out, const struct wire_request *r);
/*
 * Puts tabs behind so many colons of a framed REGISTER that it has at most four blanks. The original's
 * RS would list its sixth word as a port, and the original's peers crash at such a record.
 */
void wire_line_shield(struct buf *request);

/* With what a good answer to REGISTER, LEAVE, KEEP-ALIVE or PQUERY begins. */
struct slice wire_line_ok(enum wire_method m);
/* Appends it, with the cookie of REGISTER or the server's host. */
void wire_line_answer(struct buf *out, enum wire_method m, uint64_t cookie, const char *host);
/* Appends an error. It has three words: the fifth would be taken for a cookie. */
void wire_line_refuse(struct buf *out, int status);
/*
 * Reads the answer to m so far. WIRE_BAD: it is another, such as an error. *cookie: that of
 * REGISTER. *end: where the pickle behind the answer to PQUERY begins.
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
 * One value in a dict of the list. key: the number under which the outer dict has that dict, or the
 * list that it is in. The slices are valid during the call.
 */
typedef void wire_pickle_fn(void *arg, uint64_t key, struct slice name, struct slice value);
/*
 * Reads a pickle as data: dicts, lists, texts and numbers. Anything else in it is WIRE_BAD. Calls
 * visit (may be NULL) for each value, also if what follows is bad: so check it first.
 */
enum wire_verdict wire_pickle_read(struct slice data, wire_pickle_fn *visit, void *arg);

#endif
