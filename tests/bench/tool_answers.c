/*
 * The whole of p2pdi, with two additions for fit_answers.py.
 *
 * WEIGHTS, if set, replaces the weights of src/lookup/fulltext/cues.h, in their order.
 * CUES, if set, names a file that receives these rows, with tabs between the columns:
 *
 *     sentence  the RFC, the cues of a sentence, and its text
 *     hit       the RFC, and the cues that all of its sentences share
 */
/* ld: -Wl,--wrap=cues_score,--wrap=quotes_write,--wrap=hit_set_quote_bonus */
#include "../../src/front/cli/main.c" // NOLINT(bugprone-suspicious-include): supplies main
#include "../../src/lookup/fulltext/quotes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

double __real_cues_score(const float cues[CUE_COUNT]);
double __wrap_cues_score(const float cues[CUE_COUNT]);
void __real_quotes_write(const struct quote_finder *f, const uint32_t *sections,
                         struct search_hit *hit);
void __wrap_quotes_write(const struct quote_finder *f, const uint32_t *sections,
                         struct search_hit *hit);
void __real_hit_set_quote_bonus(struct search_hit *hit, double extra_score);
void __wrap_hit_set_quote_bonus(struct search_hit *hit, double extra_score);

static float last_cues[CUE_COUNT];

double __wrap_cues_score(const float cues[CUE_COUNT])
{
    static double weights[CUE_COUNT];
    static bool is_parsed;
    char *text = getenv("WEIGHTS");
    double score = 0;

    memcpy(last_cues, cues, sizeof last_cues);
    if (text == NULL)
        return __real_cues_score(cues);
    for (enum cue c = 0; c < CUE_COUNT; c++) {
        if (!is_parsed)
            weights[c] = strtod(text, &text);
        score += weights[c] * (double)cues[c];
    }
    is_parsed = true;
    return score;
}

static void write_row(const char *kind, uint32_t rfc, const float cues[CUE_COUNT], const char *text)
{
    static FILE *out; /* closed at exit */
    const char *path = getenv("CUES");

    if (out == NULL && path != NULL)
        out = fopen(path, "we");
    if (out == NULL)
        return;
    fprintf(out, "%s\t%u\t", kind, rfc);
    for (enum cue c = 0; c < CUE_COUNT; c++)
        fprintf(out, "%g ", (double)cues[c]);
    fprintf(out, "\t%s\n", text);
}

void __wrap_quotes_write(const struct quote_finder *f, const uint32_t *sections,
                         struct search_hit *hit)
{
    char text[HIT_TEXT_SIZE];

    for (size_t i = 0; i < f->sentences.count && f->stems.is_question; i++) {
        sentence_write(&f->sentences, &f->sentences.items[i], text);
        write_row("sentence", hit->rfc, f->sentences.items[i].cues, text);
    }
    __real_quotes_write(f, sections, hit);
}

void __wrap_hit_set_quote_bonus(struct search_hit *hit, double extra_score)
{
    __real_hit_set_quote_bonus(hit, extra_score);
    write_row("hit", hit->rfc, last_cues, "");
}
