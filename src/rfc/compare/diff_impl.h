/* Declares the state and functions that the diff*.c files share. Pure. */
#ifndef P2PDI_RFC_DIFF_IMPL_H
#define P2PDI_RFC_DIFF_IMPL_H

#include "p2pdi/rfc/compare/diff.h"

#define DIFF_TEXTS_MAX 17    /* the old RFC and up to 16 later ones */
#define DIFF_WORDS_MAX 10000 /* maximum words per side, from the first change to the last */
/* maximum requirements in all compared RFCs; RFC 8881 has about 1,400 */
#define DIFF_RULES_MAX 8000
#define DIFF_BUCKETS 4093
#define DIFF_TOP "Top" /* title of the text before the first section */

/* A section without its subsections. */
struct diff_part {
    struct diff_text *owner;
    const struct rfc_section *section;
    size_t end_line; /* the first line after the part */
    /*
     * Hashes of the title without its number, of the body and of the drawings; 0 if there is
     * nothing to hash.
     */
    uint64_t heading_hash, body_hash, drawings_hash;
    /* in the order of diff.texts, then of the sections */
    struct diff_part *successors[RFC_SUCCESSORS_MAX];
    size_t successor_count, first_rule, rule_count;
    size_t item_index;          /* for an old part: the index of its item in the result */
    unsigned predecessor_count; /* how many old parts have this part as a successor */
    unsigned pair_id;           /* ID of the last comparison that included this part, or 0 */
    bool has_predecessor_body;  /* a predecessor of this part has body text, not just a heading */
    bool is_exact_copy;         /* a predecessor of this part has exactly the same words */
};

struct diff_text {
    struct rfc_text *text;
    bool *continues_paragraph; /* per line: does it continue the previous line's paragraph? */
    struct rfc_section top_section;
    struct diff_part *parts, *parts_end; /* the text before the first section, then each section */
};

struct diff {
    struct rfc_diff *out;
    struct diff_text texts[DIFF_TEXTS_MAX]; /* texts[0] is the old RFC, which the caller owns */
    size_t text_count;
    struct diff_rule *rules; /* the requirements of all texts, the old ones first */
    size_t rule_count, rule_cap, old_rule_count;
    /* Indexes into `rules`: the requirements of the sections being compared, old ones first. */
    uint16_t pair_rules[DIFF_RULES_MAX];
    size_t pair_rule_count;
    uint16_t
        rule_buckets[DIFF_BUCKETS]; /* hash table of `rules` by sentence: index + 1; 0 if empty */
    bool has_explicit_sections;     /* the user specified both sections to compare */
    unsigned pair_id;               /* ID of the current section comparison, starting at 1 */
    int64_t work_left;              /* remaining budget, in word comparisons */
    enum di_err err;
    struct rfc_diff_item dummy_item; /* returned by diff_add_item after an error */
};

/* ---- diff_items.c ---- */

#define SET_SUMMARY(item, ...) (void)snprintf((item)->summary, sizeof((item)->summary), __VA_ARGS__)
/* Appends an item; the pointer is valid until the next call. Consumes `text`, which may be NULL. */
struct rfc_diff_item *diff_add_item(struct diff *d, enum rfc_diff_kind kind, struct buf *text);

/* ---- diff_parts.c ---- */

/* Adds a text to a hash, ignoring white space. */
uint64_t diff_hash(uint64_t hash, struct slice text);
enum di_err diff_find_parts(struct diff_text *t);
/* Returns the part for a section. With s NULL, returns the part before the first section. */
struct diff_part *diff_part_for_section(const struct diff_text *t, const struct rfc_section *s);
/* Returns the later RFC with this number, or NULL if it was not loaded. */
struct diff_text *diff_find_later_text(struct diff *d, uint32_t rfc);
/* Finds the successors of all old parts. `has_all_texts` is false if a later RFC is missing. */
void diff_find_successors(struct diff *d, bool has_all_texts);

/* ---- diff_words.c ---- */

enum di_err diff_find_paragraphs(struct diff_text *t);
/* Appends the text of a part, each paragraph as one line. */
void diff_append_part(struct buf *out, const struct diff_part *p, bool has_heading);

struct diff_word_counts {
    size_t before_count, after_count, unchanged_count;
    bool is_too_long; /* the texts were too long to compare; `unchanged_count` is 0 */
};
/* Compares two texts. Unless `marked` is NULL, appends a merged text with change marks to it. */
struct diff_word_counts diff_words(struct diff *d, struct slice before, struct slice after,
                                   struct buf *marked);

/* ---- diff_requirements.c --------------------------------------------------------------------- */

/* Extracts the requirements from all texts. */
void diff_load_requirements(struct diff *d);
void diff_free_requirements(struct diff *d);
/*
 * Compares the requirements of the current pair of sections, and appends a summary such as "1
 * added, 2 removed" to `counts`. With `adds_items`, adds an item for each change. Returns whether
 * any requirement was added, was removed or changed its level.
 */
bool diff_compare_requirements(struct diff *d, bool adds_items, struct buf *counts);

#endif
