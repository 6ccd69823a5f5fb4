/*
 * The single interface for querying the libraries (docs/ARCHITECTURE.md, "The life of a search").
 * Commands, dashboards and web pages call it, and print the result and its gaps. It opens the cards
 * and the full-text index, and contacts other peers, as a query needs them. It also applies the
 * signed list.
 *
 * A struct lookup serves one command, one page or one search in a dashboard. It does not see later
 * changes to a library. One thread uses it, and that thread runs all callbacks.
 *
 * Each query may fail with DI_CANCELLED, with DI_NOMEM, or because a library cannot be read. Its
 * gaps are always filled in.
 */
#ifndef P2PDI_LOOKUP_LOOKUP_H
#define P2PDI_LOOKUP_LOOKUP_H

#include "p2pdi/common/client/client_env.h"
#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/lookup/lookup_gaps.h"
#include "p2pdi/lookup/results/search_json.h"
#include "p2pdi/rfc/compare/diff.h"
#include "p2pdi/rfc/compare/later_rfcs.h"
#include "p2pdi/rfc/extract/grammar.h"
#include "p2pdi/rfc/notes/errata_place.h"

#define LOOKUP_BORROW_MAX ((uint64_t)8 << 20) /* limit for a peer's text; all RFCs are under 2 MB */

struct lookup;
struct indexer;

/* How much a query depends on other peers. */
enum lookup_need {
    LOOKUP_PEERS_OPTIONAL, /* a local library has a result */
    LOOKUP_PEERS_HELPFUL,  /* the local search index is not ready */
    LOOKUP_PEERS_REQUIRED  /* there is no result without the peers */
};

typedef bool lookup_peer_fn(void *arg, const struct wire_peer_row *row);

/* A request to list the peers. The callee calls `visit` for each, until that returns false. */
struct lookup_peer_walk {
    enum lookup_need need;
    bool has_texts; /* a local library has at least one text */
    lookup_peer_fn *visit;
    void *arg;
};
/* Lists the peers. Returns false if some were omitted because no server vouches for them. */
typedef bool lookup_walk_fn(void *arg, const struct lookup_peer_walk *walk);

/* A field that is left zero disables its feature. The caller retains ownership of the strings. */
struct lookup_config {
    const char *library;        /* the library's directory, which need not exist */
    const char *second_library; /* fallback for whatever is missing from the first library */
    const char *state_dir; /* the --state directory; if NULL, each process rereads the metadata */
    void *arg;             /* passed to all callbacks except trace */

    /* Local texts are searched only if may_index or indexer is set. */
    bool may_index; /* the caller's thread may build the full-text index */
    /*
     * A running peer's indexer, which indexes the first library. The caller's thread then indexes
     * only a few texts.
     */
    struct indexer *indexer;
    bool skips_library_scan;  /* do not scan the libraries for new texts */
    bool accepts_stale_cards; /* use outdated cards while another thread or process updates them */

    lookup_walk_fn *walk_peers;        /* lists the peers that may be asked about RFC numbers */
    lookup_walk_fn *walk_search_peers; /* lists the peers that may also get the user's query */
    enum urgency urgency; /* how long briefs and notes wait for slow peers; 0: URGENCY_RESULT */
    peer_trace_fn *trace;
    void *trace_arg;
    bool may_fetch_text; /* a text that is not held locally is downloaded into memory */
    /* With --trust, download signed metadata that no library has into the state directory. */
    bool may_cache_signed_metadata;
    /*
     * The result is for a peer's web page, and that peer reads the displayed text from its own
     * library. Since a browser is waiting, downloads get a shorter timeout, and a busy holder is
     * not retried.
     */
    bool is_for_web_page;
    /*
     * Lists the offers of a text, if the caller knows the holders; *rows is released with free().
     * The peers are then not asked for offers.
     */
    enum di_err (*list_offers)(void *arg, uint32_t rfc, struct wire_index_row **rows,
                               size_t *count);

    /* Should the query be cancelled? Polled many times per second, so it can enforce a deadline. */
    bool (*is_cancelled)(void *arg);
    /* Called with a message for the user once a step has taken a second. */
    void (*on_waiting)(void *arg, const char *sentence);
    /* Called while the caller's thread indexes a library, and with done == total at the end. */
    void (*progress)(void *arg, size_t done, size_t total, uint64_t bytes);
};

