/*
 * Adds the variants of a term: split, joined, singular or plural, British or American. Most
 * variants are not real words, and cost one lookup in the index. Pure.
 */
#include "p2pdi/lookup/query/forms.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/lookup/cards/words.h"

#include <stdio.h>
#include <string.h>

#define WORD_MAX 40 /* bytes; a longer term has no other forms */
#define FORM_SIZE (2 * WORD_MAX + 16)
#define STEM_MIN 4
#define PART_MIN 3 /* minimum letters on each side of a split, or before a suffix */

void query_add_form(struct search_query *q, const char *words, unsigned terms, bool is_prefix)
{
    size_t size = strlen(words) + 1;
    unsigned length = 1;
    if (q->form_count == QUERY_FORMS_MAX || size > sizeof q->word_pool - q->pool_bytes)
        return;
    for (const char *p = words; *p != '\0'; p++)
        if (*p == ' ')
            length++;
    q->forms[q->form_count++] =
        (struct query_form){(uint16_t)q->pool_bytes, (uint16_t)terms, (uint8_t)length, is_prefix};
    memcpy(q->word_pool + q->pool_bytes, words, size);
    q->pool_bytes += size;
}

/* Adds a copy of `words` as a form, with the `cut` bytes at offset `at` replaced by `middle`. */
static void add_edited_form(struct search_query *q, unsigned terms, const char *words, size_t at,
                            size_t cut, const char *middle)
{
    char form[FORM_SIZE];
    (void)snprintf(form, sizeof form, "%.*s%s%s", (int)at, words, middle, words + at + cut);
    for (size_t i = 0; i < q->form_count; i++)
        if (q->forms[i].terms == terms && strcmp(query_form_words(q, i), form) == 0)
            return;
    query_add_form(q, form, terms, false);
}

static bool may_have_variants(const struct search_query *q, size_t term)
{
    return !q->terms[term].is_quoted && !q->forms[term].is_prefix &&
           strlen(query_form_words(q, term)) <= WORD_MAX;
}

/*
 * Adds the form without spaces: "email" for "e-mail", "TLS1.3" for "TLS 1.3". Digits are not
 * joined: "1.3" is not "13".
 */
static void add_joined_form(struct search_query *q, unsigned terms, const char *words)
{
    char form[FORM_SIZE];
    size_t len = 0;
    for (const char *p = words; *p != '\0'; p++)
        if (*p != ' ' || (text_is_digit(p[-1]) && text_is_digit(p[1])))
            form[len++] = *p;
    form[len] = '\0';
    if (len < strlen(words))
        add_edited_form(q, terms, form, 0, 0, "");
}

/*
 * Adds forms that separate the number from the name: "HTTP/3" for "http3", "TLS 1.3" for "TLSv1.3"
 * and "tls13", "UUID version 7" for "UUIDv7".
 */
static void add_split_number_forms(struct search_query *q, unsigned terms, const char *words)
{
    for (size_t i = 1; words[i] != '\0'; i++) {
        if (text_is_digit(words[i - 1]) && words_is_letter(words[i]))
            add_edited_form(q, terms, words, i, 0, " ");
        if (!words_is_letter(words[i - 1]) || !text_is_digit(words[i]))
            continue;
        add_edited_form(q, terms, words, i, 0, " ");
        if (i > PART_MIN && words[i - 1] == 'v' && words[i - 2] != ' ') {
            add_edited_form(q, terms, words, i - 1, 1, " ");
            add_edited_form(q, terms, words, i - 1, 1, " version ");
        }
        if (text_is_digit(words[i + 1]) && words[i + 2] == '\0')
            add_edited_form(q, terms, words, i, 1, (char[]){' ', words[i], ' ', '\0'});
    }
}

/*
 * Adds the forms "172.16/12" and "172.16.0.0" for "172.16.0.0/12". Skips an address that begins
 * with 0, which would match too many texts.
 */
static void add_address_forms(struct search_query *q, size_t term)
{
    const char *words = query_form_words(q, term), *last = strrchr(words, ' ');
    if (q->forms[term].word_count != 5 || *words == '0' ||
        words[strspn(words, "0123456789 ")] != '\0')
        return;
    const size_t end = (size_t)(last - words), second = strcspn(words, " ") + 1;
    add_edited_form(q, 1U << term, words, end, strlen(last), "");
    for (size_t at = end; at > second + 2 && memcmp(words + at - 2, " 0", 2) == 0; at -= 2)
        add_edited_form(q, 1U << term, words, at - 2, end - at + 2, "");
}

