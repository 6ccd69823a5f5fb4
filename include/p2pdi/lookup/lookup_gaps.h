/* Describes what is missing from a result of lookup.h. A plain value, returned with that result. */
#ifndef P2PDI_LOOKUP_LOOKUP_GAPS_H
#define P2PDI_LOOKUP_LOOKUP_GAPS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"

#include <stddef.h>
#include <stdint.h>

#define LOOKUP_GAPS_MAX 24
#define LOOKUP_SENTENCE_SIZE 320
#define LOOKUP_FULL_LIBRARY_TEXTS 9000 /* a library of this size holds nearly all RFCs */
#define LOOKUP_NAMED_MAX 5             /* RFCs named in one warning */

struct lookup_rfc_sample {
    uint32_t first_rfcs[LOOKUP_NAMED_MAX];
    size_t count; /* total, including RFCs that do not fit in first_rfcs */
};

/* Private to lookup: the gaps found during a query. lookup_end_gaps turns them into warnings. */
struct lookup_gap_flags {
    bool is_index_incomplete; /* some texts were searched neither locally nor by a peer */
    bool has_searched_index;  /* the result depends on the full-text index */
    bool has_skipped_peers;  /* the result depends on peers, and there were too many to query all */
    bool has_withheld_query; /* the query was withheld from peers that no server vouches for */
    bool has_unsigned_metadata; /* the result has metadata that the signed list does not cover */
    bool reports_standing;      /* the result states or implies what is obsolete or updated */
    bool are_errata_unknown;    /* no errata.json was available for an RFC's notes */
    bool is_standing_unknown;   /* no rfc-index.txt confirms what is obsolete or updated */
    int64_t peer_index_date_s;  /* date of the rfc-index.txt that a peer's response is based on */
    uint32_t unlisted_rfc;      /* the RFC whose text is not in the signed list, or 0 */
    /* Local texts that differ from the signed list, cannot be read, or are too long. */
    struct lookup_rfc_sample mismatched_texts, unreadable_texts, truncated_texts;
    struct lookup_rfc_sample
        uncompared_rfcs; /* later RFCs whose texts were not available for comparison */
    struct lookup_rfc_sample unsearched_rfcs; /* held only by peers that cannot search */
    size_t unsearched_peer_count; /* such peers whose lists of RFCs did not arrive in time */
    bool are_authors_incomplete;  /* an author was searched for without an rfc-index.txt */
    size_t undated_count;         /* RFCs that --since omitted because their year is unknown */
    size_t starting_peer_count;   /* peers that did not report in time whether they hold a text */
};

struct lookup_gaps {
    /* Warnings for the caller to show with the result, most important first. */
    char warnings[LOOKUP_GAPS_MAX][LOOKUP_SENTENCE_SIZE];
    size_t warning_count;

    bool is_unchecked;        /* with --trust: the briefs, notes or text are not verified */
    bool has_uncompared_rfcs; /* some later RFC was not available for comparison */
    char old_index_date[RFC_INDEX_DATE_SIZE]; /* date of the index used if it is old, else "" */
    size_t
        old_index_warning_at; /* index in `warnings` of the old-index warning, if there was room */
    /*
     * No rfc-index.txt is available to show what is obsolete. The caller prints
     * RFC_UNKNOWN_SENTENCE, which is not in `warnings`.
     */
    bool is_standing_unknown;

    /* The following flags help the caller to explain an empty result. */
    bool has_texts;          /* a local library has at least one text */
    bool has_fulltext_index; /* a full-text index was used */
    bool is_indexing;        /* the full-text index is not complete */
    bool may_improve;        /* retrying shortly may give more results */
    bool has_asked_peers;
    bool has_incapable_peers; /* some peers cannot search */

    struct lookup_gap_flags flags;
};

struct lookup;
/* Do the libraries that have been opened hold nearly all RFCs? */
bool lookup_has_full_library(struct lookup *c);
/*
 * Finds the next peer that has not responded, starting at index *at, and sets *at and name. Returns
 * false if there is none.
 */
bool lookup_next_unresponsive(const struct lookup *c, size_t *at, char name[ADDR_TEXT_SIZE]);

#endif
