/*
 * Matches the requirements of the old and later sections by the words they share. If a requirement
 * has no match in the compared sections, the whole of the other RFC is searched, so that a move is
 * not reported as a removal. Requirements with identical sentences are matched first. Pure.
 */
#include "diff_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/rfc/extract/requirements.h"
#include "p2pdi/rfc/notes/word_diff.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SET_WORDS 8 /* uint64_t elements in the bit set of a sentence's words */
#define WORD_MIN 3  /* shorter words are ignored, unless they are numbers */

/* Similarity thresholds: the fraction of words that two sentences have in common. */
#define SIMILARITY_MIN 0.5F       /* needed to match sentences within the compared sections */
#define SIMILARITY_MOVED_MIN 0.7F /* needed to match a sentence in another section */
#define SIMILARITY_CERTAIN 0.8F   /* a match this good in the compared sections ends the search */
#define RIVAL_LEAD 0.1F /* a match fails if another old sentence is more similar by this much */

static const struct {
    const char *name, *words;
} levels[] = {{"MUST NOT", "MUST NOT|SHALL NOT"},
              {"SHOULD NOT", "SHOULD NOT|NOT RECOMMENDED"},
              {"MUST", "MUST|SHALL|REQUIRED"},
              {"SHOULD", "SHOULD|RECOMMENDED"},
              {"MAY", "MAY|OPTIONAL"}};

#define PROHIBITION_BITS 3U /* the bits for MUST NOT and SHOULD NOT in diff_rule.levels */

enum change { ADDED, REMOVED, LEVEL_CHANGED, REWORDED, MOVED, SAME, FROM_ELSEWHERE, CHANGE_COUNT };

static const struct {
    const char *key, *label;
} changes[] = {[ADDED] = {"came", "added"},
               [REMOVED] = {"went", "removed"},
               [LEVEL_CHANGED] = {"level", "changed level"},
               [REWORDED] = {"reworded", "reworded"},
               [MOVED] = {"moved", "moved"},
               [SAME] = {NULL, "unchanged"},
               [FROM_ELSEWHERE] = {NULL, "from other sections"}};

struct diff_rule {
    struct diff_part *part;
    char *text;
    uint64_t hash;
    bool is_old;
    uint16_t hash_next; /* the next entry in the hash chain: index + 1, or 0 */
    /* occurrences of this sentence on its own side (old or later) minus those on the other side */
    int surplus_copies;
    /* ID of the last comparison (diff.pair_id) that found an identical sentence for this one. */
    unsigned matched_pair_id;
    unsigned levels;              /* one bit for each key word of levels[] in the sentence */
    uint64_t word_set[SET_WORDS]; /* hashed bit set of the sentence's words, without key words */
    int word_count;
    /* The following fields are used only for requirements of later RFCs. */
    const struct diff_rule
        *closest_old_rule;    /* the most similar old requirement; NULL until found */
    unsigned counted_pair_id; /* the last comparison (diff.pair_id) that counted this rule */
};

static void index_rule_words(struct diff_rule *r)
{
    struct slice key = rfc_key_word_next(r->text, r->text);

    for (const char *p = r->text; *p != '\0';) {
        char word[32];
        size_t n = 0;

        if (p >= key.p && key.n > 0) {
            size_t level = 0;

            while (scan_word(key.p, levels[level].words) != key.n)
                level++;
            r->levels |= 1U << level;
            p = key.p + key.n;
            key = rfc_key_word_next(r->text, p);
        }
        for (; is_alnum(*p) && n < sizeof(word); p++)
            word[n++] = text_lower(*p);
        if (n >= WORD_MIN || (n > 0 && text_is_digit(word[0]))) {
            const size_t stem = word[n - 1] == 's' ? n - 1 : n;
            const uint64_t bit = word_diff_hash_word((struct slice){word, stem});

            r->word_set[bit / 64 % SET_WORDS] |= UINT64_C(1) << bit % 64;
        }
        if (*p != '\0')
            p++;
    }
    for (size_t i = 0; i < SET_WORDS; i++)
        r->word_count += __builtin_popcountll(r->word_set[i]);
}

