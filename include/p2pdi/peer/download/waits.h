/* Calls of peer_get that wait until each of their documents is here or given up. Any thread. */
#ifndef P2PDI_DOWNLOAD_WAITS_H
#define P2PDI_DOWNLOAD_WAITS_H

#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/peer/env/env.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct pool;
struct waits;

#define PEER_MISSING_MAX 8

struct peer_result {
    size_t done, failed;
    size_t nobody;   /* of the failed: no known peer had them */
    size_t mismatch; /* of the failed: a holder sent wrong content */
    size_t local;    /* of the failed: could not be written here */
    size_t voted;    /* holders differed, and only the vote decided */
    /* Of the copies that were here: see struct copies_result. */
    size_t differing, replaced;
    uint32_t last_flawed, last_undecided;
    unsigned companions;  /* the bit 1 << c for each companion that is still lacking */
    size_t silent_count;  /* peers that have not told what they hold, and do not answer */
    size_t missing_count; /* ranges of documents that failed */
    struct rfc_range missing[PEER_MISSING_MAX]; /* the first of them */
    bool cancelled;                             /* peer_drop cancelled some of its documents */
    bool is_called_off;                         /* it cancelled everything */
    uint64_t bytes;
    int64_t us;
};

/* One call that waits. It is on its caller's stack, zeroed at first. */
struct get_wait {
    struct pool *pool;   /* NULL: it waits for nothing yet */
    struct numbers rfcs; /* ascending */
    bool *open;          /* for each: it is neither here nor given up */
    size_t left;
    bool grows;      /* answers that are under way may name more documents */
    bool is_stalled; /* see waits_on_stall */
    struct numbers failed;
    struct peer_result result;
    uint64_t cancels; /* waits_cancels when the call began */
    struct get_wait *next;
};

enum di_err waits_new(struct peer_env *env, struct waits **out) DI_MUST_CHECK;
void waits_free(struct waits *s);
/* Wakes all callers after a stop was requested. */
void waits_wake(struct waits *s);

void waits_add(struct waits *s, struct get_wait *w);
void waits_remove(struct waits *s, struct get_wait *w);
void wait_fini(struct get_wait *w);
/* Puts the documents that failed into the result. The call has ended. */
void wait_tell_missing(struct get_wait *w);
/*
 * It waits for these documents too, from that pool. They are ascending, and it did not wait for any
 * of them.
 */
enum di_err waits_extend(struct waits *s, struct get_wait *w, struct pool *pool,
                         const struct numbers *more) DI_MUST_CHECK;
void waits_set_growing(struct waits *s, struct get_wait *w, bool grows);
/* May any call find more documents to wait for? Then their number so far is no total. */
bool waits_any_growing(struct waits *s);
/* Some download may have to wait for long. Each waits_await returns once, so that its caller can act. */
void waits_on_stall(struct waits *s);
/* Waits until each of its documents is here or given up. DI_CANCELLED: by a stop. DI_BUSY: a stall. */
enum di_err waits_await(struct waits *s, struct get_wait *w) DI_MUST_CHECK;
/* Returns its result so far, which other threads may still change. */
struct peer_result waits_result(struct waits *s, const struct get_wait *w);

void waits_on_done(struct waits *s, uint32_t rfc, uint64_t bytes);
/* Only the vote has decided which edition of it is taken. */
void waits_on_voted(struct waits *s, uint32_t rfc);
/* Why a document did not come. */
struct failure {
    bool nobody;   /* it had no holder */
    bool mismatch; /* a holder sent wrong content */
    bool local;    /* could not be written here */
};
/* Tells the callers that wait for the document from that pool (NULL: from any). */
void waits_on_failed(struct waits *s, const struct pool *pool, uint32_t rfc, struct failure why);
/* Does a call wait for that document, from that pool (NULL: any)? */
bool waits_for(struct waits *s, const struct pool *pool, uint32_t rfc);
/* The document came by other means: the callers need not wait for it, and do not count it. */
void waits_skip(struct waits *s, uint32_t rfc);
/* The user cancelled those documents. all: and whatever the callers would still find. */
void waits_cancel(struct waits *s, const struct numbers *rfcs, bool all);
/* How often has the user cancelled everything? */
uint64_t waits_cancels(struct waits *s);

#endif
