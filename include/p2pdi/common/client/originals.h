/*
 * Support for peers and registration servers of the original experiment, which speak only the
 * one-line form (docs/ORIGINAL.md). Callers send framed requests and get framed responses as usual;
 * original_link.c translates both. Any thread.
 */
#ifndef P2PDI_CLIENT_ORIGINALS_H
#define P2PDI_CLIENT_ORIGINALS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/rfc_attrs.h"
#include "p2pdi/common/client/sliding_deadline.h"

struct net_limit;
struct net_stream;
struct net_waker;
struct originals;
struct client_env;

/*
 * Creates the registry of peers and servers that run the original program. With reads_documents,
 * every document is downloaded once, so that an index can give its length and digest. Otherwise
 * both are 0.
 */
enum di_err originals_new(bool reads_documents, struct originals **out);
void originals_free(struct originals *o);
/*
 * Records whether the server at this address runs the original program, according to the RS or the
 * user.
 */
void originals_record_protocol(struct originals *o, const struct addr *a, bool is_original);
bool originals_uses_line_form(struct originals *o, const struct addr *a);
/*
 * Records that the server responded like p2pdi, so it speaks the framed form. Overrides
 * originals_record_protocol.
 */
void originals_mark_framed(struct originals *o, const struct addr *a);
/*
 * Looks up the length and digest of a server's document. Returns false if they are unknown; the
 * caller must then download the document.
 */
bool originals_lookup_doc_attrs(struct originals *o, const struct addr *a, uint32_t rfc,
                                struct rfc_attrs *out);
void originals_cache_doc_attrs(struct originals *o, const struct addr *a, uint32_t rfc,
                               const struct rfc_attrs *f);

/* ---- the protocol adapter (original_link.c): one thread at a time ---------------------------- */

struct original_link {
    struct originals *originals; /* NULL: the connection does not use this adapter */
    struct client_env *env;
    struct addr to;
    struct net_waker *waker;                  /* may be NULL */
    struct net_limit *limit;                  /* may be NULL */
    int64_t deadline_us;                      /* deadline for the current response */
    struct sliding_deadline sliding_deadline; /* extends the deadline on a slow connection */
    struct buf requests;                      /* framed requests awaiting a response */
    struct buf response;                      /* unread part of the last framed response */
};

/*
 * Receives the next bytes of the responses to l->requests. deadline_us applies only to a
 * registration server: a peer may take two minutes, and be silent for 10 s. If the server turns out
 * to be p2pdi, *stream receives the connection. All requests have then been sent on it, and the
 * adapter is not needed any more.
 */
enum di_err original_link_recv(struct original_link *l, void *bytes, size_t cap, size_t *got,
                               int64_t deadline_us, struct net_stream **stream);

#endif
