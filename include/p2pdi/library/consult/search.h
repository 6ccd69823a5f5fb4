/*
 * Searches RFCs and tells what is known about one, in this library and in those of other peers.
 * Commands, screens and pages all ask here. One thread at a time uses a struct search.
 */
#ifndef P2PDI_CONSULT_SEARCH_H
#define P2PDI_CONSULT_SEARCH_H

#include "p2pdi/library/fulltext/fulltext.h"

#define SEARCH_LIMIT_DEFAULT 10

struct others;

/* Where the answers come from. Each may be NULL. */
struct search {
    struct cards *cards;
    struct fulltext *fulltext;
    struct others *others; /* others.h */
    bool is_partial;       /* the full-text index lacks texts that are here */
    bool skips_text;       /* search_info does not read the text, because the caller has it */
};

/* The first failure of its cards or its index. */
enum di_err search_status(const struct search *s) DI_MUST_CHECK;

struct search_request {
    struct search_query query;
    bool only_current; /* leaves out obsolete RFCs */
    size_t limit;      /* at most SEARCH_LIMIT_MAX */
};

struct search_results {
    struct search_hit *hits; /* for free(), also after a failure; the best comes first */
    size_t count;
    struct search_query query;         /* as it was searched: for marking its words */
    bool is_corrected;                 /* that query has another spelling than the one asked for */
    bool has_all_words;                /* false: no text has them all */
    char remark[QUERY_BYTES_MAX + 32]; /* tells the user how the query was understood; may be "" */
    bool has_searched;                 /* false: no library had any text */
};

/* DI_CORRUPT: a file was damaged, and is deleted. Open it again. DI_CANCELLED, DI_IO, DI_NOMEM. */
enum di_err search_find(const struct search *from, const struct search_request *request,
                        struct search_results *out) DI_MUST_CHECK;
/*
 * Fills empty scores for another peer. If that peer does not take proposals for spellings, they are
 * applied here. Errors as above.
 */
enum di_err search_scores(const struct search *s, const struct search_query *q,
                          bool takes_proposals, struct scores *out) DI_MUST_CHECK;
/* Makes hits of these RFCs of this library, whatever their rank; of SEARCH_LIMIT_MAX at most. */
enum di_err search_describe(const struct search *s, const struct search_query *q,
                            const struct number_set *rfcs, struct search_results *out)
    DI_MUST_CHECK;

/* X(name, its name in JSON) */
#define INFO_LIST_MAP(X)                                                                           \
    X(OBSOLETES, "obsoletes")                                                                      \
    X(OBSOLETED_BY, "obsoleted_by")                                                                \
    X(UPDATES, "updates")                                                                          \
    X(UPDATED_BY, "updated_by")                                                                    \
    X(CURRENT, "current") /* in force in its place; empty if it is not obsolete */                 \
    X(NORMATIVE, "normative")                                                                      \
    X(INFORMATIVE, "informative")                                                                  \
    X(UNDIVIDED, "undivided") /* references that the text calls neither */                         \
    X(CITED_BY, "cited_by")

/* The first four are those of enum rfc_relation. */
enum info_list {
#define X(name, key) INFO_##name,
    INFO_LIST_MAP(X)
#undef X
        INFO_LIST_COUNT
};

/* All strings are clean (text_clean). */
struct rfc_info {
    struct rfc_card card; /* for its relatives, see lists */
    struct number_set lists[INFO_LIST_COUNT];
    bool has_text;     /* false: sections and references are not known */
    bool has_errata;   /* false: nobody has errata.json */
    bool is_cut;       /* the text is too long: later sections and references are missing */
    bool is_unchecked; /* with --trust: the signed list does not vouch for all of this */
    struct info_section {
        char number[RFC_SECTION_SIZE], title[RFC_TITLE_SIZE];
    } * sections;
    size_t section_count, section_cap;
    struct info_erratum {
        uint32_t id;
        enum rfc_erratum_state state;
        bool technical;
        char section[64];
    } * errata;
    size_t erratum_count, erratum_cap;
};

/* DI_NOT_FOUND: nothing is known. Other errors as above. Call rfc_info_fini in any case. */
enum di_err search_info(const struct search *s, uint32_t rfc, struct rfc_info *out) DI_MUST_CHECK;
void rfc_info_fini(struct rfc_info *info);

#endif
