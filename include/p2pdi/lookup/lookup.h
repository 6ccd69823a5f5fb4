/*
 * The one way to what the libraries know (docs/ARCHITECTURE.md, "The life of a search"). Commands,
 * screens and pages ask here, and print the answer and its gaps. This module opens the cards, the
 * full-text index and the other peers when a question needs them, and it applies the signed list.
 *
 * A struct lookup serves one command, one page or one search on a screen. It does not notice later
 * changes of a library. One thread uses it, and that thread runs all callbacks.
 *
 * Each question may fail with DI_CANCELLED, with DI_NOMEM, or because a library cannot be read. It
 * fills its gaps in any case.
 */
#ifndef P2PDI_LOOKUP_LOOKUP_H
#define P2PDI_LOOKUP_LOOKUP_H

#include "p2pdi/common/client/client_env.h"
#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/lookup/answer_gaps.h"
#include "p2pdi/lookup/results/search_json.h"
#include "p2pdi/rfc/compare/diff.h"
#include "p2pdi/rfc/compare/later_rfcs.h"
#include "p2pdi/rfc/extract/grammar.h"
#include "p2pdi/rfc/notes/errata_place.h"

#define LOOKUP_BORROW_MAX ((uint64_t)8 << 20) /* of a text from a peer; no RFC has 2 MB */

struct lookup;
struct indexer;

/* How much a question depends on other peers. */
enum lookup_need {
    LOOKUP_MAY_ADD,    /* a library here has an answer */
    LOOKUP_WOULD_HELP, /* the local search index is not ready */
    LOOKUP_NEEDED      /* there is no answer without the peers */
};

typedef bool lookup_peer_fn(void *arg, const struct wire_peer_row *row);

/* A request for the list of peers. The callee calls visit for each one, until that returns false. */
struct lookup_walk {
    enum lookup_need need;
    bool has_texts; /* a local library has at least one text */
    lookup_peer_fn *visit;
    void *arg;
};
/* Returns false if it leaves out peers, since no server vouches for them at the moment. */
typedef bool lookup_walk_fn(void *arg, const struct lookup_walk *walk);

/* Each field that is left zero turns something off. The strings stay the caller's. */
struct lookup_config {
    const char *library; /* the library's directory, which need not exist */
    const char *second;  /* a second library, used for whatever the first lacks */
    const char *state;   /* what --state names; without it, each process reads the facts anew */
    void *arg;           /* for all callbacks but trace */

    /* Local texts are searched only if may_index or indexer is set. */
    bool may_index; /* the caller's thread may build the full-text index */
    /*
     * A running peer's indexer, which indexes the first library. The caller's thread then indexes
     * only a few texts.
     */
    struct indexer *indexer;
    bool skips_listing; /* the libraries are not looked through for new texts */
    bool takes_earlier; /* use outdated cards while another thread or process updates them */

    lookup_walk_fn *walk_peers;        /* lists the peers that may be asked about RFC numbers */
    lookup_walk_fn *walk_search_peers; /* lists the peers that may also get the user's query */
    enum urgency
        stake; /* decides how long briefs and notes wait for slow peers; 0: URGENCY_RESULT */
    peer_trace_fn *trace;
    void *trace_arg;
    bool may_borrow; /* a text that is not here is downloaded into memory */
    /* With --trust, signed facts that no library has are downloaded into the state directory. */
    bool may_keep_signed;
    /*
     * The answer is for a peer's web page. That peer reads the shown text from its own library by
     * itself. A browser waits, so a download gets less time, and a busy holder is not asked again.
     */
    bool is_for_web_page;
    /*
     * Lists the offers of a text, if the caller knows the holders; *rows is for free(). The peers are
     * then not asked for offers.
     */
    enum di_err (*list_offers)(void *arg, uint32_t rfc, struct wire_index_row **rows,
                               size_t *count);

    /*
     * Should the question be cancelled? This is polled many times a second, so it can enforce a
     * deadline.
     */
    bool (*is_cancelled)(void *arg);
    /* Gets a message for the user when a step has taken a second. */
    void (*waiting)(void *arg, const char *sentence);
    /* Is called while the caller's thread indexes a library, and with done == total at the end. */
    void (*progress)(void *arg, size_t done, size_t total, uint64_t bytes);
};

