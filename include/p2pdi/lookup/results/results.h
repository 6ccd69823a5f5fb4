/* The request and results of a search, and the information about one RFC. */
#ifndef P2PDI_RESULTS_RESULTS_H
#define P2PDI_RESULTS_RESULTS_H

#include "p2pdi/lookup/fulltext/fulltext.h"

#define SEARCH_LIMIT_DEFAULT 10

struct search_request {
    struct search_query query;
    bool only_current; /* leaves out obsolete RFCs */
    size_t limit;      /* at most SEARCH_LIMIT_MAX */
};

struct search_results {
    struct search_hit *hits; /* best first; the caller frees it, even on failure */
    size_t count;
    struct search_query query;         /* as searched; used to highlight its words */
    bool is_corrected;                 /* `query` is spelt differently from what the user typed */
    bool has_all_words;                /* some text contains all terms */
    char remark[QUERY_BYTES_MAX + 32]; /* how the query was interpreted, for the user; may be "" */
    uint32_t unsearched_rfc;  /* the single RFC named in the query, if no library has it; else 0 */
    enum rfc_absence absence; /* why unsearched_rfc has no text; also stated in the remark */
    bool has_searched;        /* false: no library had any text */
};

#define HIT_UPDATES_SIZE 176

/*
 * Describes the section's updates that match is_change in one line, such as "See also RFC 8463#5,
 * which updates this RFC". If there are none, writes "" and returns false.
 */
bool hit_updates_describe(const struct hit_section *s, bool is_change, char out[HIT_UPDATES_SIZE]);

/* X(name, its name in JSON) */
#define INFO_LIST_MAP(X)                                                                           \
    X(OBSOLETES, "obsoletes")                                                                      \
    X(OBSOLETED_BY, "obsoleted_by")                                                                \
    X(UPDATES, "updates")                                                                          \
    X(UPDATED_BY, "updated_by")                                                                    \
    X(CURRENT, "current") /* the current RFCs that replace an obsolete RFC */                      \
    X(NORMATIVE, "normative")                                                                      \
    X(INFORMATIVE, "informative")                                                                  \
    X(UNDIVIDED, "undivided") /* references that are neither normative nor informative */          \
    X(CITED_BY, "cited_by")

/* The first four are those of enum rfc_relation. */
enum info_list {
#define X(name, key) INFO_##name,
    INFO_LIST_MAP(X)
#undef X
        INFO_LIST_COUNT
};

#define INFO_CHANGES_MAX 12

/* The "Changes from ..." sections: first those of this RFC's successors, then its own. */
struct info_changes {
    struct rfc_finding items[INFO_CHANGES_MAX]; /* only rfc, section and title are set */
    size_t count;
};

/* Everything known about one RFC. All strings have been cleaned by text_sanitise. */
struct rfc_info {
    struct rfc_card card; /* its relatives may be incomplete; use related_rfcs */
    struct number_set related_rfcs[INFO_LIST_COUNT];
    struct number_set obsolete_references; /* derived from the lineage; not sent to peers */
    bool has_text;                         /* false: sections and references are not known */
    bool has_errata;   /* false: errata may be missing, as errata.json is absent or damaged */
    bool is_truncated; /* the text is too long: later sections and references are missing */
    bool is_unchecked; /* with --trust: not fully verified by the signed list */
    enum rfc_absence absence;
    struct info_changes changes;
    bool has_rfc_index;    /* the related RFCs come from a complete rfc-index.txt */
    bool has_peer_lineage; /* obsolete_references includes what a peer's rfc-index.txt says */
    enum rfc_standing standing;
    struct info_section {
        char number[RFC_SECTION_SIZE], title[RFC_TITLE_SIZE];
    } *sections;
    size_t section_count, section_cap;
    struct info_erratum {
        uint32_t id;
        enum rfc_erratum_state state;
        bool is_technical;
        char section[64];
    } *errata;
    size_t erratum_count, erratum_cap;
};

void rfc_info_fini(struct rfc_info *info);

#endif
