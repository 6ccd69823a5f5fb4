/*
 * For tests of peers: a registration server, peers in directories of their own, whose events are kept, and fake
 * holders that fail as a test wants. All run in this process, on free ports.
 */
#ifndef TESTS_UNIT_PEER_WORLD_H
#define TESTS_UNIT_PEER_WORLD_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/server/server.h"
#include "p2pdi/peer/peer.h"
#include "p2pdi/peer/view/view.h"
#include "p2pdi/rs/rs.h"

#include "store_help.h"

#define WORLD_WAIT_US INT64_C(30000000)
#define WORLD_TRIED 8

struct world {
    struct rs *rs;
    struct addr rs_addr;
    char rs_dir[256];
};

/* An event, with copies of what it points to. */
struct seen {
    struct peer_event ev;
    struct sched_attempt tried[WORLD_TRIED];
    char what[160], why[160];
};

struct node {
    struct peer *peer;
    char dir[256], state_root[256];
    struct state_dir state;
    enum peer_compress compress; /* set it before node_start, like the rates */
    enum peer_wifi wifi;
    uint64_t up_rate, down_rate;
    bool only_downloads;
    const struct addon *addon;
    unsigned downloads;     /* threads; 0: the default */
    struct peer_view *view; /* gets the events, too; may be NULL */

    struct lock lock;
    struct cond cond;
    /* guarded by lock */
    struct seen *seen;
    size_t count, cap;
    struct buf trace;
};

/* For tests that need only one world. */
extern struct world world;
int world_setup(void **state);
int world_teardown(void **state);

void world_start(struct world *w);
void world_stop(struct world *w);

/* Makes the directories; node_write puts documents there; node_start starts the peer. */
void node_init(struct node *n, const char *name);
/* Writes a generated document into the library; another seed makes another edition. */
void node_write(struct node *n, uint32_t rfc, uint64_t seed, size_t size);
void node_start(struct node *n, const struct world *w);
/* Stops the peer; node_start may start it again. */
void node_stop(struct node *n);
void node_fini(struct node *n);
/* Is rfcN.txt the document that node_write makes with that seed and size? */
bool node_holds(struct node *n, uint32_t rfc, uint64_t seed, size_t size);
/* Registers the peer. */
void node_join(struct node *n);
/* Waits until the peer has written its cookie to the disk, which it does after registering. */
uint64_t node_cookie(struct node *n);
/* Downloads a document, or all that it lacks. from: only from that holder; may be NULL. */
struct peer_result node_get(struct node *n, uint32_t rfc, const struct addr *from);
struct peer_result node_get_all(struct node *n);
/* Cancels the downloads of these documents. Returns how many were wanted. */
size_t node_drop(struct node *n, uint32_t first, uint32_t last);
/* Counts the events of that kind about that document (0: any). *last is the last one; last may be NULL. */
size_t node_seen(struct node *n, enum peer_event_kind kind, uint32_t rfc, struct seen *last);
/* Waits until there are so many. */
void node_wait(struct node *n, enum peer_event_kind kind, uint32_t rfc, size_t count);

/* How a fake holder answers requests for its document. */
enum fake_manner {
    FAKE_HONEST,
    FAKE_LIES,         /* with a wrong byte */
    FAKE_DIES,         /* closes the connection after `bytes` bytes of the document */
    FAKE_STALLS,       /* sends nothing after these, and keeps the connection open */
    FAKE_BUSY,         /* 503 */
    FAKE_LACKS,        /* 404 */
    FAKE_WRONG_ROWS,   /* its index has a wrong row */
    FAKE_WRONG_STATUS, /* 200 without SHA-256 */
    /* These compress the document if the client accepts that. */
    FAKE_ZSTD,
    FAKE_ZSTD_DIES, /* closes the connection after `bytes` compressed bytes */
    FAKE_ZSTD_STALLS,
    FAKE_ZSTD_CUT,        /* without the last bytes */
    FAKE_ZSTD_LONG,       /* with another byte at the end */
    FAKE_ZSTD_SHORT,      /* decodes to fewer bytes than the index says */
    FAKE_ZSTD_DICTIONARY, /* says that it has used one, though the client has named none */
    FAKE_ZSTD_BOMB        /* decodes to 20 MiB more */
};

struct fake {
    struct server *server;
    struct stats_counters stats;
    struct addr addr;
    _Atomic(enum fake_manner) manner;
    _Atomic(size_t) bytes;
    uint32_t rfc;           /* the document that it holds */
    _Atomic(uint32_t) more; /* so many numbers after it are in its index as well */
    char *document;
    size_t size;
    struct sha256 sha256;
    _Atomic(bool) keeps_index; /* it does not answer requests for its index meanwhile */
    _Atomic(size_t) index_requests, document_requests;
    _Atomic(size_t) answers_max; /* later requests for the document wait until this is raised */
    _Atomic(unsigned) index_port, document_port; /* of the client that asked first */
    _Atomic(size_t) range_first; /* the first byte of the last requested range, or 0 */
    _Atomic(size_t) zstd_asked;  /* requests for a document that accept zstd */
};

/* Starts a fake holder and registers it. It offers the document of node_write(rfc, seed, size). */
void fake_start(struct fake *f, const struct world *w, enum fake_manner manner, uint32_t rfc,
                uint64_t seed, size_t size);
/* The same, with f->bytes set before a peer can ask. */
void fake_start_at(struct fake *f, const struct world *w, enum fake_manner manner, size_t bytes,
                   uint32_t rfc, uint64_t seed, size_t size);
/* The same, with f->answers_max. Raise that before fake_stop. */
void fake_start_held(struct fake *f, const struct world *w, enum fake_manner manner,
                     size_t answers_max, uint32_t rfc, uint64_t seed, size_t size);
void fake_stop(struct fake *f);

/* Sends text on a new connection. Returns what arrives until the connection closes, with a NUL after it; free() it. */
char *raw_exchange(const struct addr *to, const char *bytes, size_t *len);

#endif
