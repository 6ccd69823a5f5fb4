/*
 * Asks all peers which documents they hold, and collects their offers. Equal indexes are stored
 * once.
 */
#ifndef P2PDI_LOOKUP_HOLDER_SURVEY_H
#define P2PDI_LOOKUP_HOLDER_SURVEY_H

#include "lookup_impl.h"

/*
 * Up to this many documents are probed individually, because an index may take minutes on a slow
 * connection.
 */
#define SURVEY_PROBES_MAX 32

struct offer {
    uint32_t rfc, ttl_s;
    struct rfc_attrs attrs;
    char *title; /* owned */
};

/* Offers that share the same set of holders. */
struct offer_group {
    struct offer *items;
    size_t count, cap;
    bool has_digest;            /* the offers come from a peer's complete index */
    struct sha256 index_digest; /* computed locally */
    struct addr *holders;       /* sorted once the survey ends; none for a local library */
    size_t holder_count, holder_cap;
    struct offer_group *next;
};

/* The caller sets `lookup` and `request`, and leaves the rest zero. */
struct survey {
    struct lookup_round round;
    struct lookup *lookup;
    const struct lookup_holders *request;
    uint32_t probe_rfcs[SURVEY_PROBES_MAX];
    /* 0: the pattern names more than SURVEY_PROBES_MAX RFCs, or is not a list of numbers */
    size_t probe_count;

    struct lock lock; /* guards all fields below while the peers are queried */
    struct cond all_finished;
    struct survey_peer *peers;      /* one for each of lookup->peers */
    struct offer_group *groups;     /* linked list */
    struct number_set offered_rfcs; /* including RFCs that do not match the pattern */
    struct number_set probe_hits;   /* the probe_rfcs for which a probe returned an offer */
    size_t probed_peer_count;       /* peers whose probes have completed or failed */
    size_t finished_peer_count;     /* peers with no request outstanding */
    int64_t last_index_at_us;       /* when the last index arrived; 0: none yet */
    bool has_abandoned_slow;        /* the slow peers were dropped, as they have nothing new */
    bool is_out_of_memory;
};

/* Queries the peers, if there are any. Always call survey_fini afterwards. */
enum di_err survey_run(struct survey *s) DI_MUST_CHECK;
void survey_fini(struct survey *s);
/* Adds an empty group to the list. Returns NULL if out of memory. */
struct offer_group *survey_new_group(struct survey *s);
/* Records that the RFC is offered, and adds the entry if it may match. False if out of memory. */
bool survey_add_offer(struct survey *s, struct offer_group *to, const struct rfc_entry *e);
/* Frees the offers, but not their holders. */
void offer_group_clear(struct offer_group *o);
/* Counts the peers that did not report their documents, and names them in the gaps. */
void survey_report_silent(const struct survey *s, struct lookup_holders *h);

#endif
