/*
 * The other peers that this one knows of, its neighbours: which of them may be asked and downloaded
 * from, and how that went. Any thread.
 *
 * Partners are the few neighbours that this peer stays in touch with: a handful of those that
 * answer. It holds a long poll open to each, so it learns at once what a partner gets. The other
 * neighbours are asked now and then, one after another. So the cost for each peer does not grow with
 * the number of peers. About as many poll each peer, however late it came, and news reach all peers
 * in a few steps.
 */
#ifndef P2PDI_DISCOVER_NEIGHBOURS_H
#define P2PDI_DISCOVER_NEIGHBOURS_H

#include "p2pdi/common/client/client.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/peer/env/env.h"
#include "p2pdi/peer/sched/sched.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A peer has an unprivileged port: below it there are other services, of third parties. */
#define PEER_PORT_MIN 1024

struct downloads;
struct neighbours;
struct registrar;
struct rs_client;

/* The modules that the table works with; they outlive it. */
struct neighbours_parts {
    struct catalog *catalog;
    struct downloads *downloads;
    struct registrar *registrar;
    struct rs_client *rs;
};

enum di_err neighbours_new(struct peer_env *env, const struct neighbours_parts *parts,
                           struct neighbours **out) DI_MUST_CHECK;
void neighbours_free(struct neighbours *n);

/* ---- the list of the RS (peer_list.c) -------------------------------------------------------- */

/*
 * Sends PQUERY. If peers came or went, it sets *changed (changed may be NULL). Then, or with always,
 * it emits PEER_EV_PEERS.
 */
enum di_err neighbours_refresh(struct neighbours *n, const struct call_limits *limits, bool always,
                               bool *changed) DI_MUST_CHECK;
/* Takes these rows as the list. From then on neighbours_refresh asks nobody and changes nothing. */
enum di_err neighbours_fix_list(struct neighbours *n, struct wire_peer_row *rows, size_t count)
    DI_MUST_CHECK;
/* Takes a first list, unless it may be a sample. is_partial: a server has yet to answer. */
bool neighbours_begin_with(struct neighbours *n, struct wire_peer_row *rows, size_t count,
                           bool is_partial);
bool neighbours_list_is_fixed(const struct neighbours *n);
/*
 * Tells the downloads the peer ids of this peer and its neighbours: those that begin together
 * divide the work by them.
 */
void neighbours_tell_ids(struct neighbours *n);
/*
 * Copies of the rows of all that the RS lists, by peer id, until visit returns false. No lock is
 * held during visit.
 */
void neighbours_walk(struct neighbours *n,
                     bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg);
/* A peer as a user writes it (peer_resolve). */
enum di_err neighbours_resolve(struct neighbours *n, struct slice word, struct addr *out)
    DI_MUST_CHECK;

/* ---- the table (neighbours.c) ---------------------------------------------------------------- */

size_t neighbours_active(struct neighbours *n);
/* Are there too many peers? Then the RS names only a sample, and does not tell changes of it. */
bool neighbours_is_sample(struct neighbours *n);
/* Has one of several servers not answered yet? A sample does not count as partial. */
bool neighbours_is_partial(struct neighbours *n);
/* The next PQUERY asks for all peers, however many there are. */
void neighbours_want_all(struct neighbours *n);
/* The next list is a whole one, since a list of changes lacks renewed TTLs. */
void neighbours_want_ttls(struct neighbours *n);
/* The user named this address: it may be used although the RS did not list it. */
void neighbours_add_named(struct neighbours *n, const struct addr *a);
/* This peer is reachable at that address. */
void neighbours_note_self(struct neighbours *n, const struct addr *local);
bool neighbours_is_self(struct neighbours *n, const struct addr *a);
/* That neighbour sent what it had not announced: it is never used again, nor what it said. */
void neighbours_distrust(struct neighbours *n, const struct addr *a);
/* Leaves only the offers whose holder may be downloaded from. Returns how many. */
size_t neighbours_filter(struct neighbours *n, struct holding *offers, size_t count);
/* Would an offer of that peer pass the filter? */
bool neighbours_may_ask(struct neighbours *n, const struct addr *peer);

