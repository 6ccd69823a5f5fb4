/*
 * Orders the results of a search (docs/SEARCH.md, "Ranking"). Each library reports the parts of its
 * scores. Totals of different libraries cannot be compared, since they depend on which citing texts
 * a library holds. Pure.
 */
#ifndef P2PDI_FULLTEXT_RANK_H
#define P2PDI_FULLTEXT_RANK_H

#include "p2pdi/library/cards/lineage.h"
#include "p2pdi/library/cards/query.h"

#define SCORES_MAX 2000 /* of one library */
#define SCORE_TEXT_MAX 5000

struct score {
    uint32_t rfc;
    uint32_t text;   /* how well its own text matches, in thousandths; 0: it does not */
    uint32_t called; /* texts that cite it with these words */
    uint32_t cited;  /* texts that cite it or an RFC that it replaced */
};

/* What one library says to a query. All zero: nothing. */
struct scores {
    struct number_set held; /* all the texts that it has searched */
    struct score *at;       /* also of RFCs that it only knows as cited */
    size_t count, cap;
    bool has_all_words; /* false: its texts that match have only some of them */
};

void scores_fini(struct scores *s);
/* Returns false if there is no room. */
bool scores_add(struct scores *s, struct score score);

struct ranked {
    uint32_t rfc;
    double score;
    size_t library; /* the first one that holds it */
};

struct ranking {
    const struct search_query *query;
    const struct lineage *lineage;
    bool only_current;
    size_t limit;

    struct ranked *best; /* the result, for free(): best first, at most limit */
    size_t count;
    bool has_all_words; /* false: no text has them all */
};

/* Ranks the RFCs that these libraries hold. DI_NOMEM. */
enum di_err rank(const struct scores *libraries, size_t count, struct ranking *r) DI_MUST_CHECK;

#endif
