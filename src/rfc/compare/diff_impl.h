/* What the files of diff.h share. Pure. */
#ifndef P2PDI_RFC_DIFF_IMPL_H
#define P2PDI_RFC_DIFF_IMPL_H

#include "p2pdi/rfc/compare/diff.h"

#define DIFF_TEXTS_MAX 17    /* the old one, and the later ones */
#define DIFF_WORDS_MAX 10000 /* of each side, between the first change and the last */
#define DIFF_RULES_MAX 8000  /* of all texts; RFC 8881 has about 1,400 */
#define DIFF_BUCKETS 4093
#define DIFF_TOP "Top" /* the title of what stands before the first section */

/* A section without its subsections. */
struct diff_part {
    struct diff_text *in;
    const struct rfc_section *section;
    size_t end;                        /* the line behind it */
    uint64_t heading, words, drawings; /* hashes; 0: it has none. The heading lacks its number. */
    struct diff_part *successors[RFC_SUCCESSORS_MAX]; /* in the order of their texts */
    size_t successor_count, first_rule, rule_count;
    size_t item;      /* of an old one: its row */
    unsigned takers;  /* of how many it is a successor */
    unsigned pair;    /* the last pair of sides that had it; 0: none */
    bool takes_words; /* one of its takers is more than a heading */
    bool is_copy;     /* one of them has its very words */
};

struct diff_text {
    struct rfc_text *text;
    bool *flows; /* by line: it goes on with the paragraph of the line before */
    struct rfc_section top;
    struct diff_part *parts, *end; /* the top, and then the sections */
};

struct diff {
    struct rfc_diff *out;
    struct diff_text texts[DIFF_TEXTS_MAX]; /* the first is the old one, and the caller's */
    size_t text_count;
    struct diff_rule *rules; /* the requirements of all texts, the old ones first */
    size_t rule_count, rule_cap, old_rule_count;
    uint16_t members[DIFF_RULES_MAX]; /* the requirements of the pair, the old ones first */
    size_t member_count;
    uint16_t buckets[DIFF_BUCKETS]; /* by the hash of a sentence: its last requirement, from 1 */
    bool is_named;                  /* the user has chosen both sides */
    unsigned pair;                  /* counts the pairs of sides; the one that is being compared */
    int64_t work;                   /* how many pairs of words may still be compared */
    enum di_err err;
    struct rfc_diff_item lost; /* takes what there is no memory for */
};

/* These are in diff_items.c. */

#define SAY(item, ...) (void)snprintf((item)->summary, sizeof((item)->summary), __VA_ARGS__)
/* Appends an item, which is valid until the next one. It takes the text, if that is not NULL. */
struct rfc_diff_item *diff_add(struct diff *d, enum rfc_diff_kind kind, struct buf *text);

/* These are in diff_parts.c. */

/* Adds a text to a hash, without its blanks and line breaks. */
uint64_t diff_hash(uint64_t hash, struct slice text);
enum di_err diff_find_parts(struct diff_text *t) DI_MUST_CHECK;
/* NULL stands for the top. */
struct diff_part *diff_part_of(const struct diff_text *t, const struct rfc_section *s);
/* Returns NULL if it is no later text. */
struct diff_text *diff_later_text(struct diff *d, uint32_t rfc);
/* is_whole: no later text is missing. */
void diff_find_successors(struct diff *d, bool is_whole);

/* These are in diff_words.c. */

enum di_err diff_find_paragraphs(struct diff_text *t) DI_MUST_CHECK;
/* Appends each paragraph as one line. */
void diff_append_part(struct buf *out, const struct diff_part *p, bool has_heading);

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
