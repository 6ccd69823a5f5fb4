/* Splits passages into sentences, and finds the terms of a query in each. Pure. */
#ifndef P2PDI_FULLTEXT_SENTENCES_H
#define P2PDI_FULLTEXT_SENTENCES_H

#include "cues.h"

/* The longest sentence. A longer one, such as a table, is split into parts. */
#define SENTENCE_BYTES_MAX (HIT_TEXT_SIZE - sizeof "......")

struct sentence {
    size_t offset, len;       /* in sentences.text */
    unsigned terms;           /* the terms in the sentence */
    unsigned early_terms;     /* the terms in its first few words */
    unsigned paragraph_terms; /* the terms in its paragraph */
    bool opens_paragraph;
    bool is_cut_at_start, is_cut_at_end; /* it is only a part of a longer sentence */

    /* quotes.c sets the fields below. */
    uint32_t section;          /* see struct passage */
    uint32_t passage, ordinal; /* the index of its passage, and its own index in that passage */
    float cues[CUE_COUNT];
    double score;
};

struct sentences {
    struct buf text; /* the prose of the passages, each followed by a NUL */
    struct sentence *items;
    size_t count, cap;
};

void sentences_init(struct sentences *list);
void sentences_fini(struct sentences *list);
/*
 * Appends the sentences of a passage, without its diagrams and its `heading` (p is NULL if it has
 * none). For keywords, stops at the first sentence with a term that has all terms except those in
 * `implied`, unless the query asks for an amount. DI_NOMEM.
 */
enum di_err sentences_add(struct sentences *list, const struct search_query *q,
                          struct slice passage, struct slice heading, unsigned implied);

static inline struct slice sentence_text(const struct sentences *list, const struct sentence *s)
{
    return (struct slice){buf_bytes(&list->text) + s->offset, s->len};
}

/* Writes a sentence, cleaned by text_sanitise. "..." stands for a missing start or end. */
void sentence_write(const struct sentences *list, const struct sentence *s,
                    char out[HIT_TEXT_SIZE]);
/* Like sentence_write, but continues with as much of the following prose as fits. */
void sentence_write_onwards(const struct sentences *list, const struct sentence *s,
                            char out[HIT_TEXT_SIZE]);

#endif
