/*
 * The peer's port: answers other peers, browsers and the registration server. The listener and its
 * workers (server/server.h) run all handlers; no handler waits.
 */
#ifndef P2PDI_SERVE_SERVE_H
#define P2PDI_SERVE_SERVE_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/server/uploads.h"

#include <stdint.h>

struct catalog;
struct compressed_cache;
struct peer_env;
struct serve;
struct service_request;

/* Called by workers, which hold no lock. Must be quick. */
struct serve_events {
    /* A client has reached this peer at that address. */
    void (*reached_at)(void *arg, const struct addr *local);
    /* An HTTP request is for no document. Returns whether it takes the request. May be NULL. */
    bool (*page)(void *arg, struct service_request *q);
    void *arg;
};

struct precompress;

/* prepared may be NULL. */
enum di_err serve_new(struct peer_env *env, struct catalog *catalog,
                      struct compressed_cache *compressed, struct precompress *precompress,
                      const struct serve_events *events, struct serve **out) DI_MUST_CHECK;
/* Binds the port, sets env->addr, and answers from then on. why gets a sentence on failure. */
enum di_err serve_start(struct serve *s, char why[DI_WHY_SIZE]) DI_MUST_CHECK;
/* Accepts no more connections. Answers that are being sent have so long to end. */
void serve_stop(struct serve *s, int64_t grace_us);
void serve_free(struct serve *s);
/* Limits what it sends, in bytes a second; 0: no limit. */
void serve_limit(struct serve *s, uint64_t rate);
/* The catalog changed, or relayed bytes came: requests that wait may have an answer. */
void serve_on_change(struct serve *s);

/* A client that takes documents. */
struct serve_client {
    struct addr
        addr;     /* where a peer listens; with port 0 it is another client, such as a browser */
    uint32_t rfc; /* the document that is being sent, or else the last one */
    uint32_t documents;  /* that it asked for; 0: this place is free */
    uint64_t sent_bytes; /* on the connections that carried them */
};
#define SERVE_CLIENTS_MAX 256
/* Copies the clients that asked last. Each keeps its place until others need it. Any thread. */
void serve_look_at_clients(struct serve *s, struct serve_client out[SERVE_CLIENTS_MAX]);
/* Counts the uploads of RFCs and of companions, such as rfc-index.txt. Any thread. */
struct net_uploads serve_uploads(struct serve *s);
/* Returns what sees the messages of this peer, as a server and as a client. */
struct service_tracer *serve_tracer(struct serve *s);

#endif
