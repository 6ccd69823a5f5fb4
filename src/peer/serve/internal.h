/*
 * The inside of the peer's port, shared by its files only. Each file calls only those below it:
 *
 *   serve.c       builds the rest, and names the handler of each message
 *   http.c        browsers and scripts
 *   index.c       GET RFC-Index and its long polls
 *   document.c    GET RFC
 *   companion.c   GET Companion
 *   relay.c       bodies that peers pass on to each other
 *   postponed.c   requests that wait for a document or for relayed bytes
 *   clients.c     counts what each client takes, while a screen shows it
 *   coded.c       decides what is sent compressed
 *   index_text.c  the catalog as text
 *   folder.c      the page /rfc/
 */
#ifndef P2PDI_SERVE_INTERNAL_H
#define P2PDI_SERVE_INTERNAL_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/common/service/list_cache.h"
#include "p2pdi/common/service/service.h"
#include "p2pdi/common/wire/message.h"
#include "p2pdi/library/compressed/compressed.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/env/env.h"
#include "p2pdi/peer/sched/slots.h"
#include "p2pdi/peer/serve/serve.h"

#include "compress_choice.h"

#define COMPRESS_CHOICES 16 /* among more clients than that, none keeps the compressor busy */
#define CLIENT_ANSWERS 8    /* see struct client_place */

/* See serve_look_at_clients. */
struct serve_clients {
    struct lock lock;
    uint64_t asked; /* guarded by lock, as all below: documents that were asked for */
    struct client_place {
        /* The last answers on the connection from that port, the newest first: requests come ahead. */
        uint16_t port;
        struct {
            uint32_t rfc;
            uint64_t end; /* it has left when `sent` gets there */
        } answers[CLIENT_ANSWERS];
        struct addr addr;
        uint32_t rfc, documents;
        uint64_t asked;         /* the count at its last request */
        _Atomic(uint64_t) sent; /* connections add to it without the lock */
    } at[SERVE_CLIENTS_MAX];
};

/* The peers that get one relayed body from each other. */
struct chain {
    struct sha256 name;
    struct addr last; /* the peer that asked last */
    int64_t asked_us;
};
#define CHAINS_MAX 8

struct serve {
    struct service service;
    struct peer_env *env;
    struct catalog *catalog;
    struct compressed_cache *compressed;
    struct precompress *precompress; /* may be NULL */
    struct serve_events events;
    _Atomic(bool) listening; /* the server runs */

    struct lock compress_choices_lock;
    struct serve_compress_choice {
        struct addr host; /* its connections share one link */
        struct compress_choice compress_choice;
    } compress_choices[COMPRESS_CHOICES];

    struct lock slots_lock;
    struct slots *slots; /* guarded by slots_lock, as the chains */
    struct chain chains[CHAINS_MAX];
    struct serve_clients clients;
};
static inline struct serve *serve_of(const struct service_request *q)
{
    return q->service->owner;
}

/* ---- index_text.c ---------------------------------------------------------------------------- */

enum peer_list_kind {
    PEER_LIST_ROWS,
    PEER_LIST_OWN_ROWS,
    PEER_LIST_OWN_NUMBERS, /* only deltas, and only those that add texts */
    PEER_LIST_JSON,
    PEER_LIST_HTML,
    PEER_LIST_PICKLE /* our own rows, for programs of the original experiment */
};

/*
 * For the cache of lists; its context is struct serve. The rows have deltas. An empty text: the
 * version is not known, or too much changed for a delta.
 */
extern const struct list_source peer_lists;
/* Where this peer serves, for a client that reached it at that address. */
struct addr serve_address(const struct serve *s, const struct addr *local);

/* ---- folder.c -------------------------------------------------------------------------------- */

/* Writes PEER_LIST_HTML. */
enum di_err folder_write(const struct serve *s, struct buf *out, struct page_about *about)
    DI_MUST_CHECK;

/* ---- coded.c --------------------------------------------------------------------------------- */

