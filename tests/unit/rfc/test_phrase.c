/* Typed words and the sentences of hits are found however the lines are broken. */

#include "../../support/test.h"

#include <string.h>

#include "p2pdi/rfc/text/phrase.h"

#define TEXT                                                                                       \
    "   A keeper feeds the birds at noon.  A keeper feeds the birds at\n"                          \
    "   night, e.g. Owls, with sun-\n"                                                             \
    "   dried mice.  They like it\n"                                                               \
    "\n"                                                                                           \
    "   |  Note: hawks\n"                                                                          \
    "   |  do not.\n"                                                                              \
    "\n"                                                                                           \
    "   meal = grain / mouse ; or both\n"                                                          \
    "          / worm\n"

TEST(words_and_sentences_are_found_across_lines)
{
    static const struct {
        bool is_hit;
        const char *words;
        struct rfc_phrase at; /* all zero: nowhere */
    } cases[] = {
        {false, "NOON. a", {0, 31, 0, 39}},
        {false, "at  night", {0, 63, 1, 8}},
        {false, "sun-dried", {1, 26, 2, 8}},
        {false, "hawks do", {4, 12, 5, 8}},
        {false, "worm ", {8, 12, 8, 16}},
        {false, "atnight", {0}},
        {false, "worm x", {0}},
        {true, "A keeper feeds the birds at ni", {0, 38, 2, 14}},
        {true, "...birds at noon. A...", {0, 22, 0, 36}},
        {true, "They like it | Note: hawks | do", {2, 16, 2, 28}},
        {true, "meal = grain / mouse / worm", {7, 3, 8, 16}},
        {true, "A keeper sleeps", {0}},
        {true, "...", {0}},
    };
    struct rfc_text *t = NULL;

    assert_int_equal(rfc_text_new_lines(SLICE(TEXT), &t), DI_OK);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct slice words = slice_of(cases[i].words);
        struct rfc_phrase p = {0};
        bool is_found = cases[i].is_hit && rfc_phrase_find_hit(t, 0, t->count, words, &p);

        for (size_t line = 0; !cases[i].is_hit && !is_found && line < t->count; line++)
            is_found = rfc_phrase_find(t, line, 0, words, &p);
        if (is_found ? memcmp(&p, &cases[i].at, sizeof(p)) != 0 : cases[i].at.to != 0)
            fail_msg("%s: %zu,%zu to %zu,%zu", words.p, p.line, p.from, p.last_line, p.to);
    }
    rfc_text_free(t);
}
