/*
 * Orders the results of a search (docs/SEARCH.md, "Ranking"). Each library reports the parts of its
 * scores. Totals of different libraries cannot be compared, since they depend on which citing texts
 * a library holds. Pure.
 */
#ifndef P2PDI_QUERY_RANK_H
#define P2PDI_QUERY_RANK_H

#include "p2pdi/lookup/cards/lineage.h"
#include "p2pdi/lookup/query/query.h"

#define SCORES_MAX 2000 /* maximum number of scores from one library */
#define SCORE_TEXT_MAX 100000
#define HIT_SECTIONS_MAX 3
#define QUESTION_PASSAGES_MAX 10 /* per RFC: the passages whose sentences may answer a question */
#define SPELLING_SIZE 64

/* How many texts cite an RFC with words of the query next to the citation. */
struct citation_counts {
    uint16_t with_all_terms;
    uint16_t with_term[QUERY_TERMS_MAX];
};

struct score {
    uint32_t rfc;
    uint32_t text_score;  /* how well the RFC's best section matches, in thousandths; 0: no match */
    uint32_t cited_count; /* how many texts cite this RFC, or an RFC that it replaced */
    struct citation_counts citations;
    /* The best passages, for keywords each from a different section. Not sent to other peers. */
    uint16_t passages[QUESTION_PASSAGES_MAX], passage_count;
    float passage_scores[QUESTION_PASSAGES_MAX];
    /*
     * The query names the whole RFC rather than one section (docs/SEARCH.md, "Subjects"). It is not
     * sent to other peers.
     */
    bool is_subject;
};

/*
 * One library's proposed spelling of a term. All zero if it has neither the term nor a similar
 * word.
 */
struct spelling {
    uint32_t
        text_count; /* texts that contain the correction, or the term itself if there is none */
    char correction[SPELLING_SIZE]; /* "" if the term stays as typed */
};

#define DEFINED_MAX 200
#define DEFINED_STRENGTH_MAX 100
#define DEFINED_ANYWHERE UINT32_MAX

/* A text that defines the name or number that a query asks for. */
struct defined {
    uint32_t rfc;
    uint32_t strength; /* how clearly the text marks the definition (rfc/extract/definitions.h) */
    uint32_t offset; /* the byte offset in the text, or DEFINED_ANYWHERE; not sent to other peers */
    bool is_certain; /* false if the query is a plain word, which may have other meanings */
};

/* One library's scores for a query. A zeroed struct is an empty result. */
struct scores {
    struct number_set searched_rfcs; /* the RFCs whose texts the library has searched */
    struct score *items; /* includes RFCs that the library does not hold, but that its texts cite */
    size_t count, cap;
    bool has_all_words; /* some text has every term as it was typed */
    bool has_passages;  /* the passages of the best RFCs were scored; not sent to other peers */
    /* One per term, higher for rare terms. They add up to 1, or to 0 if a peer sent none. */
    double weights[QUERY_TERMS_MAX];
    struct spelling spellings[QUERY_TERMS_MAX];
    struct defined defined[DEFINED_MAX]; /* at most one for each RFC */
    size_t definition_count;
};

void scores_fini(struct scores *s);
/* Returns false if there is no room. */
bool scores_add(struct scores *s, struct score score);
/* Adds a definition if there is room. If the RFC already has one, keeps the better of the two. */
void scores_add_definition(struct scores *s, struct defined d);
/* Returns the definition that was found in that RFC, or NULL. */
const struct defined *scores_find_definition(const struct scores *s, uint32_t rfc);

/* Does the status mean the standards track, or a best current practice? */
static inline bool status_is_standard(enum rfc_status status)
{
    return status != RFC_STATUS_INFORMATIONAL && status != RFC_STATUS_EXPERIMENTAL &&
           status != RFC_STATUS_HISTORIC && status != RFC_STATUS_UNKNOWN;
}

/* What rank_respell has changed in a query. */
enum respell_result { RESPELL_NONE, RESPELL_SPACING, RESPELL_LETTERS };

/*
 * Corrects each term for which a library proposes another spelling, unless a library accepts it as
 * typed.
 */
enum respell_result rank_respell(const struct scores *libraries, size_t count,
                                 struct search_query *q);

/* Returns the part of the score that comes from query terms found next to citations of the RFC. */
double rank_citation_score(const struct search_query *q, const double weights[QUERY_TERMS_MAX],
                           const struct citation_counts *called);
/*
 * Is the query the RFC's common name? `cited` is the number of texts that cite the RFC; enough of
 * them must have the whole query next to the citation.
 */
bool rank_is_usual_name(const struct citation_counts *called, double cited);
void rank_add_citations(struct citation_counts *to, const struct citation_counts *more);
#define RANK_OBSOLETE_COST 4.0

struct ranked_rfc {
    uint32_t rfc;
    double score;
    double text_score;    /* the part of the score that comes from the RFC's best section */
    size_t library_index; /* the index of the first library that holds the RFC */
    bool is_definition;
    bool is_usual_name; /* see rank_is_usual_name */
};

struct ranking {
    const struct search_query *query;
    const struct lineage *lineage;
    bool only_current;
    /*
     * The query is the number of a standards-track or BCP RFC, so that RFC ranks above a status
     * code with the same number.
     */
    bool names_standard;

    struct ranked_rfc *ranked; /* the result, best first; the caller frees it */
    size_t count;
    bool has_all_words; /* some text contains all terms */
};

/* Ranks the RFCs that these libraries hold. DI_NOMEM. */
enum di_err rank_rfcs(const struct scores *libraries, size_t count, struct ranking *r);

#endif
