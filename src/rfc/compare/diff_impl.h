/* What the files of diff.h share. Pure. */
#ifndef P2PDI_RFC_DIFF_IMPL_H
#define P2PDI_RFC_DIFF_IMPL_H

#include "p2pdi/rfc/compare/diff.h"

#define DIFF_TEXTS_MAX 17    /* the old one, and the later ones */
#define DIFF_WORDS_MAX 10000 /* of each side, between the first change and the last */

struct diff_text {
    struct rfc_text *text;
    bool *flows;      /* by line: it goes on with the paragraph of the line before */
    unsigned *takers; /* by section: of how many it is a successor */
    unsigned *pairs;  /* by section: the last pair of sides that had it; 0: none */
};

struct diff {
    struct rfc_diff *out;
    struct diff_text texts[DIFF_TEXTS_MAX]; /* the first is the old one, and the caller's */
    size_t text_count;
    struct diff_rule *rules; /* the requirements of all texts, the old ones first */
    size_t rule_count, rule_cap, old_rule_count;
    unsigned pair; /* counts the pairs of sides; the one that is being compared */
    int64_t work;  /* how many pairs of words may still be compared */
    enum di_err err;
    struct rfc_diff_item lost; /* takes what there is no memory for */
};

/* These are in diff_items.c. */

#define SAY(item, ...) (void)snprintf((item)->summary, sizeof((item)->summary), __VA_ARGS__)
/* Appends an item, which is valid until the next one. It takes the text, if that is not NULL. */
struct rfc_diff_item *diff_add(struct diff *d, enum rfc_diff_kind kind, struct buf *text);

/* These are in diff_words.c. */

enum di_err diff_find_paragraphs(struct diff_text *t) DI_MUST_CHECK;
/* Appends a section without its subsections, each paragraph as one line. */
void diff_append_section(struct buf *out, const struct diff_text *t, size_t section,
                         bool has_heading);

struct diff_words {
    size_t before, after, kept;
    bool is_too_long; /* then nothing is kept */
};
/* Compares two texts, and appends them as one with marks, unless marked is NULL. */
struct diff_words diff_words(struct diff *d, struct slice before, struct slice after,
                             struct buf *marked);

/* These are in diff_rules.c. */

/* Reads the requirements of all texts. */
void diff_read_rules(struct diff *d);
void diff_free_rules(struct diff *d);
/*
 * Compares the requirements of the pair, and appends "1 came, 2 went" to counts. adds_items: it adds
 * one for each that is not the same. Returns whether any came, went or changed its level.
 */
bool diff_rules(struct diff *d, bool adds_items, struct buf *counts);

#endif
