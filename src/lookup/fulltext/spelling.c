/*
 * Proposes spelling corrections. The index serves as the dictionary: every word at an edit distance
 * of one is looked up in it. Run by the thread that opened the index.
 */
#include "fulltext_impl.h"

#include "p2pdi/lookup/cards/words.h"
#include "p2pdi/lookup/query/forms.h"

#include <stdio.h>
#include <string.h>

#define LETTERS_MIN 4  /* shorter words are not corrected: too many differ by only one letter */
#define LETTERS_MAX 24 /* each letter costs 52 lookups */
/* A correction must occur in at least this many times as many texts as the typed word. */
#define FREQUENCY_RATIO_MIN 20
#define TYPO_RARITY 1000 /* a typo occurs in at most 1 + (all texts / TYPO_RARITY) texts */
#define WORD_RARITY 2000 /* a correction must occur in more than (all texts / WORD_RARITY) texts */

struct speller {
    struct fulltext *index;
    size_t text_count; /* number of texts in the library */
};

static uint32_t count_texts(struct fulltext *f, const char *word)
{
    return (uint32_t)db_run(
        &f->db, "SELECT count(*) FROM texts WHERE texts MATCH ? AND +rowid NOT IN dead", "s", word);
}

/*
 * Replaces the `cut` letters at offset `at` with `middle`, and stores the result in *best if it
 * occurs in more texts.
 */
static void try_edit(struct fulltext *f, struct slice word, size_t at, size_t cut,
                     const char *middle, struct spelling *best)
{
    struct spelling other = {0};
    (void)snprintf(other.correction, sizeof other.correction, "%.*s%s%.*s", (int)at, word.p, middle,
                   (int)(word.n - at - cut), word.p + at + cut);
    if (!slice_equal(word, slice_of(other.correction)))
        other.text_count = count_texts(f, other.correction);
    if (other.text_count > best->text_count)
        *best = other;
}

static bool is_correctable_word(struct slice word)
{
    for (size_t i = 0; i < word.n; i++)
        if (!words_is_letter(word.p[i]))
            return false;
    return word.n >= LETTERS_MIN && word.n <= LETTERS_MAX;
}

static bool is_rare(const struct speller *s, uint32_t texts)
{
    return texts <= 1 + s->text_count / TYPO_RARITY;
}

/*
 * Finds the most common word that differs by one inserted, deleted or replaced letter, or by two
 * swapped ones.
 */
static bool find_similar_word(const struct speller *s, struct slice word, uint32_t texts,
                              struct spelling *out)
{
    struct fulltext *f = s->index;
    struct spelling best = {0};
    if (!is_correctable_word(word) || !is_rare(s, texts))
        return false;
    for (size_t i = 0; i <= word.n && db_can_continue(&f->db); i++) {
        for (char letter[] = "a"; *letter <= 'z'; ++*letter) {
            try_edit(f, word, i, 0, letter, &best);
            if (i < word.n)
                try_edit(f, word, i, 1, letter, &best);
        }
        if (i < word.n && word.n > LETTERS_MIN)
            try_edit(f, word, i, 1, "", &best);
        if (i + 1 < word.n)
            try_edit(f, word, i, 2, (char[]){word.p[i + 1], word.p[i], '\0'}, &best);
    }
    if (best.text_count <= s->text_count / WORD_RARITY ||
        best.text_count < FREQUENCY_RATIO_MIN * texts)
        return false;
    *out = best;
    return true;
}

static bool find_american_spelling(struct fulltext *f, const char *word, struct spelling *out)
{
    char american[QUERY_BYTES_MAX + 1];
    if (!query_americanize(word, american))
        return false;
    const uint32_t texts = count_texts(f, american);
    if (texts == 0 || texts <= count_texts(f, word))
        return false;
    out->text_count = texts;
    (void)text_sanitise(out->correction, sizeof out->correction, slice_of(american));
    return true;
}

/*
 * Handles a multi-word term that matches no text as a phrase. Corrects one of its words, or else
 * proposes splitting it into separate terms.
 */
static void check_multiword_term(const struct speller *s, const char *words, struct spelling *out)
{
    struct fulltext *f = s->index;
    size_t tries = 0;
    (void)text_sanitise(out->correction, sizeof out->correction, slice_of(words));
    for (struct slice rest = slice_of(words); rest.p != NULL && tries < 2;) {
        const struct slice word = slice_split(rest, ' ', &rest);
        char alone[SPELLING_SIZE];
        struct spelling other;
        (void)text_sanitise(alone, sizeof alone, word);
        const uint32_t texts = is_correctable_word(word) ? count_texts(f, alone) : UINT32_MAX;
        if (is_rare(s, texts))
            tries++;
        if (!find_similar_word(s, word, texts, &other))
            continue;
        struct spelling whole = {0};
        char phrase[SPELLING_SIZE + 2];
        (void)snprintf(whole.correction, sizeof whole.correction, "%.*s%.*s%s",
                       (int)(word.p - words), words, LETTERS_MAX + 1, other.correction,
                       word.p + word.n);
        (void)snprintf(phrase, sizeof phrase, "\"%s\"", whole.correction);
        whole.text_count = count_texts(f, phrase);
        for (char *space = whole.correction;
             whole.text_count > 0 && (space = strchr(space, ' ')) != NULL;)
            *space = '-';
        if (whole.text_count > out->text_count)
            *out = whole;
    }
}

/* Does the term look like a typo? A text that uses a word on purpose tends to repeat it. */
static bool may_be_typo(struct term_use use)
{
    return use.text_count == 0 || use.occurrence_count < 2 * use.text_count;
}

void spelling_check(struct fulltext *f, const struct search_query *q, size_t term,
                    struct term_use use, struct scores *scores)
{
    const struct speller s = {f, scores->searched_rfcs.count};
    struct spelling *out = &scores->spellings[term];
    const char *words = query_form_words(q, term);
    *out = (struct spelling){.text_count = use.text_count};
    if (q->terms[term].is_quoted || q->forms[term].is_prefix || strlen(words) + 1 >= SPELLING_SIZE)
        return;
    if (q->forms[term].word_count > 1) {
        if (use.text_count == 0)
            check_multiword_term(&s, words, out);
    } else if (!find_american_spelling(f, words, out) && may_be_typo(use)) {
        (void)find_similar_word(&s, slice_of(words), use.text_count, out);
    }
}
