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
#include "p2pdi/common/client/pace.h"

#include <stdbool.h>

struct net_limit;
struct net_stream;
struct net_waker;
struct originals;
struct sink;

/*
 * reads_documents: an index has the length and digest of each document, for which all of them are
 * read once. Otherwise both are 0.
 */
enum di_err originals_new(bool reads_documents, struct originals **out) DI_MUST_CHECK;
void originals_free(struct originals *o);
/* What is said of the server at that address. */
void originals_note(struct originals *o, const struct addr *a, bool is_original);
bool originals_has(struct originals *o, const struct addr *a);
/* It answered like one of ours, so it speaks the framed form, whatever is said. */
void originals_clear(struct originals *o, const struct addr *a);
/* What is known of a document there. false: nothing, and it has to be read. */
bool originals_facts(struct originals *o, const struct addr *a, uint32_t rfc,
                     struct rfc_facts *out);
void originals_set_facts(struct originals *o, const struct addr *a, uint32_t rfc,
                         const struct rfc_facts *f);

/* ---- the link (original_link.c): one thread at a time ---------------------------------------- */

struct original_link {
    struct originals *all; /* NULL: this is no such link */
    struct sink *sink;
    struct addr to;
    struct net_waker *waker; /* may be NULL */
    struct net_limit *limit; /* may be NULL */
    int64_t until_us;        /* for the answer under way, */
    struct pace pace;        /* which takes longer on a slow line */
    struct buf asked;        /* framed requests without an answer */
    struct buf given;        /* what is left of the last answer */
};

/*
 * Receives the next bytes of the answers to what was asked. deadline_us is for answers of a
 * registration server: a peer may take two minutes, and is silent for at most 10 s. *stream is set
 * if the server turns out to be one of ours: all that was asked has been sent there, and the link
 * has done its work.
 */
enum di_err original_recv(struct original_link *l, void *bytes, size_t cap, size_t *got,
                          int64_t deadline_us, struct net_stream **stream) DI_MUST_CHECK;

#endif