/* What this peer and one neighbour have exchanged. Zeroed: nothing. */
struct dealings {
    uint64_t tunnel_tag; /* 0: it does not give through tunnels */
    bool has_answered;   /* and has not left since */
    bool is_firewalled;  /* see wire/rows.h; and it has never answered directly */
    bool asked;          /* for its index */
    bool failed;         /* the last answer did not come or was useless */
    bool needs_tunnel;   /* the last question failed, and --tunnel at that neighbour would help */
};
struct dealings neighbours_dealings(struct neighbours *n, const struct addr *a);

/* ---- whom to ask next (choose.c) ------------------------------------------------------------- */

/* Partners and those that the user named come first, then the others that were not asked for longest. */
struct whom {
    enum whom_kind {
        WHOM_ALL,
        WHOM_NOT_POLLED, /* no long poll to it is open */
        WHOM_KNOWN,      /* it has told its index */
        WHOM_FAILED,     /* its last answer did not come or was useless */
        WHOM_UNHEARD,    /* it has not answered since since_us */
        WHOM_UNHEARD_OR_FAILED,
    } kind;
    int64_t since_us;
    size_t others;           /* at most so many */
    bool newcomers;          /* in a class, also all that were never asked */
    const struct addr *only; /* this one, whatever the other fields say; may be NULL */
};
/* Makes a heap array of their addresses. DI_NOMEM. */
enum di_err neighbours_list(struct neighbours *n, const struct whom *whom, struct addr **out,
                            size_t *count) DI_MUST_CHECK;

/* Is there such a neighbour among those that may be asked? */
struct neighbours_survey {
    bool any_unasked;     /* since since_us */
    bool any_failed;      /* its last answer did not come or was useless */
    bool any_absent;      /* it has answered before, and may do so again without a word to the RS */
    bool any_first_index; /* a thread waits for its first index */
    bool any_second_try;  /* one that gives through tunnels has failed, and is being asked again */
    bool any_untried_tunnel; /* a neighbour has allowed tunnels since it was last asked */
};
struct neighbours_survey neighbours_survey(struct neighbours *n, int64_t since_us);

/* ---- asking, and waiting for answers (await_answers.c) --------------------------------------- */

/* What is known of a neighbour that is to be asked for its index. */
struct claim {
    char since[CHANGES_VERSION_SIZE]; /* the version of its own rows that we have */
    bool is_silent;                   /* it did not answer last time */
    int64_t connect_us;               /* so long a connection to it may take */
    bool hurries_firewalled;          /* set by the caller beforehand: see struct call_limits */
    int64_t asked_us;
    bool heard;     /* set by the caller: an answer began to come, though it may have broken off */
    size_t rows;    /* set by the caller: of the index that came */
    bool is_whole;  /* that was no delta */
    bool is_futile; /* set by the caller: it neither held this poll nor sent changes */
    bool knows_polls; /* set by the caller: it held this poll, or sent changes */
    bool needs_rows;  /* set by the caller: its news named editions that this peer does not know */
    bool is_dropped;  /* the caller ended the question itself: it counts as not asked */
    int64_t asked_before_us;
};
/* Is it worth a long poll? Not if the last few were futile: then only the rounds ask it. */
bool neighbours_may_poll(struct neighbours *n, const struct addr *a);
/*
 * Claims the right to ask that neighbour, until neighbours_unclaim. DI_IN_USE: another thread is
 * asking it. DI_ACCESS: it must not be asked.
 */
enum di_err neighbours_claim(struct neighbours *n, const struct addr *a, struct claim *out)
    DI_MUST_CHECK;
/* claim->since: the version that we have by now. */
void neighbours_unclaim(struct neighbours *n, const struct addr *a, enum di_err outcome,
                        const struct claim *claim);