/* Copies the configuration, and opens nothing. */
enum di_err lookup_new(const struct lookup_config *cfg, struct lookup **out);
void lookup_free(struct lookup *c);

/* Finds the best-matching RFCs. Free out->hits, even on failure. */
enum di_err lookup_search(struct lookup *c, const struct search_request *request,
                          struct search_results *out, struct lookup_gaps *gaps);

/* ---- one RFC --------------------------------------------------------------------------------- */

/* The parts of an RFC that a caller can request. Dependencies are loaded automatically. */
enum lookup_part {
    LOOKUP_BYTES = 1 << 0, /* from a local library, or else from a peer */
    LOOKUP_TEXT = 1 << 1,  /* the parsed text */
    LOOKUP_INFO = 1 << 2,
    /* Adds sections and references to the info; needs no LOOKUP_BYTES. */
    LOOKUP_CONTENTS = 1 << 3,
    LOOKUP_CITERS = 1 << 4,  /* complete INFO_CITED_BY; builds the index if necessary */
    LOOKUP_ABSENCE = 1 << 5, /* only info.absence */
    LOOKUP_NOTES = 1 << 6,
    /*
     * The next four parts are skipped if the RFC's text is unavailable. All but LOOKUP_PLACES add
     * findings to the notes.
     */
    LOOKUP_PLACES = 1 << 7,
    /* Reads the later RFCs, locally or from peers. So does LOOKUP_UPDATES. */
    LOOKUP_SUCCESSORS = 1 << 8,
    LOOKUP_UPDATES = 1 << 9,
    LOOKUP_CACHED_FINDINGS = 1 << 10, /* the findings that this peer has stored; reads no text */
    LOOKUP_CHANGES = 1 << 11,  /* info.changes, from the section titles of the RFC's successors */
    LOOKUP_DIFF = 1 << 12,     /* the comparison in diff_request; reads the later RFCs */
    LOOKUP_GRAMMAR = 1 << 13,  /* the ABNF rules; reads the RFCs that they are imported from */
    LOOKUP_STANDING = 1 << 14, /* in `notes`, at least the year and the current replacements */
    /* Completes info.obsolete_references if the info came without an rfc-index.txt. */
    LOOKUP_OBSOLETE_REFERENCES = 1 << 15,
    LOOKUP_FINDINGS = LOOKUP_SUCCESSORS | LOOKUP_UPDATES,

    /*
     * Only announces a later call for the same parts, and leaves the struct lookup_rfc unchanged.
     * Once an announced RFC needs the peers, the same requests cover a batch of the others. To
     * announce LOOKUP_SUCCESSORS, the standing is looked up, so announce that for all RFCs first.
     */
    LOOKUP_ANNOUNCE = 1 << 16,
    /* The caller will wait for the user: close all connections, and forget the peers' responses. */
    LOOKUP_THEN_IDLE = 1 << 17
};

/* Whether the signed list allows an RFC; set when its text could not be fetched. */
enum lookup_list_status { LOOKUP_NOT_TRUSTING, LOOKUP_NO_LIST, LOOKUP_ALLOWED, LOOKUP_NOT_ALLOWED };

/* The caller sets `rfc`, optionally shown_text, diff_request or `grammar`, and zeroes the rest. */
struct lookup_rfc {
    uint32_t rfc; /* or the number of a draft (rfc/cite/draft.h) */
    /* The caller's own text, if any; else lookup_open sets it to `text`. */
    const struct rfc_text *shown_text;
    struct rfc_diff_request diff_request;
    struct rfc_grammar grammar; /* the caller selects the rules; empty if there is no text */

    /*
     * Why there are no bytes. DI_NOT_FOUND: no library or responding peer has a text that the
     * signed list allows. DI_LIMIT: the text is too large. DI_IO: the local copy cannot be read,
     * and no peer has one. Otherwise the error from the last holder.
     */
    enum di_err text_err;
    enum lookup_list_status signed_status; /* explains a text_err of DI_NOT_FOUND */
    struct buf bytes;
    bool is_from_peer;
    struct rfc_text *text;

    enum di_err info_err; /* DI_NOT_FOUND: nothing is known. DI_BUSY: nothing is known yet. */
    struct rfc_info info;
    struct rfc_notes notes;
    struct rfc_erratum_place
        *erratum_places;      /* where the errata of `notes` apply, in the text's order */
    bool has_cached_findings; /* LOOKUP_CACHED_FINDINGS has returned all the findings */
    struct rfc_diff diff;     /* empty if there is no text */
    struct lookup_gaps gaps;

