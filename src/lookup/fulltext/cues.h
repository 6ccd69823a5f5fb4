/*
 * A linear model of whether a sentence answers a query. The score, a weighted sum of *cues*, is the
 * logarithm of the odds, plus a constant. tests/bench/fit_answers.py fits the weights. Pure.
 *
 * A *share* is as in section_scores.c. The *context* is the RFC's title and the headings above the
 * sentence. A cue described by a question is 0 or 1.
 */
#ifndef P2PDI_FULLTEXT_CUES_H
#define P2PDI_FULLTEXT_CUES_H

#include "p2pdi/lookup/fulltext/fulltext.h"

// clang-format off
#define CUE_MAP(X)                                                                                 \
    X(SENTENCE, 2.30)       /* share in the sentence */                                            \
    X(EARLY, 1.23)          /* share in its first words */                                         \
    X(NEXT, 0.34)           /* share that only the next sentence adds */                           \
    X(PREVIOUS, 0.72)       /* share that only the previous sentence adds */                       \
    X(COVERED, 3.28)        /* share in the sentence or its context */                             \
    X(PARAGRAPH, 2.16)      /* share in its paragraph or its context */                            \
    X(TITLE, 0.95)          /* share in the title */                                               \
    X(PASSAGE, 0.45)        /* the score of its passage */                                         \
    X(ASIDE, -1.06)         /* is it in an appendix, or on security or privacy? */                 \
    X(OPENS, 0.10)          /* does it begin a paragraph? */                                       \
    X(POSITION, -0.46)      /* ln(1 + n), after n sentences of the passage */                      \
    /* These count only if the query asks for an amount. */                                        \
    X(AMOUNT, 0.96)         /* does it have a number? */                                           \
    X(UNIT, 1.73)           /* does a unit follow the number? */                                   \
    X(LIMIT, 2.25)          /* does it have a word such as "maximum"? */                           \
    /* These count only if the query is a question, other than for a definition. */                \
    X(NUMBER, 1.08)         /* does it have a number? */                                           \
    X(RULE, 0.59)           /* does it have a key word of BCP 14? */                               \
    X(MODAL, 0.72)          /* does it have "must" or "should", in either case? */                 \
    X(DENIAL, 1.03)         /* does it say "not" or "only" to a yes-or-no question? */             \
    X(CONDITION, 0.99)      /* do both it and the question say "if" or "when"? */                  \
    X(EXAMPLE, -1.16)       /* does it have the word "example"? */                                 \
    X(FULL_STOP, 0.75)      /* does it end in one? */                                              \
    /* These are the same for all sentences of a hit. */                                           \
    X(EXTRA_SCORE, 0.78)    /* the part of the hit's score that does not come from its text */     \
    X(OBSOLETE, -1.02)      /* is the RFC obsolete? */
// clang-format on

enum cue {
#define X(name, weight) CUE_##name,
    CUE_MAP(X)
#undef X
        CUE_COUNT
};

/* Sets the cues that depend on the wording of a sentence, which must lie in a NUL-terminated text. */
void cues_set_wording(const struct search_query *q, struct slice sentence, float cues[CUE_COUNT]);
double cues_score(const float cues[CUE_COUNT]);

#endif