static bool is_one_word(const char *words)
{
    while (words_is_letter(*words))
        words++;
    return *words == '\0';
}

static bool ends_with(const char *words, const char *end)
{
    size_t len = strlen(words), end_len = strlen(end);
    return len >= end_len && strcmp(words + len - end_len, end) == 0;
}

/* Adds the plural of a singular, and vice versa. */
static void add_plural_or_singular(struct search_query *q, unsigned terms, const char *words)
{
    static const char *const endings[][2] = {{"ies", "y"},   {"sses", "ss"}, {"xes", "x"},
                                             {"ss", "sses"}, {"s", ""},      {"ey", "eys"},
                                             {"ay", "ays"},  {"y", "ies"},   {"", "s"}};
    size_t len = strlen(words), i = 0;
    while (!ends_with(words, endings[i][0]))
        i++;
    size_t cut = strlen(endings[i][0]);
    /* "HTTPS" and "DNS" are not plurals: a real stem has a vowel. */
    if (len - cut >= PART_MIN && strcspn(words, "aeiou") < len - cut && is_one_word(words))
        add_edited_form(q, terms, words, len - cut, cut, endings[i][1]);
}

enum english { BRITISH, AMERICAN };

static const char *const spellings[][2] = {
    {"isa", "iza"}, {"ise", "ize"},   {"isi", "izi"},    {"yse", "yze"},  {"our", "or"},
    {"tre", "ter"}, {"ence", "ense"}, {"lling", "ling"}, {"lled", "led"}, {"ogue", "og"}};

static bool convert_spelling(const char *word, enum english from, char out[QUERY_BYTES_MAX + 1])
{
    if (strlen(word) <= PART_MIN || strlen(word) > WORD_MAX || !is_one_word(word))
        return false;
    for (size_t i = 0; i < ARRAY_COUNT(spellings); i++) {
        const char *at = strstr(word + PART_MIN, spellings[i][from]);
        if (at != NULL) {
            (void)snprintf(out, QUERY_BYTES_MAX + 1, "%.*s%s%s", (int)(at - word), word,
                           spellings[i][from == BRITISH ? AMERICAN : BRITISH],
                           at + strlen(spellings[i][from]));
            return true;
        }
    }
    return false;
}

bool query_americanize(const char *word, char out[QUERY_BYTES_MAX + 1])
{
    return convert_spelling(word, BRITISH, out);
}

static void add_likely_variants(struct search_query *q, size_t term)
{
    const char *words = query_form_words(q, term);
    char other[QUERY_BYTES_MAX + 1];
    add_joined_form(q, 1U << term, words);
    if (words_is_letter(*words))
        add_split_number_forms(q, 1U << term, words);
    else
        add_address_forms(q, term);
    add_plural_or_singular(q, 1U << term, words);
    if (convert_spelling(words, BRITISH, other) || convert_spelling(words, AMERICAN, other))
        add_edited_form(q, 1U << term, other, 0, 0, "");
    if (q->terms[term].skipped_word_count == 0 && term != 0 && may_have_variants(q, term - 1)) {
        (void)snprintf(other, sizeof other, "%.*s %.*s", WORD_MAX, query_form_words(q, term - 1),
                       WORD_MAX, words);
        add_joined_form(q, 3U << (term - 1), other);
    }
}

/* Adds each way to split a word in two, so that "jsonpatch" finds "JSON Patch". */
static void add_split_forms(struct search_query *q, size_t term)
{
    const char *words = query_form_words(q, term);
    for (size_t i = PART_MIN; is_one_word(words) && i + PART_MIN <= strlen(words); i++)
        add_edited_form(q, 1U << term, words, i, 0, " ");
}

void query_add_variants(struct search_query *q)
{
    for (size_t i = 0; i < q->term_count; i++)
        if (may_have_variants(q, i))
            add_likely_variants(q, i);
    /* Add the splits last: there are many, and they must not crowd out the likelier forms. */
    for (size_t i = 0; i < q->term_count; i++)
        if (may_have_variants(q, i))
            add_split_forms(q, i);
}

void query_stem(struct search_query *q)
{
    static const char *const endings[] = {"ing", "ed", "es", "e", "s", ""};
    for (size_t i = 0; i < q->term_count; i++) {
        char *words = q->word_pool + q->forms[i].pool_offset;
        size_t k = 0;
        while (!ends_with(words, endings[k]))
            k++;
        const size_t len = strlen(words) - strlen(endings[k]);
        if (may_have_variants(q, i) && is_one_word(words) && len >= STEM_MIN) {
            words[len] = '\0';
            q->forms[i].is_prefix = true;
        }
    }
}
