/*
 * Finds the successors of sections. Each section is a vector of its words, weighted by tf-idf. The
 * score of an old and a new section is the cosine of their vectors, plus bonuses for similar titles
 * and similar parents. Pure.
 *
 * A new section's *origin* is the old section that is most similar to it. To succeed a different
 * old section, it must also contain the words that distinguish that section from the origin. An old
 * section was split if it is the origin of another new section that has words missing from the best
 * successor.
 *
 * Words are stored only as short hashes. A collision adds a little noise.
 */
#include "section_match.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/rfc/compare/change_list.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <math.h>
#include <stdlib.h>
#include <strings.h>

#define WORD_BITS 16
#define SECTIONS_MAX 4000 /* this limit and OCCURRENCES_MAX apply to all texts together */
#define OCCURRENCES_MAX 2000000
#define COMMON_SECTIONS 250 /* a word in more sections than this is ignored, to limit the work */

#define SUBSECTION_SHARE 0.3F /* the weight of a subsection's words in its parent section */
#define TITLE_BONUS 0.12F     /* weight of the titles' cosine similarity in the score */
#define SAME_TITLE_BONUS 0.18F
/*
 * The title bonus is capped at this multiple of the bodies' cosine similarity, since a generic
 * title like "Syntax" proves nothing by itself.
 */
#define TITLE_LIMIT 2.0F
#define PARENT_BONUS 0.12F
#define SAME_TITLE 0.99F /* titles with a higher cosine count as equal */

/* The next two thresholds are fractions of the weight of an old section's words. */
/*
 * If a successor is more similar to another old section, it must contain at least this fraction of
 * the words that distinguish this old section from that one.
 */
#define OWN_WORDS_MIN 0.2F
/* Each additional part of a split section must add this fraction of the old section's words. */
#define PART_WORDS_MIN 0.07F
#define PART_COSINE_MIN 0.2F
#define PARTS_TRIED 5

/*
 * Maximum fraction of the old title's key words that a successor may omit. SIBLING_MISSING_MAX
 * applies if the successor is more similar to another old section, and WEAK_MISSING_MAX if its
 * cosine is below WEAK_COSINE.
 */
#define SIBLING_MISSING_MAX 0.1F
#define WEAK_MISSING_MAX 0.6F
#define WEAK_COSINE 0.35F
/*
 * A candidate with a cosine below this that is more similar to another old section must share a
 * title word with this one.
 */
#define FAR_COSINE 0.4F

/*
 * Thresholds for accepting a successor. For at least one row, its score must reach the first value,
 * and every rival must score less than `rival_share` times its score.
 */
static const struct {
    float min_score, rival_share;
    bool needs_all_texts; /* a missing RFC might have the true successor */
} acceptance_thresholds[] = {
    {0.7F, 1, false}, {0.5F, 1, true}, {0.36F, 0.85F, true}, {0.25F, 0.7F, true}};

/* The occurrence of a word in a section. */
struct word_occurrence {
    uint16_t word, section;
    bool is_in_title_and_body;
    float weight; /* the word's count, until apply_tf_idf converts it */
};

struct word_vectors {
    struct word_occurrence *uses; /* sorted by section */
    size_t count, cap;
    uint32_t section_start[SECTIONS_MAX +
                           1]; /* for each section: the index of its first entry in `uses` */
    uint32_t word_end[1 << WORD_BITS];          /* for each word: index + 1 of its last entry */
    uint16_t sections_per_word[1 << WORD_BITS]; /* for each word: how many sections contain it */
    struct word_occurrence
        *by_word; /* `uses` sorted by word, then section; once built, `word_end` indexes this */
};

/* Each RFC's sections are added in reverse order, so each section follows its subsections. */
struct section_match {
    struct word_vectors text_vectors, title_vectors;
    struct rfc_finding *sections;
    size_t count, cap;
    size_t old_count; /* the first old_count sections are those of the old RFC */
    uint32_t old_rfc;
    uint16_t parents[SECTIONS_MAX];     /* index of each section's parent; 0: none */
    uint16_t closest_old[SECTIONS_MAX]; /* for each new section: the most similar old section */
    bool is_change_list[SECTIONS_MAX];  /* the section is a list of changes, and is never paired */
    enum di_err err;
};