/* Copies the configuration, and opens nothing. */
enum di_err lookup_new(const struct lookup_config *cfg, struct lookup **out) DI_MUST_CHECK;
void lookup_free(struct lookup *c);

/* Finds the best RFCs. Free out->hits, also after a failure. */
enum di_err lookup_search(struct lookup *c, const struct search_request *request,
                          struct search_results *out, struct lookup_gaps *gaps) DI_MUST_CHECK;

/* ---- one RFC --------------------------------------------------------------------------------- */

/* What a caller wants of an RFC. Each part implies the parts that it depends on. */
enum lookup_part {
    LOOKUP_BYTES = 1 << 0, /* from a library here, or else from a peer */
    LOOKUP_TEXT = 1 << 1,  /* the parsed text */
    LOOKUP_INFO = 1 << 2,
    /* Adds sections and references to the info; needs no LOOKUP_BYTES. */
    LOOKUP_CONTENTS = 1 << 3,
    LOOKUP_CITERS = 1 << 4,  /* all of INFO_CITED_BY, even if the index must be built for that */
    LOOKUP_ABSENCE = 1 << 5, /* only info.absence */
    LOOKUP_NOTES = 1 << 6,
    /*
     * The next four parts are left out if there is no text. All but LOOKUP_PLACES add findings to
     * the notes.
     */
    LOOKUP_PLACES = 1 << 7,
    /* Like LOOKUP_UPDATES, reads the later RFCs, here or from peers. */
    LOOKUP_SUCCESSORS = 1 << 8,
    LOOKUP_UPDATES = 1 << 9,
    LOOKUP_KEPT = 1 << 10,    /* the findings that this peer has stored; reads no text */
    LOOKUP_CHANGES = 1 << 11, /* info.changes, from the section titles of the RFC's successors */
    LOOKUP_DIFF = 1 << 12,    /* the comparison that `question` asks for; reads the later RFCs */
    LOOKUP_GRAMMAR = 1 << 13, /* the ABNF rules; reads the RFCs that they are imported from */
    LOOKUP_FINDINGS = LOOKUP_SUCCESSORS | LOOKUP_UPDATES
};

/* What the signed list says about an RFC whose text could not be fetched. */
enum lookup_listing { LOOKUP_NOT_TRUSTING, LOOKUP_NO_LIST, LOOKUP_ALLOWED, LOOKUP_NOT_ALLOWED };

/* The caller sets rfc, and perhaps shown, question or grammar, and leaves the rest zero. */
struct lookup_rfc {
    uint32_t rfc; /* or the number of a draft (rfc/cite/draft.h) */
    /* The caller's own text, if any; else lookup_open sets it to `text`. */
    const struct rfc_text *shown;
    struct rfc_diff_question question;
    struct rfc_grammar grammar; /* the caller selects the rules; stays empty without a text */

    /*
     * Why there are no bytes. DI_NOT_FOUND: no library or answering peer has a text that the signed
     * list allows. DI_LIMIT: the text is too large. DI_IO: the copy here cannot be read, and no
     * peer has one. Otherwise the error of the last holder.
     */
    enum di_err text_err;
    enum lookup_listing listing; /* explains a text_err of DI_NOT_FOUND */
    struct buf bytes;
    bool is_borrowed;
    struct rfc_text *text;

    enum di_err info_err; /* DI_NOT_FOUND: nothing is known. DI_BUSY: nothing is known yet. */
    struct rfc_info info;
    struct rfc_notes notes;
    struct rfc_erratum_place *places; /* where the errata of `notes` apply, in the text's order */
    bool has_kept;                    /* LOOKUP_KEPT has brought all findings that there are */
    struct rfc_diff diff;             /* empty if there is no text */
    struct lookup_gaps gaps;

    unsigned parts; /* private: the parts that have been looked up */
};

/*
 * Looks up these parts, a sum of enum lookup_part. Call it again for more, as `read` does, which
 * prints before it waits. A lacking text or info is no failure. Call lookup_close in any case.
 */
