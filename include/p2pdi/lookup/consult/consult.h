/*
 * The one way to what a library knows (docs/ARCHITECTURE.md, "The life of a search"). Commands,
 * screens and pages ask here, and print the answer and its gaps. This module opens the cards, the
 * full-text index and the other peers when a question needs them, and it applies the signed list.
 *
 * A struct consult serves one command, one page or one search on a screen. It does not notice later
 * changes of the library. One thread uses it, and that thread runs all callbacks except borrow.
 *
 * Each question may fail with DI_CANCELLED, with DI_NOMEM, or because the library cannot be read.
 */
#ifndef P2PDI_CONSULT_CONSULT_H
#define P2PDI_CONSULT_CONSULT_H

#include "p2pdi/common/client/sink.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/lookup/answer/search_json.h"
#include "p2pdi/rfc/findings.h"

struct asker;
struct consult;
struct indexer;

/* How much a question depends on other peers. */
enum consult_need {
    CONSULT_MAY_ADD,    /* this library has an answer */
    CONSULT_WOULD_HELP, /* its index is not ready */
    CONSULT_NEEDED      /* there is no answer without them */
};

typedef bool consult_peer_fn(void *arg, const struct wire_peer_row *row);

/* The peers that offer a text, and the way to them. */
struct consult_offers {
    uint32_t rfc;
    const struct wire_index_row *rows;
    size_t count;
    struct asker *asker;
};

/* Each field that is left zero turns something off. The strings stay the caller's. */
struct consult_config {
    const char *library; /* its directory, which need not exist */
    const char
        *second; /* another one, for the texts and facts that the first lacks; is not searched */
    const char *state; /* what --state names; without it, each process reads the facts anew */
    void *arg;         /* for all callbacks but trace */

    /* With neither of these two, the texts here are not searched. */
    bool may_index;          /* the caller's thread may build the full-text index */
    struct indexer *indexer; /* this peer's thread builds it */
    bool skips_listing;      /* the library is not looked through for new texts */
    bool takes_earlier;      /* while another reads new facts, the earlier ones will do */

    /* Calls visit for each peer that may be asked, until that returns false. Is called once. */
    void (*walk_peers)(void *arg, enum consult_need need, consult_peer_fn *visit, void *visit_arg);
    bool may_send_words; /* these peers may hear what the user has typed */
    int64_t late_us;     /* how long slow peers may delay briefs and notes; 0: the default */
    peer_trace_fn *trace;
    void *trace_arg;
    /* Downloads a text into the empty out, in another thread. Errors as for borrow_text. */
    enum di_err (*borrow)(void *arg, const struct consult_offers *offers, struct buf *out);
    bool knows_holders; /* borrow needs no rows, so the peers are not asked for them */

    /* Should the question end? It is asked many times a second, so it also serves as a deadline. */
    bool (*is_cancelled)(void *arg);
    /* Gets a sentence when a step has taken a second. */
    void (*waiting)(void *arg, const char *sentence);
    /* Is called while the caller's thread indexes, and with done == total at the end. */
    void (*progress)(void *arg, size_t done, size_t total, uint64_t bytes);
};

/* Copies the configuration, and opens nothing. */
enum di_err consult_new(const struct consult_config *cfg, struct consult **out) DI_MUST_CHECK;
void consult_free(struct consult *c);

/* ---- questions ------------------------------------------------------------------------------- */

/* Finds the best RFCs. Free out->hits, also after a failure. */
enum di_err consult_search(struct consult *c, const struct search_request *request,
                           struct search_results *out) DI_MUST_CHECK;

/*
 * Tells what is known about an RFC; without reads_text, not its own sections and references. Call
 * rfc_info_fini in any case. DI_NOT_FOUND: nothing is known. DI_BUSY: nothing is known yet.
 */
enum di_err consult_info(struct consult *c, uint32_t rfc, bool reads_text, struct rfc_info *out)
    DI_MUST_CHECK;