struct section_match *section_match_new(uint32_t old_rfc)
{
    struct section_match *m = calloc(1, sizeof(*m));

    if (m != NULL)
        m->old_rfc = old_rfc;
    return m;
}

void section_match_free(struct section_match *m)
{
    if (m == NULL)
        return;
    free(m->text_vectors.uses);
    free(m->text_vectors.by_word);
    free(m->title_vectors.uses);
    free(m->title_vectors.by_word);
    free(m->sections);
    free(m);
}

/* ---- reading --------------------------------------------------------------------------------- */

/* Counts a word for the section that is being added. */
static void add_word(struct section_match *m, struct word_vectors *v, uint16_t word, float times)
{
    if (v->word_end[word] > v->section_start[m->count]) {
        v->uses[v->word_end[word] - 1].weight += times;
    } else if (v->count == OCCURRENCES_MAX || !ARRAY_ROOM(v->uses, v->count, v->cap)) {
        m->err = v->count == OCCURRENCES_MAX ? DI_LIMIT : DI_NOMEM;
    } else {
        v->uses[v->count++] = (struct word_occurrence){word, (uint16_t)m->count, false, times};
        v->word_end[word] = (uint32_t)v->count;
        v->sections_per_word[word]++;
    }
}

/*
 * Counts the words of p. Ignores case, and a final "s" except in a quoted word in a title, such as
 * "https".
 */
static void add_words(struct section_match *m, struct word_vectors *v, const char *p)
{
    while (*p != '\0') {
        uint32_t hash = 0, stem = 0;

        for (; is_alnum(*p); p++) {
            stem = hash;
            hash = (hash ^ ((uint8_t)*p | 0x20U)) * 0x9e3779b1U;
        }
        if (hash != 0 && (p[-1] | 0x20) == 's' && (*p != '"' || v == &m->text_vectors))
            hash = stem;
        if (hash != 0)
            add_word(m, v, (uint16_t)(hash >> (32 - WORD_BITS)), 1);
        if (*p != '\0')
            p++;
    }
}

static void add_section(struct section_match *m, const struct rfc_text *t,
                        const struct rfc_section *s)
{
    const size_t index = (size_t)(s - t->sections);
    const size_t end = index + 1 < t->section_count ? s[1].line : s->end;
    const enum rfc_change_list_match list = rfc_change_list_grade(s->title, 0, 0);
    struct word_vectors *v = &m->text_vectors;

    m->sections[m->count] = rfc_finding_make(t, s, RFC_FINDING_SUCCESSOR, index);
    m->is_change_list[m->count] = list != RFC_CHANGES_NONE && list != RFC_CHANGES_POSSIBLE;
    /*
     * The subsections of a change list count as change lists too. The exception is a comparison of
     * protocol versions, whose subsections a later RFC may copy.
     */
    const bool has_lists_below =
        m->is_change_list[m->count] && t->rfc == m->old_rfc && list != RFC_CHANGES_FROM_VERSION;

    add_words(m, &m->title_vectors, s->title);
    for (size_t i = s->line + (s->body_offset > 0 ? 0 : s->heading_lines); i < end; i++)
        if (t->lines[i].note == RFC_NOTE_NONE)
            add_words(m, v, line_after_indent(&t->lines[i]));
    for (size_t sub = m->count; sub-- > 0 && m->sections[sub].rfc == t->rfc &&
                                t->sections[m->sections[sub].old_section].line < s->end;) {
        m->is_change_list[sub] |= has_lists_below;
        if (m->parents[sub] != 0)
            continue;
        m->parents[sub] = (uint16_t)m->count;
        for (size_t k = v->section_start[sub]; k < v->section_start[sub + 1]; k++)
            add_word(m, v, v->uses[k].word, v->uses[k].weight * SUBSECTION_SHARE);
    }
    for (size_t k = m->title_vectors.section_start[m->count]; k < m->title_vectors.count; k++) {
        const struct word_occurrence *u = &m->title_vectors.uses[k];

        if (v->word_end[u->word] > v->section_start[m->count])
            v->uses[v->word_end[u->word] - 1].is_in_title_and_body = true;
        add_word(m, v, u->word, u->weight);
    }
    m->count++;
    v->section_start[m->count] = (uint32_t)v->count;
    m->title_vectors.section_start[m->count] = (uint32_t)m->title_vectors.count;
}