/* The coding in which this client gets index rows. */
enum coding coded_list(const struct service_request *q);
/* May documents of that format be compressed for some client (HTTP's Vary), or for this one? */
bool coded_may_vary(enum library_format f);
bool coded_may_be(const struct service_request *q, enum library_format f);
/*
 * The coding in which this client may get the document. *out: the compressed document, for
 * compressed_unref, if one is kept; else NULL.
 */
enum coding coded_kept(const struct service_request *q, const struct library_doc *doc,
                       struct compressed **out);
/*
 * None was kept: compresses the document, unless that takes longer than sending it plain. Returns
 * the coding to send it in.
 */
enum coding coded_make(const struct service_request *q, const struct library_doc *doc,
                       struct library_file *file, enum coding c, struct compressed **out);
/* Appends the field Shared-Dictionary, if the document can be had against a dictionary, and c uses none. */
void coded_offer_dictionary(const struct service_request *q, const struct library_doc *doc,
                            enum coding c, struct buf *head);

/* Appends the field Shared-Dictionary, if the library is compressed against a dictionary of its own. */
void coded_tell_dictionary(const struct serve *s, struct buf *head);

/* ---- companion.c ----------------------------------------------------------------------------- */

/* Appends the field Companions, if the library has any. */
void serve_tell_companions(const struct serve *s, struct buf *head);

/* ---- relay.c --------------------------------------------------------------------------------- */

/* Where the client serves. The port is 0 if it takes no relayed body, or its link is too fast for that. */
struct addr relay_client(const struct service_request *q);
/*
 * Appends the fields that say where that client gets the body, and Content-Length. Returns false, and
 * appends nothing, if the body has to follow the head. max: the longest one that may be relayed.
 */
bool relay_announce(struct serve *s, const struct addr *peer, struct slice body, size_t max,
                    struct buf *head);
/* Answers GET Companion with a Range. */
void serve_relayed(struct service_request *q, const struct sha256 *name);

/* ---- clients.c ------------------------------------------------------------------------------- */

/* The answer to q brings that document, or a part of it. */
void clients_on_document(struct service_request *q, uint32_t rfc, uint64_t answer_bytes);

/* ---- requests that wait ---------------------------------------------------------------------- */

/* What a parked request waits for. This is the first member of what is kept of it. */
enum serve_wait { SERVE_WAIT_INDEX, SERVE_WAIT_POSTPONED };
/*
 * A request may wait that long for the first scan of the library. Then it gets what is known: the
 * documents that were found so far, or 503 for one that was not.
 */
#define SERVE_SCAN_US (5 * CLOCK_US_PER_S)

/* What a request waits for before it is served again. */
struct postponed {
    bool (*has_come)(struct serve *s, const struct postponed *until); /* runs on the listener */
    uint32_t rfc; /* a document that the scan may still find */
    enum library_format format;
    struct sha256 name; /* or a relayed body, up to that byte */
    uint64_t last;
    int status; /* of the error if it does not come in time */
    const char *why;
};
/* Worker. Parks the request, or answers with that error. */
void postpone(struct service_request *q, const struct postponed *until, int64_t wait_us);

/* Listener: answer such a request (struct service_role). */
bool serve_answer_index(struct service *s, struct net_token token, const void *request,
                        bool expired, int64_t round_us);
bool serve_answer_postponed(struct service *s, struct net_token token, const void *request,
                            bool expired);

/* ---- handlers -------------------------------------------------------------------------------- */

void serve_document(struct service_request *q, uint32_t rfc, enum library_format format);
void serve_companion(struct service_request *q);
/* Answers an HTTP request for the companion of that name. */
void serve_public_companion(struct service_request *q, const char *name);
/* Tells the edition that HTTP clients get. false: there is none. */
bool serve_find_public(struct library *lib, enum companion c, struct companion_file *out);
void serve_index(struct service_request *q);
void serve_http(struct service_request *q);

#endif
