/* Matches the patterns of commands and filters against RFC numbers, titles and authors. Pure. */
#include "p2pdi/rfc/cite/pattern.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/user_text.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Does the title contain the word? "*" matches any text, but a number such as "86*" never matches. */
static bool has_word(const char *title, struct slice word)
{
    if (word.p[0] >= '0' && word.p[0] <= '9' && memchr(word.p, '*', word.n) != NULL)
        return false;
    /* A NUL would make the comparison run past the title's end. */
    if (memchr(word.p, '\0', word.n) != NULL)
        return false;
    while (word.p != NULL) {
        struct slice part = slice_split(word, '*', &word);
        while (part.n > 0 && strncasecmp(title, part.p, part.n) != 0)
            if (*title++ == '\0')
                return false;
        title += part.n;
    }
    return true;
}

/*
 * Is the pattern a bound such as ">8645" or "<= 100"? If so, sets *holds to whether `rfc` satisfies
 * it.
 */
static bool is_comparison(struct slice pattern, uint32_t rfc, bool *holds)
{
    uint32_t bound = 0;

    pattern = user_text_trim(pattern);
    bool is_above = user_text_skip(&pattern, ">") == 1;
    if (!is_above && user_text_skip(&pattern, "<") != 1)
        return false;
    bool may_equal = user_text_skip(&pattern, "=") == 1;
    if (!text_parse_u32(user_text_trim(pattern), UINT32_MAX, &bound))
        return false;
    *holds = rfc == bound ? may_equal : is_above == (rfc > bound);
    return true;
}

/* Does the pattern consist only of numbers and ranges? Sets *inside if they include `rfc`. */
static bool is_number_list(struct slice pattern, uint32_t rfc, bool *inside)
{
    struct rfc_range r;
    struct slice word;
    size_t count = 0;

    *inside = false;
    for (;; count++) {
        enum rfc_set_part part = rfc_set_next(&pattern, UINT32_MAX, &r, &word);
        if (part != RFC_SET_RANGE)
            return part == RFC_SET_END && count > 0;
        *inside = *inside || (rfc >= r.first && rfc <= r.last);
    }
}

/* Skips the word "title" if other words follow it. */
static bool skip_title_keyword(struct slice *pattern)
{
    struct slice rest = *pattern;

    user_text_skip(&rest, USER_TEXT_SPACES);
    if (!user_text_consume(&rest, "title"))
        return false;
    user_text_skip(&rest, ": ");
    struct slice others = rest;
    if (user_text_next_word(&others).n == 0)
        return false;
    *pattern = rest;
    return true;
}

static bool selects_numbers(struct slice *pattern, uint32_t rfc, bool *inside)
{
    return !skip_title_keyword(pattern) &&
           (is_comparison(*pattern, rfc, inside) || is_number_list(*pattern, rfc, inside));
}

bool pattern_matches(struct slice pattern, uint32_t rfc, const char *title)
{
    char plain_pattern[USER_TEXT_PLAIN_SIZE], plain_title[USER_TEXT_PLAIN_SIZE];
    bool inside = false;

    if (selects_numbers(&pattern, rfc, &inside))
        return inside;
    pattern = user_text_unaccent(pattern, plain_pattern);
    title = user_text_unaccent(slice_of(title), plain_title).p;
    for (struct slice word = user_text_next_word(&pattern); word.n > 0;
         word = user_text_next_word(&pattern))
        if (!has_word(title, word))
            return false;
    return true;
}

static bool is_letter(char c)
{
    return (text_lower(c) >= 'a' && text_lower(c) <= 'z') || (unsigned char)c >= 0x80;
}

/* Are adjacent characters part of one word? A word is a run of letters or a run of digits. */
static bool are_in_same_word(char a, char b)
{
    return is_letter(a) ? is_letter(b) : text_is_digit(a) && text_is_digit(b);
}

static enum pattern_grade grade_word(const char *title, struct slice word)
{
    enum pattern_grade best = PATTERN_SUBSTRING;

    for (const char *at = title; *at != '\0'; at++) {
        if (strncasecmp(at, word.p, word.n) != 0 || (at > title && are_in_same_word(at[-1], *at)))
            continue;
        const char *last = at + word.n - 1;
        if (last[1] == 's')
            last++;
        if (!are_in_same_word(*last, last[1]))
            return PATTERN_WHOLE;
        best = PATTERN_PREFIX;
    }
    return best;
}

enum pattern_grade pattern_grade(struct slice pattern, uint32_t rfc, const char *title)
{
    enum pattern_grade worst = PATTERN_WHOLE;
    char plain_pattern[USER_TEXT_PLAIN_SIZE], plain_title[USER_TEXT_PLAIN_SIZE];
    bool inside = false;

    if (selects_numbers(&pattern, rfc, &inside))
        return worst;
    pattern = user_text_unaccent(pattern, plain_pattern);
    title = user_text_unaccent(slice_of(title), plain_title).p;
    for (struct slice word = user_text_next_word(&pattern); word.n > 0;
         word = user_text_next_word(&pattern)) {
        if (memchr(word.p, '*', word.n) != NULL || memchr(word.p, '\0', word.n) != NULL)
            continue;
        const enum pattern_grade grade = grade_word(title, word);
        if (grade > worst)
            worst = grade;
    }
    return worst;
}

/* Consumes the next run of letters. Returns an empty slice at the end. */
static struct slice next_letters(struct slice *rest)
{
    while (rest->n > 0 && !is_letter(*rest->p))
        *rest = (struct slice){rest->p + 1, rest->n - 1};