enum di_err section_match_add(struct section_match *m, const struct rfc_text *t)
{
    const bool is_old = t->rfc == m->old_rfc;

    for (size_t i = t->section_count; i-- > 0 && m->err == DI_OK;) {
        const struct rfc_section *s = &t->sections[i];

        /*
         * Skip unnumbered sections, except in the old RFC: a successor needs a number to be cited.
         */
        if (s->number[0] == '\0' && !(is_old && t->lines[s->line].part == RFC_PART_HEADING))
            continue;
        if (m->count == SECTIONS_MAX)
            return DI_LIMIT;
        if (!ARRAY_ROOM(m->sections, m->count, m->cap))
            return DI_NOMEM;
        add_section(m, t, s);
    }
    if (is_old)
        m->old_count = m->count;
    return m->err;
}

/* ---- comparing ------------------------------------------------------------------------------- */

/* Converts the word counts to unit-length tf-idf vectors. */
static void apply_tf_idf(struct word_vectors *v, size_t sections)
{
    for (size_t i = 0; i < sections; i++) {
        float squares = 0;

        for (size_t k = v->section_start[i]; k < v->section_start[i + 1]; k++) {
            struct word_occurrence *u = &v->uses[k];
            const float spread = v->sections_per_word[u->word];

            if (spread > COMMON_SECTIONS)
                u->weight = 0;
            else
                u->weight = logf(1 + u->weight) * logf((float)(sections + 1) / spread);
            squares += u->weight * u->weight;
        }
        for (size_t k = v->section_start[i]; k < v->section_start[i + 1] && squares > 0; k++)
            v->uses[k].weight /= sqrtf(squares);
    }
}

/* Returns false if out of memory. */
static bool sort_by_word(struct word_vectors *v)
{
    uint32_t end = 0;

    v->by_word = calloc(v->count + 1, sizeof(*v->by_word));
    if (v->by_word == NULL)
        return false;
    for (size_t word = 0; word < 1 << WORD_BITS; end += v->sections_per_word[word++])
        v->word_end[word] = end;
    for (size_t k = 0; k < v->count; k++)
        v->by_word[v->word_end[v->uses[k].word]++] = v->uses[k];
    return true;
}

static int compare_sections(const void *a, const void *b)
{
    return ((const struct word_occurrence *)a)->section -
           ((const struct word_occurrence *)b)->section;
}

static bool has_word(const struct word_vectors *v, size_t section, uint16_t word)
{
    return bsearch(&(struct word_occurrence){.section = (uint16_t)section},
                   v->by_word + v->word_end[word] - v->sections_per_word[word],
                   v->sections_per_word[word], sizeof(struct word_occurrence),
                   compare_sections) != NULL;
}

/*
 * The total weight of an old section's words that are absent from a given set of sections, and the
 * part of that weight found in a new section. All of a section's words together weigh 1.
 */
struct residual_weight {
    float total, in_new_section;
};

static struct residual_weight weigh_residual(const struct word_vectors *v, size_t old,
                                             const size_t *others, size_t count, size_t new)
{
    struct residual_weight rest = {0};

    for (const struct word_occurrence *u = v->uses + v->section_start[old];
         u < v->uses + v->section_start[old + 1]; u++) {
        size_t i = 0;

        while (i < count && !has_word(v, others[i], u->word))
            i++;
        if (i < count)
            continue;
        rest.total += u->weight * u->weight;
        rest.in_new_section += has_word(v, new, u->word) ? u->weight * u->weight : 0;
    }
    return rest;
}

/* Computes the cosine between an old section and each new one. */
static void find_cosines(const struct section_match *m, const struct word_vectors *v, size_t old,
                         float *out)
{
    for (size_t i = 0; i < m->count; i++)
        out[i] = 0;
    for (size_t k = v->section_start[old]; k < v->section_start[old + 1]; k++) {
        const struct word_occurrence own = v->uses[k];

        /*
         * The entries of old sections sort first, and at least one old section has this word, so
         * the loop stops before it reaches another word's entries.
         */
        for (const struct word_occurrence *u = v->by_word + v->word_end[own.word] - 1;
             own.weight > 0 && u->section >= m->old_count; u--)
            out[u->section] += own.weight * u->weight;
    }
}

static bool is_within_section(const struct section_match *m, size_t inner, size_t outer)
{
    while (inner < outer && m->parents[inner] != 0)
        inner = m->parents[inner];
    return inner == outer;
}

