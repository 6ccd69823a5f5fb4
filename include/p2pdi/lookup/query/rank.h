/*
 * Orders the results of a search (docs/SEARCH.md, "Ranking"). Each library reports the parts of its
 * scores. Totals of different libraries cannot be compared, since they depend on which citing texts
 * a library holds. Pure.
 */
#ifndef P2PDI_QUERY_RANK_H
#define P2PDI_QUERY_RANK_H

#include "p2pdi/lookup/cards/lineage.h"
#include "p2pdi/lookup/query/query.h"

#define SCORES_MAX 2000 /* of one library */
#define SCORE_TEXT_MAX 100000
#define HIT_SECTIONS_MAX 3
#define SPELLING_SIZE 64

/* How many texts cite an RFC with words of the query next to the citation. */
struct called {
    uint16_t by_all;
    uint16_t by_term[QUERY_TERMS_MAX];
};

struct score {
    uint32_t rfc;
    uint32_t text;  /* how well its best section matches, in thousandths; 0: its text does not */
    uint32_t cited; /* texts that cite it or an RFC that it replaced */
    struct called called;
    /* The best passages of different sections. Only for the library that made the score. */
    uint16_t passages[HIT_SECTIONS_MAX], passage_count;
    float passage_scores[HIT_SECTIONS_MAX];
};

/* What one library thinks of a term. All zero: it has neither the term nor anything like it. */
struct spelling {
    uint32_t texts;            /* that have `meant`, or the term if that is "" */
    char meant[SPELLING_SIZE]; /* what was probably meant */
};

#define DEFINED_MAX 200
#define DEFINED_STRENGTH_MAX 100
#define DEFINED_ANYWHERE UINT32_MAX

/* A text that defines the name or number that a query asks for. */
struct defined {
    uint32_t rfc;
    uint32_t strength; /* of its marks (rfc/extract/definitions.h) */
    uint32_t at;       /* its byte, or DEFINED_ANYWHERE. Only for the library that found it. */
    bool is_sure; /* false: the query is a plain word, and may ask for more than a definition */
};

/* What one library says to a query. All zero: nothing. */
struct scores {
    struct number_set held; /* all the texts that it has searched */
    struct score *at;       /* also of RFCs that it only knows as cited */
    size_t count, cap;
    bool has_all_words;              /* some text has every term as it was typed */
    double weights[QUERY_TERMS_MAX]; /* a rare term has more; their sum is 1, or 0 if not told */
    struct spelling spellings[QUERY_TERMS_MAX];
    struct defined defined[DEFINED_MAX]; /* at most one for each RFC */
    size_t defined_count;
};

void scores_fini(struct scores *s);
/* Returns false if there is no room. */
bool scores_add(struct scores *s, struct score score);
/* Keeps the better definition of each RFC. If there is no room, it is left out. */
void scores_define(struct scores *s, struct defined d);
/* NULL: that RFC has none. */
const struct defined *scores_definition(const struct scores *s, uint32_t rfc);

/* Is it on the standards track, or a best current practice? */
static inline bool status_is_standard(enum rfc_status status)
{
    return status != RFC_STATUS_INFORMATIONAL && status != RFC_STATUS_EXPERIMENTAL &&
           status != RFC_STATUS_HISTORIC && status != RFC_STATUS_UNKNOWN;
}

/* What was changed in a query. All zero: nothing. */
enum respelt { RESPELT_NOTHING, RESPELT_BLANKS, RESPELT_LETTERS };

/* Replaces each term for which some library has another spelling, and which none finds good. */
enum respelt rank_respell(const struct scores *libraries, size_t count, struct search_query *q);

/* Returns the part of a score that comes from what others call the RFC. */
double rank_called(const struct search_query *q, const double weights[QUERY_TERMS_MAX],
                   const struct called *called);
void rank_add_called(struct called *to, const struct called *more);
#define RANK_OBSOLETE_COST 4.0

struct ranked {
    uint32_t rfc;
    double score;
    double text;    /* the part of it for its best section */
    size_t library; /* the first one that holds it */
    bool is_definition;
};

struct ranking {
    const struct search_query *query;
    const struct lineage *lineage;
    bool only_current;
    bool names_standard; /* the query is the number of such an RFC, which no status code beats */

    struct ranked *best; /* the result, for free(): best first */
    size_t count;
    bool has_all_words; /* false: no text has them all */
};

/* Ranks the RFCs that these libraries hold. DI_NOMEM. */
enum di_err rank(const struct scores *libraries, size_t count, struct ranking *r) DI_MUST_CHECK;

#endif