struct rule_collector {
    struct diff *d;
    const struct diff_text *text;
};

/* Gives all items of a requirement's list the same bullet, since the style differs between RFCs. */
static void unify_bullets(char *text, const struct rfc_requirement *found)
{
    for (size_t i = 0; i < found->item_count; i++) {
        char *marker = text + found->items[i].offset;

        if ((*marker == 'o' || *marker == '-' || *marker == '+') && marker[1] == ' ')
            *marker = '*';
    }
}

static void add_rule(void *arg, const struct rfc_requirement *found)
{
    const struct rule_collector *reader = arg;
    struct diff *d = reader->d;
    struct diff_rule r = {diff_part_for_section(reader->text, found->section), .surplus_copies = 1,
                          .is_old = reader->text == d->texts};

    if (d->rule_count == DIFF_RULES_MAX) {
        d->work_left = 0;
        return;
    }
    if (!ARRAY_ROOM(d->rules, d->rule_count, d->rule_cap) ||
        (r.text = strdup(found->text)) == NULL) {
        d->err = DI_NOMEM;
        return;
    }
    unify_bullets(r.text, found);
    r.hash = diff_hash(0, slice_of(r.text));
    index_rule_words(&r);
    if (r.part->rule_count++ == 0)
        r.part->first_rule = d->rule_count;
    r.hash_next = d->rule_buckets[r.hash % DIFF_BUCKETS];
    for (size_t i = r.hash_next; i > 0; i = d->rules[i - 1].hash_next)
        if (d->rules[i - 1].hash == r.hash) {
            d->rules[i - 1].surplus_copies += d->rules[i - 1].is_old == r.is_old ? 1 : -1;
            r.surplus_copies += d->rules[i - 1].is_old == r.is_old ? 1 : -1;
        }
    d->rules[d->rule_count++] = r;
    d->rule_buckets[r.hash % DIFF_BUCKETS] = (uint16_t)d->rule_count;
}

void diff_load_requirements(struct diff *d)
{
    for (size_t i = 0; i < d->text_count && d->err == DI_OK; i++) {
        const enum di_err err =
            rfc_requirements_find(d->texts[i].text, NULL, &(struct rfc_notes){0}, add_rule,
                                  &(struct rule_collector){d, &d->texts[i]});

        if (err != DI_OK)
            d->err = err;
        if (i == 0)
            d->old_rule_count = d->rule_count;
    }
}

void diff_free_requirements(struct diff *d)
{
    for (size_t i = 0; i < d->rule_count; i++)
        free(d->rules[i].text);
    free(d->rules);
}

/* ---- pairing --------------------------------------------------------------------------------- */

static bool is_in_current_pair(const struct diff *d, const struct diff_rule *r)
{
    return r->part->pair_id == d->pair_id;
}

static float similarity(const struct diff_rule *a, const struct diff_rule *b)
{
    int shared = 0;

    for (size_t i = 0; i < SET_WORDS; i++)
        shared += __builtin_popcountll(a->word_set[i] & b->word_set[i]);
    /* Dice coefficient, with a small bonus for equal key words to break ties. */
    return (2.0F * (float)shared + (a->levels == b->levels ? 0.1F : 0)) /
           ((float)(a->word_count + b->word_count) + 0.1F);
}

/*
 * May a and b be matched? Two requirements of the same RFC must both be in the compared sections;
 * otherwise a sentence would match itself.
 */
static bool can_match_rules(const struct diff *d, const struct diff_rule *a,
                            const struct diff_rule *b)
{
    return a->part->owner->text->rfc != b->part->owner->text->rfc ||
           (is_in_current_pair(d, a) && is_in_current_pair(d, b));
}

/*
 * Returns an identical requirement on the other side, or NULL. Prefers one in the compared
 * sections, and among those an unmatched one.
 */