/* Are a and b the same section, or does one contain the other? */
static bool sections_overlap(const struct section_match *m, size_t a, size_t b)
{
    return is_within_section(m, a, b) || is_within_section(m, b, a);
}

/* The search for the successors of one old section. The float arrays are indexed by section. */
struct successor_search {
    size_t old_section;
    bool has_same_title; /* some new section has the same title as the old one */
    const float *text_cosines;
    float *title_cosines, *scores;
    size_t successors[RFC_SUCCESSORS_MAX], successor_count;
};

/* Scores each new section as a successor of the old one. `cosines` has a row per old section. */
static void score_candidates(const struct section_match *m, const float *cosines,
                             struct successor_search *c)
{
    const float *above = cosines + m->parents[c->old_section] * m->count;

    find_cosines(m, &m->title_vectors, c->old_section, c->title_cosines);
    for (size_t i = m->old_count; i < m->count; i++) {
        const float titles = TITLE_BONUS * c->title_cosines[i] +
                             (c->title_cosines[i] > SAME_TITLE ? SAME_TITLE_BONUS : 0);

        c->scores[i] = c->text_cosines[i] + fminf(titles, TITLE_LIMIT * c->text_cosines[i]);
        if (m->parents[c->old_section] != 0 && m->parents[i] != 0)
            c->scores[i] += PARENT_BONUS * above[m->parents[i]];
        c->has_same_title |= c->title_cosines[i] > SAME_TITLE;
        if (m->is_change_list[i])
            c->scores[i] = 0;
    }
}

/* Returns the best new section that overlaps none of c->successors, or 0. */
static size_t best_remaining_candidate(const struct section_match *m,
                                       const struct successor_search *c)
{
    size_t best = 0;
    float most = 0;

    for (size_t i = m->old_count; i < m->count; i++) {
        bool is_other = c->scores[i] > most;

        for (size_t k = 0; k < c->successor_count && is_other; k++)
            is_other = !sections_overlap(m, i, c->successors[k]);
        if (is_other) {
            best = i;
            most = c->scores[i];
        }
    }
    return best;
}

/* Is the word absent from all new sections? */
static bool is_only_in_old(const struct section_match *m, uint16_t word)
{
    return m->text_vectors.by_word[m->text_vectors.word_end[word] - 1].section < m->old_count;
}

/*
 * Returns the fraction of an old section's subject that is missing from a new section. The subject
 * consists of the title words that the body repeats, or that are absent from all new sections.
 */
static float missing_subject_share(const struct section_match *m, size_t old, size_t new)
{
    const struct word_vectors *v = &m->text_vectors;
    float all = 0, missing = 0;

    for (const struct word_occurrence *u = v->uses + v->section_start[old];
         u < v->uses + v->section_start[old + 1]; u++)
        if (u->is_in_title_and_body ||
            (has_word(&m->title_vectors, old, u->word) && is_only_in_old(m, u->word))) {
            all += u->weight * u->weight;
            missing += has_word(v, new, u->word) ? 0 : u->weight * u->weight;
        }
    return missing > 0 ? missing / all : 0;
}

/*
 * Does `new` have the title of a different old section, even a subsection, while some new section
 * has the title of c->old_section?
 */
static bool has_other_section_title(const struct section_match *m, const struct successor_search *c,
                                    size_t new)
{
    const char *title = m->sections[new].title;

    if (c->has_same_title && strcasecmp(m->sections[c->old_section].title, title) != 0)
        for (size_t i = 0; i < m->old_count; i++)
            if (strcasecmp(m->sections[i].title, title) == 0 &&
                !is_within_section(m, c->old_section, i))
                return true;
    return false;
}

/*
 * Does `new` resemble c->old_section only because both resemble another old section, its real
 * predecessor?
 */
static bool succeeds_other_section(const struct section_match *m, const struct successor_search *c,
                                   size_t new)
{
    const size_t origin = m->closest_old[new];

    if (sections_overlap(m, origin, c->old_section))
        return false;

    const struct residual_weight own =
        weigh_residual(&m->text_vectors, c->old_section, &origin, 1, new);
    const bool is_far = c->title_cosines[new] <= 0 && c->text_cosines[new] < FAR_COSINE;

    return own.in_new_section < OWN_WORDS_MIN * own.total &&
           (is_far || missing_subject_share(m, c->old_section, new) > SIBLING_MISSING_MAX);
}