    unsigned loaded_parts; /* private: mask of enum lookup_part */
};

/*
 * Looks up `parts`, a bit mask of enum lookup_part. May be called again for more parts, as `read`
 * does to print before it waits. A missing text or info is not an error. Always call lookup_close
 * afterwards.
 */
enum di_err lookup_open(struct lookup *c, unsigned parts, struct lookup_rfc *doc);
void lookup_close(struct lookup_rfc *doc);
/* Writes an RFC's title. Returns false and leaves out empty if none is known. */
bool lookup_title(struct lookup *c, uint32_t rfc, bool asks_peers, char out[RFC_TITLE_SIZE]);

/* ---- many RFCs ------------------------------------------------------------------------------- */

/*
 * Visits the local cards of these RFCs in ascending order, without querying peers. If rfcs is NULL,
 * visits each RFC whose text is held locally, until visit returns false.
 */
typedef bool lookup_card_fn(void *arg, const struct card_brief *card);
enum di_err lookup_cards(struct lookup *c, const struct number_set *rfcs, lookup_card_fn *visit,
                         void *arg);
/* Adds the RFCs' years, statuses and successors to `to`. A range is looked up only locally. */
enum di_err lookup_briefs(struct lookup *c, const struct briefs_query *q, struct briefs *to,
                          struct lookup_gaps *gaps);

/*
 * Adds the author's RFCs to `out` (see rfc/cite/pattern.h for matching). Preserves what `gaps`
 * contains from an earlier query, such as lookup_briefs.
 */
enum di_err lookup_by_author(struct lookup *c, const char *name, struct number_set *out,
                             struct lookup_gaps *gaps);

/* The caller sets the fields from `pattern` to `arg`, and leaves the rest zero. */
struct lookup_holders {
    struct slice pattern; /* rfc/cite/pattern.h; empty: all documents */
    const char *author;   /* NULL: any */
    unsigned since_year;  /* the earliest year; 0: any */
    /* The servers that listed the peers; queried for the holdings of slow peers. */
    const struct addr *servers;
    size_t server_count;
    /*
     * `begin` is called at the start of each group with its holders, in ascending order. `visit` is
     * then called for each entry of the group; the entry names the first holder. A local library's
     * group has no holders. Both callbacks return false if out of memory.
     */
    bool (*begin)(void *arg, const struct addr *holders, size_t count);
    bool (*visit)(void *arg, const struct rfc_entry *e);
    void *arg;

    struct briefs briefs;     /* metadata of the visited documents; free even on failure */
    size_t silent_count;      /* peers that did not report what they hold */
    bool has_local_documents; /* a local library was listed, and has documents */
    struct lookup_gaps gaps;
};
/*
 * Visits each matching document that a peer offers, and each matching local one that no peer offers.
 * Peers with equal rows share one entry.
 */
enum di_err lookup_holders(struct lookup *c, struct lookup_holders *h);

struct lookup_inventory {
    struct number_set texts;
    size_t unindexed_count; /* texts missing from the search index; all, without may_index */
    bool is_indexing;       /* another thread or process is writing the search index */
};
/*
 * Reports what the first library holds. If should_update, first brings the cards and the full-text
 * index up to date, so that no later query has to wait. Always free out->texts.
 */
enum di_err lookup_inventory(struct lookup *c, bool should_update, struct lookup_inventory *out);

/* ---- for other peers: only from the first library (PROTOCOL.md, "Searching") ----------------- */

/*
 * Lists what the library holds in *out, which must be empty. Free it even on failure, like the
 * results of lookup_scores and lookup_describe_hits.
 */
enum di_err lookup_holdings(struct lookup *c, struct holdings *out);
/*
 * Scores a peer's query. If accepts_proposals, that peer chooses among the proposed spellings;
 * otherwise they are applied locally.
 */
enum di_err lookup_scores(struct lookup *c, const struct search_query *q, bool accepts_proposals,
                          struct scores *out);
/* Builds hits for these RFCs, regardless of their rank. */
enum di_err lookup_describe_hits(struct lookup *c, const struct search_query *q,
                                 const struct number_set *rfcs, struct search_results *out,
                                 struct lookup_gaps *gaps);

#endif