static struct diff_rule *find_identical_rule(const struct diff *d, const struct diff_rule *r)
{
    struct diff_rule *best = NULL;

    for (size_t i = d->rule_buckets[r->hash % DIFF_BUCKETS]; i > 0; i = d->rules[i - 1].hash_next) {
        struct diff_rule *t = &d->rules[i - 1];

        if (t->hash != r->hash || t->is_old == r->is_old || !can_match_rules(d, r, t))
            continue;
        if (is_in_current_pair(d, t) && t->matched_pair_id != d->pair_id)
            return t;
        if (best == NULL || is_in_current_pair(d, t))
            best = t;
    }
    return best;
}

static bool has_changed(const struct diff *d, const struct diff_rule *r)
{
    return (r->surplus_copies > 0 || d->has_explicit_sections) && r->matched_pair_id != d->pair_id;
}

/*
 * Returns the changed requirement on the other side that is most similar to r, or NULL if none
 * exceeds SIMILARITY_CERTAIN.
 */
static struct diff_rule *find_similar_rule(const struct diff *d, const struct diff_rule *r)
{
    struct diff_rule *best = NULL;

    for (size_t i = 0; i < d->pair_rule_count; i++) {
        struct diff_rule *m = &d->rules[d->pair_rules[i]];

        if (m->is_old != r->is_old && has_changed(d, m) &&
            similarity(r, m) > (best != NULL ? similarity(r, best) : SIMILARITY_CERTAIN))
            best = m;
    }
    return best;
}

/* Returns the highest similarity between `later` and any changed old requirement. */
static float best_similarity(const struct diff *d, struct diff_rule *later)
{
    float best = 0;

    if (later->closest_old_rule != NULL)
        return similarity(later->closest_old_rule, later);
    for (const struct diff_rule *r = d->rules; r < d->rules + d->old_rule_count; r++)
        if (has_changed(d, r) && can_match_rules(d, r, later) && similarity(r, later) > best) {
            best = similarity(r, later);
            later->closest_old_rule = r;
        }
    return best;
}

/* Returns the later counterpart of an old requirement, or NULL if it was removed. */
static struct diff_rule *find_later_counterpart(const struct diff *d, const struct diff_rule *old)
{
    struct diff_rule *best = has_changed(d, old) ? find_similar_rule(d, old) : NULL;
    float most = 0; /* by how much the best match exceeds its threshold */

    if (best != NULL && find_similar_rule(d, best) == old)
        return best;
    best = find_identical_rule(d, old);
    if (best != NULL)
        return best;
    for (struct diff_rule *r = d->rules + d->old_rule_count; r < d->rules + d->rule_count; r++) {
        const float like = has_changed(d, r) ? similarity(old, r) : 0;
        const float lead =
            like - (is_in_current_pair(d, r) ? SIMILARITY_MIN : SIMILARITY_MOVED_MIN);

        if (lead > most && can_match_rules(d, old, r) &&
            like + RIVAL_LEAD >= best_similarity(d, r)) {
            most = lead;
            best = r;
        }
    }
    return best;
}

static enum change classify_change(const struct diff *d, const struct diff_rule *old,
                                   const struct diff_rule *later)
{
    if (later == NULL)
        return REMOVED;
    if (old->levels != later->levels)
        return LEVEL_CHANGED;
    if (!is_in_current_pair(d, later))
        return MOVED;
    return old->hash == later->hash ? SAME : REWORDED;
}

/* ---- items ----------------------------------------------------------------------------------- */

static void append_level_names(char *out, size_t size, const char *before, unsigned set)
{
    for (size_t i = 0; i < ARRAY_COUNT(levels); i++)
        if ((set & 1U << i) != 0) {
            (void)snprintf(out + strlen(out), size - strlen(out), "%s%s", before, levels[i].name);
            before = " and ";
        }
}