static bool is_additional_part(const struct section_match *m, const struct successor_search *c,
                               size_t new)
{
    return m->closest_old[new] == c->old_section && c->text_cosines[new] >= PART_COSINE_MIN &&
           weigh_residual(&m->text_vectors, c->old_section, c->successors, c->successor_count, new)
                   .in_new_section >= PART_WORDS_MIN;
}

static bool is_certain_match(float score, float rival, bool has_all_texts)
{
    for (size_t i = 0; i < ARRAY_COUNT(acceptance_thresholds); i++)
        if (score >= acceptance_thresholds[i].min_score &&
            rival < score * acceptance_thresholds[i].rival_share &&
            (has_all_texts || !acceptance_thresholds[i].needs_all_texts))
            return true;
    return false;
}

/* Fills c->successors, best first. Leaves it empty if the best candidate is uncertain. */
static void choose_successors(const struct section_match *m, struct successor_search *c,
                              bool has_all_texts)
{
    size_t next = best_remaining_candidate(m, c);
    float rival = 0;

    if (next != 0 && (has_other_section_title(m, c, next) || succeeds_other_section(m, c, next))) {
        /*
         * The best candidate belongs to another old section. Fall back to new sections with the
         * same title as the old one, since such a section may state that the feature was withdrawn.
         */
        for (size_t i = m->old_count; i < m->count; i++)
            if (c->title_cosines[i] <= SAME_TITLE || i == next)
                c->scores[i] = 0;
        next = best_remaining_candidate(m, c);
    }
    if (next == 0 || (c->text_cosines[next] < WEAK_COSINE &&
                      missing_subject_share(m, c->old_section, next) > WEAK_MISSING_MAX))
        return;
    c->successors[c->successor_count++] = next;
    for (size_t i = 0; i < PARTS_TRIED && (next = best_remaining_candidate(m, c)) != 0; i++) {
        if (c->successor_count < RFC_SUCCESSORS_MAX && is_additional_part(m, c, next))
            c->successors[c->successor_count++] = next;
        else
            rival = fmaxf(rival, c->scores[next]);
        c->scores[next] = 0;
    }
    if (!is_certain_match(c->scores[c->successors[0]], rival, has_all_texts))
        c->successor_count = 0;
}

/* Computes a row of cosines for each old section, and fills in m->closest_old. */
static void compute_all_cosines(struct section_match *m, float *cosines)
{
    for (size_t old = 0; old < m->old_count; old++) {
        float *row = cosines + old * m->count;

        find_cosines(m, &m->text_vectors, old, row);
        for (size_t i = m->old_count; i < m->count; i++)
            if (row[i] > cosines[m->closest_old[i] * m->count + i])
                m->closest_old[i] = (uint16_t)old;
    }
}

enum di_err section_match_find(struct section_match *m, bool has_all_texts, struct rfc_notes *notes)
{
    if (m->count == m->old_count)
        return DI_OK;

    apply_tf_idf(&m->text_vectors, m->count);
    apply_tf_idf(&m->title_vectors, m->count);

    float *cosines = calloc((m->old_count + 2) * m->count, sizeof(*cosines));
    bool has_room =
        cosines != NULL && sort_by_word(&m->text_vectors) && sort_by_word(&m->title_vectors);

    if (has_room)
        compute_all_cosines(m, cosines);
    for (size_t old = m->old_count; old-- > 0 && has_room;) {
        struct successor_search c = {.old_section = old,
                                     .text_cosines = cosines + old * m->count,
                                     .title_cosines = cosines + m->old_count * m->count,
                                     .scores = cosines + (m->old_count + 1) * m->count};

        if (m->is_change_list[old])
            continue;
        score_candidates(m, cosines, &c);
        choose_successors(m, &c, has_all_texts);
        for (size_t i = 0; i < c.successor_count && has_room; i++) {
            struct rfc_finding found = m->sections[c.successors[i]];

            found.old_section = m->sections[old].old_section;
            found.rank = (unsigned)i;
            has_room = rfc_notes_add_finding(notes, &found);
        }
    }
    free(cosines);
    return has_room ? DI_OK : DI_NOMEM;
}
