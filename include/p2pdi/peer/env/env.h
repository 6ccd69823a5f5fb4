/*
 * What all modules of a peer share: its configuration and address, its counters, where its events go, and the
 * signal to stop. Each module gets a pointer when it is built, and keeps it.
 */
#ifndef P2PDI_ENV_ENV_H
#define P2PDI_ENV_ENV_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/client/sink.h"
#include "p2pdi/common/stats/counters.h"
#include "p2pdi/peer/env/event.h"
#include "p2pdi/peer/env/stop.h"

#include <stdatomic.h>

struct library;
struct net_limit;
struct net_server;
struct state_dir;

#define PEER_RS_MAX 8
#define PEER_RS_NAME_SIZE 300 /* of a host name with its port */
#define PEER_RS_PORT 65423    /* unless the user names another one */

/* When documents and lists are sent compressed to other peers, and requested compressed from them. */
enum peer_compress {
    PEER_COMPRESS_AUTO, /* if the link is slower than the compressor */
    PEER_COMPRESS_ALWAYS,
    PEER_COMPRESS_NEVER
};

struct peer_config {
    struct addr rs[PEER_RS_MAX]; /* tried in order */
    size_t rs_count;
    /*
     * As the user wrote them, to look up the names again when no server answers. Outlives the peer.
     * NULL: rs stays as it is.
     */
    const char *rs_names;
    bool classic; /* these are the original's, and speak only its one-line form */
    struct addr listen;
    uint16_t announced_port;    /* at which others reach it; 0: the one on which it listens */
    const char *library;        /* directory */
    const char *second_library; /* for the pages of a peer that only its user reaches; or NULL */
    bool may_only_serve;        /* if it cannot be written to; otherwise that is an error */
    bool only_downloads;        /* never registers, and tells nobody where it listens */
    bool keeps_words;     /* its user has not chosen the servers, so their peers get no search */
    bool may_tunnel;      /* its owner can let it give through these servers, */
    bool tunnels;         /* and has done so */
    bool is_manual;       /* sends no message that is not needed */
    bool hashes_anew;     /* reads all files, whatever the cache of hashes says */
    bool announces_later; /* the caller calls peer_announce */
    uint16_t twin_port;   /* of another peer that serves the same library; 0: there is none */
    const struct state_dir *state; /* opened (locked) by the caller, outlives the peer */
    /* What --state names, for notes on the library. Outlives the peer. NULL: it keeps none. */
    const char *state_root;
    /* What --state names, for the cards and the full-text index. Outlives the peer. NULL: it has neither. */
    const char *search_state;
    bool indexes;       /* it keeps a full-text index; that needs search_state */
    bool precompresses; /* it compresses a large library beforehand; that needs search_state, too */
    bool only_uses_precompressed; /* but it only uses what another peer of the library has made */
    unsigned workers, downloads;
    enum peer_compress compress;
    uint64_t up_rate;   /* bytes/s that its port sends to all clients together; 0: no limit */
    uint64_t down_rate; /* bytes/s of documents and lists that it receives; 0: no limit */
    uint64_t seed;      /* of random choices; 0: from the kernel */
    peer_event_fn *on_event;
    peer_trace_fn *trace; /* may be NULL */
    void *arg;            /* for both */
};

#define ENV_TOO_LARGE_MAX 16

struct peer_env {
    /* Set before threads start, constant afterwards. */
    struct peer_config cfg;
    char *library_dir;         /* what cfg.library points to */
    struct addr addr;          /* where the peer listens */
    struct net_server *server; /* that listens there */
    uint64_t tunnel_tag;       /* of this process: see wire_tunnel_tag */
    struct net_limit *down;    /* limits what it receives; NULL: no limit */

    struct stop stop;
    struct stats_counters stats;
    struct sink sink;
    bool is_announced; /* these two are for emit, under the lock of sink.tracer */
    struct peer_event early_list;
    _Atomic(struct library *) library; /* NULL while the peer starts: the port answers already */
    _Atomic(int) unstored; /* why (enum di_err) the latest document was not stored that was not */
    _Atomic(uint16_t) alias_port; /* under which its first server lists it; 0: its own */
    atomic_bool has_far_server;   /* each connection to it has taken RTT_FAR_US or more */
    atomic_bool told_unstored;    /* the user knows, and none was stored since */
    /* The latest documents that other peers offered with more than LIBRARY_DOCUMENT_MAX; 0: none. */
    _Atomic(uint32_t) too_large[ENV_TOO_LARGE_MAX];
    atomic_size_t too_large_count; /* of all such offers */
    atomic_bool
        has_other_formats; /* a peer has listed an RFC that it has only as PDF, HTML or XML */
};

/* Initialises all but addr, down and library, with copies of what cfg points to, except for cfg->state. */
enum di_err env_init(struct peer_env *env, const struct peer_config *cfg) DI_MUST_CHECK;
void env_fini(struct peer_env *env);

/* The port that this peer tells others. */
static inline uint16_t env_port(const struct peer_env *env)
{
    return env->cfg.announced_port != 0 ? env->cfg.announced_port : env->addr.port;
}

/* The port that it names in requests to other peers. 0: it passes nothing on. */
static inline uint16_t env_offered_port(const struct peer_env *env)
{
    const uint16_t alias = env->alias_port;
    return env->cfg.only_downloads ? 0 : alias != 0 ? alias : env_port(env);
}

/*
 * Each of these reports an event. Any thread, without a lock: one event is reported at a time, and the receiver must
 * not call the peer back.
 */
void emit(struct peer_env *env, struct peer_event ev); /* sets at_us, and why if it cannot store */
void emit_error(struct peer_env *env, const char *what, const char *why, const char *hint);
/* Reports a failure on this machine, with a hint for the user what to do about err. */
void emit_trouble(struct peer_env *env, const char *what, enum di_err err);
/* Reports that no document can be stored: once, until one is stored again. */
void emit_unstored(struct peer_env *env, enum di_err err);

#endif
