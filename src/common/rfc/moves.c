/*
 * See moves.h.
 */
#include "moves.h"

#include "p2pdi/common/base/array.h"
#include "parse.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#ifndef K
#define K(name, value) (value)
#endif
#define WORD_BITS 16
#define SECTIONS_MAX 4000
#define USES_MAX 2000000

/* How often a word stands in a section. Those of one word form a list, the latest first. */
struct use {
    uint32_t next;
    uint16_t word, section;
    float weight;
};

struct space {
    struct use *uses; /* by section; the first one ends each list */
    size_t count, cap;
    uint32_t first[SECTIONS_MAX + 1];
    uint32_t latest[1 << WORD_BITS];
    uint16_t sections[1 << WORD_BITS];
};

struct moves {
    struct space texts, titles;
    struct rfc_finding *places;
    int parents[SECTIONS_MAX];
    size_t old_count, count, cap;
    bool has_old;
    enum di_err err;
};

struct moves *moves_new(void)
{
    struct moves *m = calloc(1, sizeof(*m));

    return m;
}

void moves_free(struct moves *m)
{
    if (m == NULL)
        return;
    free(m->texts.uses);
    free(m->titles.uses);
    free(m->places);
    free(m);
}

static void add_word(struct moves *m, struct space *s, uint16_t word)
{
    if (s->latest[word] > s->first[m->count]) {
        s->uses[s->latest[word] - 1].weight++;
    } else if (s->count == USES_MAX || !ARRAY_ROOM(s->uses, s->count, s->cap)) {
        m->err = s->count == USES_MAX ? DI_LIMIT : DI_NOMEM;
    } else {
        s->uses[s->count++] = (struct use){s->latest[word], word, (uint16_t)m->count, 1};
        s->latest[word] = (uint32_t)s->count;
        s->sections[word]++;
    }
}

static void add_words(struct moves *m, struct space *s, const char *text)
{
    for (const char *p = text; *p != '\0';) {
        const char *word = p;
        uint32_t hash = 0;

        for (; is_alnum(*p); p++)
            if ((*p | 0x20) != 's' || is_alnum(p[1]))
                hash = (hash ^ ((uint8_t)*p | 0x20U)) * 0x9e3779b1U;
        if (p == word)
            p++;
        else
            add_word(m, s, (uint16_t)(hash >> (32 - WORD_BITS)));
    }
}

enum di_err moves_add(struct moves *m, const struct rfc_text *t)
{
    for (size_t i = 0; i < t->section_count && m->err == DI_OK; i++) {
        const struct rfc_section *s = &t->sections[i];
        const size_t end = i + 1 < t->section_count ? s[1].line : s->end;

        if (s->number[0] == '\0' || t->lines[s->line].part != RFC_PART_HEADING)
            continue;
        if (m->count == SECTIONS_MAX)
            return DI_LIMIT;
        if (!ARRAY_ROOM(m->places, m->count, m->cap))
            return DI_NOMEM;

        struct rfc_finding *place = &m->places[m->count];
        int parent = (int)m->count - 1;

        while (parent >= 0 && (m->places[parent].rfc != t->rfc ||
                               t->sections[m->places[parent].from].end <= s->line))
            parent = m->parents[parent];
        m->parents[m->count] = parent;
        *place = rfc_finding_of(t, s, RFC_FINDING_SUCCESSOR, i);
        add_words(m, &m->titles, s->title);
        add_words(m, &m->texts, s->title);
        for (size_t line = s->line + (s->text_at > 0 ? 0 : s->heading_lines); line < end; line++)
            if (t->lines[line].note == RFC_NOTE_NONE)
                add_words(m, &m->texts, t->lines[line].text + t->lines[line].indent);
        m->count++;
        m->texts.first[m->count] = (uint32_t)m->texts.count;
        m->titles.first[m->count] = (uint32_t)m->titles.count;
    }
    m->old_count = m->has_old ? m->old_count : m->count;
    m->has_old = true;
    return m->err;
}

static void weigh(struct space *s, size_t sections)
{
    for (size_t i = 0; i < sections; i++) {
        float squares = 0;

        for (size_t k = s->first[i]; k < s->first[i + 1]; k++) {
            struct use *u = &s->uses[k];

            u->weight = (1 + logf(u->weight)) * logf((float)(sections + 1) / s->sections[u->word]);
            squares += u->weight * u->weight;
        }
        for (size_t k = s->first[i]; k < s->first[i + 1]; k++)
            s->uses[k].weight /= sqrtf(squares);
    }
}

static void add_cosines(const struct moves *m, const struct space *s, size_t old, float share,
                        float *scores)
{
    for (size_t k = s->first[old]; k < s->first[old + 1]; k++) {
        const struct use *own = &s->uses[k];

        for (uint32_t at = s->latest[own->word]; at > s->first[m->old_count];
             at = s->uses[at - 1].next)
            scores[s->uses[at - 1].section] += share * own->weight * s->uses[at - 1].weight;
    }
}

enum di_err moves_find(struct moves *m, const struct rfc_text *old, bool is_whole,
                       struct rfc_notes *notes)
{
    weigh(&m->texts, m->count);
    weigh(&m->titles, m->count);
    for (size_t i = 0; i < m->old_count && m->count > m->old_count; i++) {
        float scores[SECTIONS_MAX] = {0};
        size_t best = m->old_count;

        if (rfc_text_is_cancelled(old, 0))
            return DI_CANCELLED;
        add_cosines(m, &m->texts, i, 0.7F, scores);
        add_cosines(m, &m->titles, i, 0.3F, scores);
        for (size_t k = best; k < m->count; k++)
            best = scores[k] > scores[best] ? k : best;

        struct rfc_finding found = m->places[best];

        found.from = m->places[i].from;
        if (scores[best] > (is_whole ? 0.35F : 0.6F) && !rfc_notes_add_finding(notes, &found))
            return DI_NOMEM;
    }
    return DI_OK;
}