enum di_err lookup_open(struct lookup *c, unsigned parts, struct lookup_rfc *doc) DI_MUST_CHECK;
void lookup_close(struct lookup_rfc *doc);
/* Writes an RFC's title. Returns false and leaves out empty if none is known. */
bool lookup_title(struct lookup *c, uint32_t rfc, bool asks_peers, char out[RFC_TITLE_SIZE]);

/* ---- many RFCs ------------------------------------------------------------------------------- */

/*
 * Visits what the libraries know of these RFCs, in ascending order, and asks no peers. If rfcs is
 * NULL, it visits each RFC whose text is here, until visit returns false.
 */
typedef bool lookup_card_fn(void *arg, const struct card_brief *card);
enum di_err lookup_cards(struct lookup *c, const struct number_set *rfcs, lookup_card_fn *visit,
                         void *arg) DI_MUST_CHECK;
/* Adds years, statuses and successors. Other peers are not asked about a range. */
enum di_err lookup_briefs(struct lookup *c, const struct briefs_question *q, struct briefs *to,
                          struct lookup_gaps *gaps) DI_MUST_CHECK;

/*
 * Adds the RFCs of an author (rfc/cite/pattern.h). Keeps what `gaps` has from an earlier question,
 * such as lookup_briefs.
 */
enum di_err lookup_author(struct lookup *c, const char *name, struct number_set *out,
                          struct lookup_gaps *gaps) DI_MUST_CHECK;

/* The caller sets the fields from pattern to arg, and leaves the rest zero. */
struct lookup_holders {
    struct slice pattern; /* rfc/cite/pattern.h; empty: all documents */
    const char *author;   /* NULL: any */
    unsigned since;       /* the earliest year; 0: any */
    /* The servers that have listed the peers. They are asked what slow peers hold. */
    const struct addr *servers;
    size_t server_count;
    /*
     * Names the peers that hold each of the entries that follow, in ascending order. The entries
     * name the first one. A local library has none. Both callbacks return false if memory is short.
     */
    bool (*begin)(void *arg, const struct addr *holders, size_t count);
    bool (*visit)(void *arg, const struct rfc_entry *e);
    void *arg;

    struct briefs briefs; /* facts about the visited documents; free them also after a failure */
    size_t silent;        /* peers that did not tell what they have */
    bool has_own;         /* a library here was listed, and has documents */
    struct lookup_gaps gaps;
};
/*
 * Visits each matching document that a peer offers, and each matching local one that no peer offers.
 * Peers with equal indexes share their entries.
 */
enum di_err lookup_holders(struct lookup *c, struct lookup_holders *h) DI_MUST_CHECK;

struct lookup_inventory {
    struct number_set texts;
    size_t unindexed; /* how many texts the search index lacks; all, without may_index */
    bool is_indexing; /* another thread or process is writing the search index */
};
/*
 * Tells what the first library has. prepares: it first brings the cards and the full-text index up to
 * date, so that no later question waits for that. Free out->texts in any case.
 */
enum di_err lookup_inventory(struct lookup *c, bool prepares, struct lookup_inventory *out)
    DI_MUST_CHECK;

/* ---- for other peers: only from the first library (PROTOCOL.md, "Searching") ----------------- */

/*
 * Fills empty holdings. Free them also after a failure, like the results of lookup_scores and
 * lookup_describe.
 */
enum di_err lookup_holdings(struct lookup *c, struct holdings *out) DI_MUST_CHECK;
/*
 * Scores a peer's query. takes_proposals: that peer chooses among proposed spellings; otherwise
 * they are applied here.
 */
enum di_err lookup_scores(struct lookup *c, const struct search_query *q, bool takes_proposals,
                          struct scores *out) DI_MUST_CHECK;
/* Makes hits of these RFCs, whatever their rank. */
enum di_err lookup_describe(struct lookup *c, const struct search_query *q,
                            const struct number_set *rfcs, struct search_results *out,
                            struct lookup_gaps *gaps) DI_MUST_CHECK;

#endif
