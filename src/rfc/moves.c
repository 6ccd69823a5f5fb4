/*
 * See moves.h. Each section is a vector of its words, weighted by tf-idf. The score of an old and a
 * new section is the cosine of their vectors, and a bonus each for like titles and like parents.
 *
 * Words are known only by a short hash. Two that share one add a little noise, and no work.
 */
#include "moves.h"

#include "p2pdi/common/base/array.h"
#include "parse.h"

#include <math.h>
#include <stdlib.h>

#define WORD_BITS 16
#define SECTIONS_MAX 4000 /* of all texts together, as the next one */
#define USES_MAX 2000000
#define COMMON_SECTIONS                                                                            \
    250 /* a word that stands in more of them is left out, which limits the work */

#define SUBSECTION_SHARE 0.3F /* so much a word counts for the section above its own */
#define TITLE_BONUS 0.12F     /* times the cosine of the titles */
#define SAME_TITLE_BONUS 0.18F
#define TITLE_LIMIT 2.0F /* times the cosine of the texts: "Syntax" alone proves nothing */
#define PARENT_BONUS 0.12F

/* A section is named if it reaches one of these scores, and each rival stays below that share. */
static const struct {
    float score, rival_share;
    bool needs_all_texts; /* the true successor might be in one that is missing */
} certainties[] = {{0.7F, 1, false}, {0.5F, 1, true}, {0.36F, 0.85F, true}, {0.22F, 0.7F, true}};

/* A word in a section. */
struct use {
    uint16_t word, section;
    float weight; /* until weigh: how often it stands there */
};

struct vectors {
    struct use *uses; /* by section */
    size_t count, cap;
    uint32_t first[SECTIONS_MAX + 1]; /* by section: where its uses begin */
    uint32_t last[1 << WORD_BITS];    /* by word: its last use, counted from 1 */
    uint16_t spread[1 << WORD_BITS];  /* by word: in how many sections it stands */
    struct use *by_word;              /* the uses of the new sections; then `last` is of these */
};

/* The sections of a text are added from its end, so a section comes behind its subsections. */
struct moves {
    struct vectors texts, titles;
    struct rfc_finding *sections;
    size_t count, cap;
    size_t old_count; /* these come first */
    uint32_t old_rfc;
    uint16_t parents[SECTIONS_MAX]; /* 0: it has none */
    enum di_err err;
};

struct moves *moves_new(uint32_t old_rfc)
{
    struct moves *m = calloc(1, sizeof(*m));

    if (m != NULL)
        m->old_rfc = old_rfc;
    return m;
}

void moves_free(struct moves *m)
{
    if (m == NULL)
        return;
    free(m->texts.uses);
    free(m->texts.by_word);
    free(m->titles.uses);
    free(m->titles.by_word);
    free(m->sections);
    free(m);
}

/* ---- reading --------------------------------------------------------------------------------- */

/* Counts a word for the section that is being added. */
static void add_word(struct moves *m, struct vectors *v, uint16_t word, float times)
{
    if (v->last[word] > v->first[m->count]) {
        v->uses[v->last[word] - 1].weight += times;
    } else if (v->count == USES_MAX || !ARRAY_ROOM(v->uses, v->count, v->cap)) {
        m->err = v->count == USES_MAX ? DI_LIMIT : DI_NOMEM;
    } else {
        v->uses[v->count++] = (struct use){word, (uint16_t)m->count, times};
        v->last[word] = (uint32_t)v->count;
        v->spread[word]++;
    }
}

/* Ignores the case, and a final "s". */
static void add_words(struct moves *m, struct vectors *v, const char *p)
{
    while (*p != '\0') {
        uint32_t hash = 0, stem = 0;

        for (; is_alnum(*p); p++) {
            stem = hash;
            hash = (hash ^ ((uint8_t)*p | 0x20U)) * 0x9e3779b1U;
        }
        if (hash != 0)
            add_word(m, v, (uint16_t)(((p[-1] | 0x20) == 's' ? stem : hash) >> (32 - WORD_BITS)),
                     1);
        p += *p != '\0';
    }
}

static void add_section(struct moves *m, const struct rfc_text *t, const struct rfc_section *s)
{
    const size_t index = (size_t)(s - t->sections);
    const size_t end = index + 1 < t->section_count ? s[1].line : s->end;
    struct vectors *v = &m->texts;

    m->sections[m->count] = rfc_finding_of(t, s, RFC_FINDING_SUCCESSOR, index);
    add_words(m, &m->titles, s->title);
    add_words(m, v, s->title);
    for (size_t i = s->line + (s->text_at > 0 ? 0 : s->heading_lines); i < end; i++)
        if (t->lines[i].note == RFC_NOTE_NONE)
            add_words(m, v, line_words(&t->lines[i]));
    for (size_t sub = m->count; sub-- > 0 && m->sections[sub].rfc == t->rfc &&
                                t->sections[m->sections[sub].from].line < s->end;) {
        if (m->parents[sub] != 0)
            continue;
        m->parents[sub] = (uint16_t)m->count;
        for (size_t k = v->first[sub]; k < v->first[sub + 1]; k++)
            add_word(m, v, v->uses[k].word, v->uses[k].weight * SUBSECTION_SHARE);
    }
    m->count++;
    v->first[m->count] = (uint32_t)v->count;
    m->titles.first[m->count] = (uint32_t)m->titles.count;
}