static struct rfc_finding rule_location(const struct diff_rule *r)
{
    struct rfc_finding location = rfc_finding_make(r->part->owner->text, r->part->section, 0, 0);

    if (location.section[0] != '\0')
        location.title[0] = '\0';
    return location;
}

static void add_item(struct diff *d, enum change change, const struct diff_rule *old,
                     const struct diff_rule *later)
{
    const unsigned both = old != NULL && later != NULL ? old->levels | later->levels : 0;
    /*
     * A MUST and a MUST NOT with similar words usually have opposite conditions, so they do not
     * conflict.
     */
    const bool is_opposed = change == LEVEL_CHANGED && (both & PROHIBITION_BITS) != 0 &&
                            (both & ~PROHIBITION_BITS) != 0;
    struct buf text;

    buf_init(&text, SIZE_MAX / 2);
    if (is_opposed)
        buf_printf(&text, "%c%s%c\n%c%s%c", RFC_DIFF_REMOVED, old->text, RFC_DIFF_END,
                   RFC_DIFF_ADDED, later->text, RFC_DIFF_END);
    else
        (void)diff_words(d, slice_of(old != NULL ? old->text : ""),
                         slice_of(later != NULL ? later->text : ""), &text);

    struct rfc_diff_item *item = diff_add_item(d, RFC_DIFF_REQUIREMENT, &text);

    item->change_type = changes[change].key;
    if (old != NULL)
        item->old_location = rule_location(old);
    if (later != NULL)
        item->later_locations[item->later_count++] = rule_location(later);
    if (is_opposed) {
        SET_SUMMARY(item, "the key words differ; these may be two different rules");
    } else if (change == LEVEL_CHANGED && both != 0) {
        append_level_names(item->summary, sizeof(item->summary), "", old->levels);
        append_level_names(item->summary, sizeof(item->summary), " became ", later->levels);
    }
}

bool diff_compare_requirements(struct diff *d, bool adds_items, struct buf *counts)
{
    size_t count[CHANGE_COUNT] = {0};

    for (size_t i = 0; i < d->pair_rule_count && d->pair_rules[i] < d->old_rule_count; i++) {
        struct diff_rule *old = &d->rules[d->pair_rules[i]], *twin = find_identical_rule(d, old);

        if (twin != NULL && is_in_current_pair(d, twin) && twin->matched_pair_id != d->pair_id)
            old->matched_pair_id = twin->matched_pair_id = twin->counted_pair_id = d->pair_id;
    }
    for (size_t i = 0; i < d->pair_rule_count && d->err == DI_OK; i++) {
        struct diff_rule *later = &d->rules[d->pair_rules[i]];
        const struct diff_rule *old = later->is_old ? later : NULL;
        enum change change = ADDED;

        if (later->counted_pair_id == d->pair_id)
            continue;
        d->work_left -= (int64_t)d->rule_count * SET_WORDS;
        if (old != NULL) {
            later = find_later_counterpart(d, old);
            change = classify_change(d, old, later);
        } else if (find_identical_rule(d, later) != NULL) {
            change = is_in_current_pair(d, find_identical_rule(d, later)) ? SAME : FROM_ELSEWHERE;
        } else if (best_similarity(d, later) > SIMILARITY_MOVED_MIN &&
                   !is_in_current_pair(d, later->closest_old_rule)) {
            old = later->closest_old_rule;
            change = old->levels == later->levels ? FROM_ELSEWHERE : LEVEL_CHANGED;
        }
        if (later != NULL)
            later->counted_pair_id = d->pair_id;
        count[change]++;
        if (adds_items && changes[change].key != NULL)
            add_item(d, change, old, later);
    }
    for (enum change c = 0; c < (adds_items ? CHANGE_COUNT : REWORDED); c++)
        if (count[c] > 0)
            buf_printf(counts, "%s%zu %s", counts->len > 0 ? ", " : "", count[c], changes[c].label);
    return count[ADDED] + count[REMOVED] + count[LEVEL_CHANGED] > 0;
}
