/* Scores the sentences in some passages of one RFC, and quotes the best. Pure. */
#ifndef P2PDI_FULLTEXT_QUOTES_H
#define P2PDI_FULLTEXT_QUOTES_H

#include "sentences.h"

struct quote_finder {
    struct search_query stems; /* the query, after query_stem */
    double weights[QUERY_TERMS_MAX];
    unsigned title_terms;
    bool reads_wording; /* rules and numbers may answer, so cues_set_wording applies */
    struct sentences sentences;
};

/* A passage that may be quoted. */
struct quote_source {
    struct slice text;
    struct slice heading;      /* the heading that begins the text; p is NULL if none */
    uint32_t passage, section; /* the index of the passage, and the section that it is quoted for */
    unsigned heading_terms;    /* the terms in the headings above the text */
    bool is_side_section;
    double score; /* from section_scores.c */
};

/* `weights` has one weight for each term of the query. `title` is the title of the RFC. */
void quotes_init(struct quote_finder *f, const struct search_query *q, const double *weights,
                 const char *title);
void quotes_fini(struct quote_finder *f);
/* Scores the sentences of a passage. DI_NOMEM. */
enum di_err quotes_add_passage(struct quote_finder *f, const struct quote_source *source);
/* Sorts sections by the odds that one of their sentences answers. Ties keep their order. */
void quotes_sort_sections(const struct quote_finder *f, uint32_t *sections, size_t count);
/*
 * Fills in the hit's sections, which are listed in `sections`. For keywords, the snippet begins at
 * the best sentence. For a question, it consists of the best quotes.
 */
void quotes_write(const struct quote_finder *f, const uint32_t *sections, struct search_hit *hit);

#endif