enum di_err moves_add(struct moves *m, const struct rfc_text *t)
{
    const bool is_old = t->rfc == m->old_rfc;

    for (size_t i = t->section_count; i-- > 0 && m->err == DI_OK;) {
        const struct rfc_section *s = &t->sections[i];

        /* Only a section with a number can be named. */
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

/* Turns the counts into vectors of length 1. */
static void weigh(struct vectors *v, size_t sections)
{
    for (size_t i = 0; i < sections; i++) {
        float squares = 0;

        for (size_t k = v->first[i]; k < v->first[i + 1]; k++) {
            struct use *u = &v->uses[k];
            const float spread = v->spread[u->word];

            u->weight = spread > COMMON_SECTIONS
                            ? 0
                            : logf(1 + u->weight) * logf((float)(sections + 1) / spread);
            squares += u->weight * u->weight;
        }
        for (size_t k = v->first[i]; k < v->first[i + 1] && squares > 0; k++)
            v->uses[k].weight /= sqrtf(squares);
    }
}

/* Sorts the uses from that one on. Returns false if there is no memory. */
static bool sort_by_word(struct vectors *v, size_t from)
{
    uint32_t end = 0;

    v->by_word = calloc(v->count - from + 1, sizeof(*v->by_word));
    if (v->by_word == NULL)
        return false;
    for (size_t k = 0; k < from; k++)
        v->spread[v->uses[k].word]--;
    for (size_t word = 0; word < 1 << WORD_BITS; end += v->spread[word++])
        v->last[word] = end;
    for (size_t k = from; k < v->count; k++)
        v->by_word[v->last[v->uses[k].word]++] = v->uses[k];
    return true;
}

/* Writes the cosine of an old section and each new one. */
static void find_cosines(const struct moves *m, const struct vectors *v, size_t old, float *out)
{
    for (size_t i = m->old_count; i < m->count; i++)
        out[i] = 0;
    for (size_t k = v->first[old]; k < v->first[old + 1]; k++) {
        const struct use own = v->uses[k];
        const struct use *end = v->by_word + v->last[own.word];

        for (const struct use *u = end - v->spread[own.word]; own.weight > 0 && u < end; u++)
            out[u->section] += own.weight * u->weight;
    }
}

static bool is_within(const struct moves *m, size_t inner, size_t outer)
{
    while (inner < outer && m->parents[inner] != 0)
        inner = m->parents[inner];
    return inner == outer;
}

/* Returns the new section with the best score; m->count if that is in doubt. */
static size_t choose(const struct moves *m, const float *scores, bool is_whole)
{
    size_t best = m->old_count;
    float rival = 0;

    for (size_t i = best; i < m->count; i++)
        best = scores[i] > scores[best] ? i : best;
    /* A section above or below the best one is no rival: it leads the reader to the same place. */
    for (size_t i = m->old_count; i < m->count; i++)
        if (scores[i] > rival && !is_within(m, i, best) && !is_within(m, best, i))
            rival = scores[i];
    for (size_t i = 0; i < sizeof(certainties) / sizeof(certainties[0]); i++)
        if (scores[best] >= certainties[i].score &&
            rival < scores[best] * certainties[i].rival_share &&
            (is_whole || !certainties[i].needs_all_texts))
            return best;
    return m->count;
}

/* cosines has a row for each old section, and a column for each section. */
static void score(const struct moves *m, size_t old, const float *cosines, float *out)
{
    const float *own = cosines + old * m->count, *above = cosines + m->parents[old] * m->count;

    find_cosines(m, &m->titles, old, out);
    for (size_t i = m->old_count; i < m->count; i++) {
        const float titles = TITLE_BONUS * out[i] + (out[i] > 0.99F ? SAME_TITLE_BONUS : 0);

        out[i] = own[i] + fminf(titles, TITLE_LIMIT * own[i]);
        if (m->parents[old] != 0 && m->parents[i] != 0)
            out[i] += PARENT_BONUS * above[m->parents[i]];
    }
}

enum di_err moves_find(struct moves *m, bool is_whole, struct rfc_notes *notes)
{
    if (m->count == m->old_count)
        return DI_OK;

    weigh(&m->texts, m->count);
    weigh(&m->titles, m->count);

    float *cosines = calloc((m->old_count + 1) * m->count, sizeof(*cosines));
    bool has_room = cosines != NULL && sort_by_word(&m->texts, m->texts.first[m->old_count]) &&
                    sort_by_word(&m->titles, m->titles.first[m->old_count]);

    for (size_t old = m->old_count; old-- > 0 && has_room;) {
        float *scores = cosines + m->old_count * m->count;

        find_cosines(m, &m->texts, old, cosines + old * m->count);
        score(m, old, cosines, scores);

        const size_t best = choose(m, scores, is_whole);

        if (best < m->count) {
            struct rfc_finding found = m->sections[best];

            found.from = m->sections[old].from;
            has_room = rfc_notes_add_finding(notes, &found);
        }
    }
    free(cosines);
    return has_room ? DI_OK : DI_NOMEM;
}
