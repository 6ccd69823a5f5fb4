/*
 * Peers and registration servers of the original experiment, which speak only the one-line form
 * (docs/ORIGINAL.md). Callers send framed requests and get framed answers as usual; original_link.c
 * translates both. Any thread.
 */
#ifndef P2PDI_CLIENT_ORIGINALS_H
#define P2PDI_CLIENT_ORIGINALS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/rfc_facts.h"
#include "p2pdi/common/client/sliding_deadline.h"

#include <stdbool.h>

struct net_limit;
struct net_stream;
struct net_waker;
struct originals;
struct client_env;

/*
 * reads_documents: an index has the length and digest of each document, for which all of them are
 * read once. Otherwise both are 0.
 */
enum di_err originals_new(bool reads_documents, struct originals **out) DI_MUST_CHECK;
void originals_free(struct originals *o);
/* Notes whether the server at that address is the original's, as the RS or the user says. */
void originals_note(struct originals *o, const struct addr *a, bool is_original);
bool originals_has(struct originals *o, const struct addr *a);
/*
 * Notes that the server has answered like p2pdi, so it speaks the framed form. Overrides
 * originals_note.
 */
void originals_clear(struct originals *o, const struct addr *a);
/*
 * Gets the length and digest of a server's document. false: they are unknown, so the caller must
 * download the document.
 */
bool originals_facts(struct originals *o, const struct addr *a, uint32_t rfc,
                     struct rfc_attrs *out);
void originals_set_facts(struct originals *o, const struct addr *a, uint32_t rfc,
                         const struct rfc_attrs *f);

/* ---- the link (original_link.c): one thread at a time ---------------------------------------- */

struct original_link {
    struct originals *all; /* NULL: the connection does not use this link */
    struct client_env *sink;
    struct addr to;
    struct net_waker *waker;      /* may be NULL */
    struct net_limit *limit;      /* may be NULL */
    int64_t until_us;             /* the deadline for the current answer */
    struct sliding_deadline pace; /* extends the deadline on a slow line */
    struct buf asked;             /* framed requests without an answer */
    struct buf given;             /* the unread rest of the last framed answer */
};

/*
 * Receives the next bytes of the answers to l->asked. deadline_us applies only to a registration
 * server: a peer may take two minutes, and be silent for 10 s. If the server turns out to be p2pdi,
 * *stream gets the connection. All requests have then been sent on it, and the link is not needed
 * further.
 */
enum di_err original_recv(struct original_link *l, void *bytes, size_t cap, size_t *got,
                          int64_t deadline_us, struct net_stream **stream) DI_MUST_CHECK;

#endif
