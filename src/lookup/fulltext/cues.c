/* Finds the cues in the wording of a sentence, and weighs all cues. Pure. */
#include "cues.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/extract/definitions.h"
#include "p2pdi/rfc/extract/requirements.h"

#include <pthread.h>
#include <string.h>

#define LETTERS_MAX 12 /* this many letters fit in a key */
#define LETTER_BITS 5
#define SLOTS 509 /* a prime, several times the number of listed words */

/* The classes of words that are cues. No word is in two classes. */
// clang-format off
#define WORD_CLASS_MAP(X)                                                                          \
    X(NUMBER, "zero two three four five six seven eight nine ten eleven twelve fifteen sixteen "   \
              "twenty thirty forty fifty sixty seventy eighty ninety hundred thousand million")    \
    X(ONE, "one") /* a number only before a unit */                                                \
    /* After these words, a number is a label or counts known things, as in "the two ends". */     \
    X(LABEL, "figure rfc section sections step table the these those version")                     \
    X(UNIT, "bit bits byte bytes octet octets character characters ms millisecond milliseconds "   \
            "second seconds minute minutes hour hours day days week weeks month months year years")\
    X(LIMIT, "default exceed greater larger least less limit limited longer maximum minimum more " \
             "most shorter up")                                                                    \
    X(DENIAL, "cannot neither never no not only")                                                  \
    X(CONDITION, "if unless when")                                                                 \
    X(MODAL, "must shall should")                                                                  \
    X(EXAMPLE, "example examples")
// clang-format on

enum word_class {
    WORD_OTHER,
#define X(name, words) WORD_##name,
    WORD_CLASS_MAP(X)
#undef X
        WORD_CLASS_COUNT
};

/* A hash table of the listed words, since a question classifies some 30,000 words. */
static struct word_slot {
    uint64_t key; /* 0: the slot is free */
    enum word_class class;
} slots[SLOTS];
static pthread_once_t slots_once = PTHREAD_ONCE_INIT;

/*
 * Consumes a word, which a hyphen also ends: "96-bit" is a number and a unit. Returns the letters
 * with which it begins as a key, or 0 if there are none or too many.
 */
static uint64_t next_key(struct slice *rest)
{
    const char *p = rest->p, *const end = p + rest->n;
    uint64_t key = 0;
    for (unsigned letter; p < end && (letter = ((unsigned char)*p | 0x20U) - 'a') < 26; p++)
        key = key << LETTER_BITS | (letter + 1);
    if (p - rest->p > LETTERS_MAX)
        key = 0;
    while (p < end && (unsigned char)*p > ' ' && *p != '-')
        p++;
    if (p < end)
        p++;
    *rest = (struct slice){p, (size_t)(end - p)};
    return key;
}

static struct word_slot *find_slot(uint64_t key)
{
    size_t i = key % SLOTS;
    while (slots[i].key != 0 && slots[i].key != key)
        i = (i + 1) % SLOTS;
    return &slots[i];
}

static void fill_slots(void)
{
    static const char *const lists[] = {
#define X(name, words) [WORD_##name] = (words),
        WORD_CLASS_MAP(X)
#undef X
    };
    for (enum word_class c = WORD_OTHER + 1; c < WORD_CLASS_COUNT; c++)
        for (struct slice rest = slice_of(lists[c]); rest.n > 0;) {
            const uint64_t key = next_key(&rest);
            *find_slot(key) = (struct word_slot){key, c};
        }
}

static enum word_class next_class(struct slice *rest)
{
    if (*rest->p == '(')
        *rest = (struct slice){rest->p + 1, rest->n - 1};
    const char *const word = rest->p;
    const uint64_t key = next_key(rest);
    if (!text_is_digit(*word))
        return find_slot(key)->class;
    /* A punctuation mark and a space may follow: "65,535. " is a number, but "4.2.1 " is not. */
    return word + strspn(word, "0123456789,") + 2 >= rest->p ? WORD_NUMBER : WORD_OTHER;
}

struct wording {
    bool has_class[WORD_CLASS_COUNT];
    bool has_number; /* one that is not a label */
    bool has_number_with_unit;
};

static struct wording read_wording(struct slice text)
{
    struct wording w = {0};
    (void)pthread_once(&slots_once, fill_slots);
    for (enum word_class before = WORD_OTHER; text.n > 0;) {
        const enum word_class class = next_class(&text);
        w.has_class[class] = true;
        if (class == WORD_NUMBER && before != WORD_LABEL)
            w.has_number = true;
        if (class == WORD_UNIT && (before == WORD_NUMBER || before == WORD_ONE))
            w.has_number_with_unit = true;
        before = class;
    }
    return w;
}

static bool has_key_word(struct slice sentence)
{
    char text[HIT_TEXT_SIZE];
    const size_t len = DI_MIN(sentence.n, sizeof text - 1);
    memcpy(text, sentence.p, len);
    text[len] = '\0';
    return rfc_key_word_next(text, text).n > 0;
}

void cues_set_wording(const struct search_query *q, struct slice sentence, float cues[CUE_COUNT])
{
    const struct wording w = read_wording(sentence);
    if (q->asks_amount) {
        cues[CUE_AMOUNT] = w.has_number;
        cues[CUE_UNIT] = w.has_number_with_unit;
        cues[CUE_LIMIT] = w.has_class[WORD_LIMIT];
    }
    if (!q->is_question)
        return;
    cues[CUE_NUMBER] = w.has_number;
    cues[CUE_RULE] = has_key_word(sentence);
    cues[CUE_MODAL] = w.has_class[WORD_MODAL];
    if (w.has_class[WORD_DENIAL] &&
        rfc_kind_match_phrase("are|can|do|does|is|may|must|should|will", q->typed_text) > 0)
        cues[CUE_DENIAL] = 1;
    if (w.has_class[WORD_CONDITION] &&
        read_wording(slice_of(q->typed_text)).has_class[WORD_CONDITION])
        cues[CUE_CONDITION] = 1;
    cues[CUE_EXAMPLE] = w.has_class[WORD_EXAMPLE];
    if (sentence.p[sentence.n - 1] == '.')
        cues[CUE_FULL_STOP] = 1;
}

double cues_score(const float cues[CUE_COUNT])
{
    static const double weights[] = {
#define X(name, weight) weight,
        CUE_MAP(X)
#undef X
    };
    double score = 0;
    for (enum cue c = 0; c < CUE_COUNT; c++)
        score += weights[c] * (double)cues[c];
    return score;
}