    struct slice word = {rest->p, 0};

    for (; rest->n > 0 && is_letter(*rest->p); rest->p++, rest->n--)
        word.n++;
    return word;
}

/* Is it a necessary part of a surname, unlike an initial or the "van" that people may omit? */
static bool is_capitalised_word(struct slice word)
{
    return word.n > 1 && text_lower(*word.p) != *word.p;
}

static size_t count_capitalised_words(struct slice name)
{
    size_t count = 0;

    for (struct slice word = next_letters(&name); word.n > 0; word = next_letters(&name))
        if (is_capitalised_word(word))
            count++;
    return count;
}

/*
 * Does each typed word match a word or an initial of the author's name? One must match a whole
 * word. A given name may follow only the whole surname: "De Schepper" is not S. De Cnodder.
 */
static bool matches_author_name(struct slice typed, struct slice author)
{
    size_t capitalised_count = 0;
    bool has_surname = false;

    for (struct slice word = next_letters(&typed); word.n > 0; word = next_letters(&typed)) {
        const bool may_be_given =
            !has_surname || word.n == 1 || capitalised_count >= count_capitalised_words(author);
        struct slice rest = author;
        bool is_found = false;

        for (struct slice part = next_letters(&rest); part.n > 0; part = next_letters(&rest)) {
            const size_t length = part.n == 1 && may_be_given ? 1 : word.n;
            const bool fits = slice_equal_nocase(part, (struct slice){word.p, length});

            has_surname |= fits && part.n > 1;
            if (fits && is_capitalised_word(part))
                capitalised_count++;
            is_found |= fits;
        }
        if (!is_found)
            return false;
    }
    return has_surname;
}

static bool is_among_authors(struct slice name, struct slice authors)
{
    char plain_name[USER_TEXT_PLAIN_SIZE], plain_author[USER_TEXT_PLAIN_SIZE];

    name = user_text_unaccent(name, plain_name);
    for (struct slice rest = authors; rest.p != NULL;) {
        const struct slice author =
            user_text_unaccent(slice_trim(slice_split(rest, ',', &rest)), plain_author);

        if (!slice_equal(author, SLICE("Ed.")) && matches_author_name(name, author))
            return true;
    }
    return false;
}

/* Writes each umlaut as two letters, since the index spells some names in both ways. */
static struct slice spell_out_umlauts(struct slice text, char out[USER_TEXT_PLAIN_SIZE])
{
    /* Each takes two bytes in UTF-8. The last is a combining diaeresis. */
    static const char *const pairs[][2] = {{"ä", "ae"}, {"ö", "oe"}, {"ø", "oe"},
                                           {"ü", "ue"}, {"Ä", "Ae"}, {"Ö", "Oe"},
                                           {"Ø", "Oe"}, {"Ü", "Ue"}, {"\u0308", "e"}};

    (void)text_sanitise(out, USER_TEXT_PLAIN_SIZE, text);
    for (size_t i = 0; i < ARRAY_COUNT(pairs); i++) {
        const size_t n = strlen(pairs[i][1]);

        for (char *at = out; (at = strstr(at, pairs[i][0])) != NULL;) {
            memmove(at + n, at + 2, strlen(at + 2) + 1);
            memcpy(at, pairs[i][1], n);
        }
    }
    return slice_of(out);
}

static bool is_ascii(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if ((unsigned char)text.p[i] >= 0x80)
            return false;
    return true;
}

bool pattern_matches_author(struct slice name, const char *authors)
{
    const struct slice all = slice_of(authors);
    char long_name[USER_TEXT_PLAIN_SIZE], long_authors[USER_TEXT_PLAIN_SIZE];

    if (is_among_authors(name, all))
        return true;
    if (is_ascii(name) && is_ascii(all)) /* no other spelling */
        return false;
    return is_among_authors(spell_out_umlauts(name, long_name),
                            spell_out_umlauts(all, long_authors));
}

struct slice pattern_from_argument(struct slice typed)
{
    struct slice rest = typed, word = user_text_next_word(&rest);

    if (user_text_equals(word, "all")) {
        word = user_text_next_word(&rest);
        if (user_text_equals(word, "rfcs"))
            word = user_text_next_word(&rest);
    }
    return word.n == 0 ? SLICE("") : slice_trim(typed);
}

bool pattern_selects_missing(struct slice pattern)
{
    return user_text_equals(user_text_next_word(&pattern), "missing") &&
           user_text_next_word(&pattern).n == 0;
}

bool pattern_explain_no_match(struct slice pattern, char why[RFC_SET_WHY_SIZE])
{
    bool numbers = false, words = false;
    enum rfc_set_part part = RFC_SET_END;
    struct rfc_range r;
    struct slice word;

    if (skip_title_keyword(&pattern))
        return false;
    if (pattern_selects_missing(pattern)) {
        snprintf(why, RFC_SET_WHY_SIZE,
                 "listing missing RFCs requires a peer; run p2pdi peer -c 'rfcquery; index "
                 "missing' with the same options");
        return true;
    }
    while ((part = rfc_set_next(&pattern, UINT32_MAX, &r, &word)) != RFC_SET_END) {
        if (part == RFC_SET_WORD && rfc_set_explain_invalid(word, why))
            return true;
        numbers = numbers || part == RFC_SET_RANGE;
        words = words || part != RFC_SET_RANGE;
    }
    if (numbers && words)
        snprintf(why, RFC_SET_WHY_SIZE,
                 "a mix of numbers and words is treated as a title search; to select RFCs by "
                 "number, omit the words");
    return numbers && words;
}