/* Is --trust on, and does the signed list not name that text? */
bool consult_is_unlisted(uint32_t rfc);
/* Completes INFO_CITED_BY of the last consult_info. It may have to build the index for that. */
enum di_err consult_citers(struct consult *c, struct rfc_info *info) DI_MUST_CHECK;
/* Writes the title that this library knows. Returns false and leaves out as it is if there is none. */
bool consult_title(struct consult *c, uint32_t rfc, char out[RFC_TITLE_SIZE]);
/* Asks the peers if this library has no title for the RFC. Without an answer it is empty. */
void consult_any_title(struct consult *c, uint32_t rfc, char out[RFC_TITLE_SIZE]);
/* Visits the RFCs whose texts are in this library, in ascending order, until visit returns false. */
typedef bool consult_title_fn(void *arg, uint32_t rfc, const char *title);
enum di_err consult_titles(struct consult *c, consult_title_fn *visit, void *arg) DI_MUST_CHECK;
/* Visits what this library knows of these RFCs, perhaps twice. It asks no peers. */
typedef bool consult_card_fn(void *arg, const struct card_brief *card);
enum di_err consult_cards(struct consult *c, const struct number_set *rfcs, consult_card_fn *visit,
                          void *arg) DI_MUST_CHECK;
/* Adds years, statuses and successors. Other peers are not asked about a range. */
enum di_err consult_briefs(struct consult *c, const struct briefs_question *q, struct briefs *to)
    DI_MUST_CHECK;
/* Fills empty notes with what a reader shows beside the text. Free them in any case. */
enum di_err consult_notes(struct consult *c, uint32_t rfc, struct rfc_notes *out) DI_MUST_CHECK;
/*
 * Adds to those notes the findings of all sections of t. kinds: a sum of enum rfc_finding_kind.
 * It reads the later RFCs here, or else from peers.
 */
enum di_err consult_findings(struct consult *c, const struct rfc_text *t, unsigned kinds,
                             struct rfc_notes *notes) DI_MUST_CHECK;
/*
 * Adds the findings that the peer keeps, and reads no text. Call it behind consult_info, which opens
 * their file, and consult_notes. false: consult_findings may find more.
 */
bool consult_kept_findings(struct consult *c, const struct rfc_text *t, struct rfc_notes *notes);

/*
 * Fills the empty out with a text from this library, or else from a peer. DI_NOT_FOUND: nobody who
 * answers has one that the signed list allows. DI_LIMIT: it is too large. DI_IO: the copy here cannot
 * be read, and no peer has one.
 */
enum di_err consult_text(struct consult *c, uint32_t rfc, struct buf *out) DI_MUST_CHECK;
/* Does the same, but asks only the peers. */
enum di_err consult_borrow(struct consult *c, uint32_t rfc, struct buf *out) DI_MUST_CHECK;

struct consult_stock {
    struct number_set texts;
    size_t unindexed; /* of them; all, without may_index */
    bool is_indexing; /* by another thread or process */
};
/* Tells what the library has, and indexes nothing. Free out->texts in any case. */
enum di_err consult_stock(struct consult *c, struct consult_stock *out) DI_MUST_CHECK;
/* Brings the cards and the full-text index up to date, so that no later question waits for that. */
enum di_err consult_prepare(struct consult *c) DI_MUST_CHECK;

/* These three answer other peers from this library's index (PROTOCOL.md, "Searching"). */

/* Fills empty holdings. Free them in any case, as the results of the next two. */
enum di_err consult_holdings(struct consult *c, struct holdings *out) DI_MUST_CHECK;
/* takes_proposals: the peer decides about other spellings. Otherwise they are applied here. */
enum di_err consult_scores(struct consult *c, const struct search_query *q, bool takes_proposals,
                           struct scores *out) DI_MUST_CHECK;
/* Makes hits of these RFCs, whatever their rank. */
enum di_err consult_describe(struct consult *c, const struct search_query *q,
                             const struct number_set *rfcs, struct search_results *out)
    DI_MUST_CHECK;

/* ---- what the answers lack ------------------------------------------------------------------- */

#define CONSULT_GAPS_MAX 20
#define CONSULT_SENTENCE_SIZE 160

struct consult_gaps {
    /* The caller shows these with the answer. The most important comes first. */
    char sentences[CONSULT_GAPS_MAX][CONSULT_SENTENCE_SIZE];
    size_t count;

    /* These help to explain an empty answer. */
    bool has_texts;   /* the library has some */
    bool has_index;   /* its full-text index was used */
    bool is_indexing; /* that index is not complete */
    bool
        is_unchecked; /* with --trust: the list does not vouch for the last briefs, notes or text */
    bool is_early;    /* asking again in a moment may bring more */
    bool lacks_later; /* the last consult_findings did not get every later RFC */
    bool has_unable;  /* some of them cannot search */
};

/* Tells what the answers so far lack. */
void consult_gaps(struct consult *c, struct consult_gaps *out);

#endif