/*
 * Begins and ends to ask it for single documents, which several threads may do at a time. DI_ACCESS:
 * it must not be asked.
 */
enum di_err neighbours_lookup_begin(struct neighbours *n, const struct addr *a, struct claim *out)
    DI_MUST_CHECK;
void neighbours_lookup_end(struct neighbours *n, const struct addr *a, enum di_err outcome,
                           const struct claim *claim);
/* A long poll to it begins or ends. Returns when it was last asked; 0: never. */
int64_t neighbours_set_polled(struct neighbours *n, const struct addr *a, bool polled);
/*
 * Copies at most max of those that were asked, and how that went. Returns how many there are.
 * only: just that neighbour; may be NULL.
 */
size_t neighbours_asked(struct neighbours *n, const struct addr *only, struct sched_tried *out,
                        size_t max);

/* Wakes all that wait for news: a neighbour has told what it holds, or has not answered. */
void neighbours_tell_news(struct neighbours *n);
/* How often there were news. */
uint64_t neighbours_news(struct neighbours *n);
/* Waits until there were more than `seen`, at most until then. */
void neighbours_wait_news(struct neighbours *n, uint64_t seen, int64_t until_us);
/*
 * Neighbours that do not answer, and whose index has never come. only: looks at no other; may be
 * NULL. Copies the first max, with the reasons, and returns how many there are.
 */
size_t neighbours_silent(struct neighbours *n, const struct addr *only, struct sched_tried *out,
                         size_t max);
/*
 * May a neighbour that failed answer soon? It may be reading its library, or the network may be gone
 * for a while. since_us: when the caller began to need it. only: looks at no other; may be NULL.
 * Tells the user for whom he waits.
 */
bool neighbours_may_answer(struct neighbours *n, const struct addr *only, int64_t since_us);
/*
 * Waits until all neighbours that are being asked for the first time have answered, but at most three
 * times as long as the first answer of that holder took, or 50 ms. start_us: when a document was
 * requested from it.
 */
void neighbours_await_answers(struct neighbours *n, const struct addr *holder, int64_t start_us);
/*
 * Does this machine reach the peer from the same address as when it was listed? If not, the peer's address
 * may be a stranger's in another network, until the server has heard from the peer again.
 */
bool neighbours_is_where_it_was(struct neighbours *n, const struct addr *peer);

/* Counts in *answered those that have answered since then. Lists at most max others, and returns how many. */
size_t neighbours_unanswered(struct neighbours *n, int64_t since_us, size_t *answered,
                             struct sched_tried *out, size_t max);

/* ---- what a get has missed (missed_neighbours.c) --------------------------------------------- */

/* A neighbour whose index has never come, or has not come since the neighbour last failed. */
struct missed_neighbour {
    struct addr addr;
    uint64_t tunnel_tag; /* 0: the neighbour allows no tunnels */
    enum di_err outcome; /* how the last question to the neighbour ended; DI_OK before the first */
    bool is_silent;      /* the neighbour fails, and this peer does not know what it holds */
    bool is_firewalled;  /* neither the server nor this peer has reached the neighbour directly */
    bool has_told;       /* the neighbour's index has come at some time */
    bool owes_index;     /* the neighbour has failed, and has sent no index since */
};
/* Makes a heap array of the missed neighbours. only: looks at no other; may be NULL. DI_NOMEM. */
enum di_err neighbours_list_missed(struct neighbours *n, const struct addr *only,
                                   struct missed_neighbour **out, size_t *count) DI_MUST_CHECK;
/* Is the neighbour at that address missed? If so, it fills in *out. */
bool neighbours_is_missed(struct neighbours *n, const struct addr *a, struct missed_neighbour *out);
/* Has a neighbour answered since since_us that was new or had failed before? */
bool neighbours_has_arrived(struct neighbours *n, int64_t since_us);
/* Asks the servers for peers, even after neighbours_fix_list. An answer replaces the fixed list. */
void neighbours_refresh_anyway(struct neighbours *n, const struct call_limits *limits);

#endif
