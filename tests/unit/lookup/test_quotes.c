/* The quotes that a peer sends for a question (PROTOCOL.md, "Searching"), and how they are joined. */
#include "../../support/test.h"

#include "p2pdi/lookup/results/search_json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads a response with one hit, whose only section has these members. */
static struct hit_section read_section(const char *members)
{
    char json[1000];
    struct search_results results;
    (void)snprintf(json, sizeof json,
                   "{\"hits\":[{\"rfc\":1,\"ranked_by\":3,\"sections\":[{%s}]}]}", members);
    assert_true(search_json_read_results(slice_of(json), &results));
    assert_int_equal(results.hits[0].ranked_section, 0);
    const struct hit_section section = results.hits[0].sections[0];
    free(results.hits);
    return section;
}

static void assert_joined(const struct hit_section *s, unsigned chosen, const char *text,
                          const char *best)
{
    struct hit_excerpt e;
    hit_join_quotes(s, chosen, &e);
    assert_string_equal(e.text, text);
    assert_int_equal(e.best_sentence.len, strlen(best));
    assert_int_equal(strncmp(e.text + e.best_sentence.offset, best, strlen(best)), 0);
}

TEST(a_gap_stands_wherever_a_sentence_is_left_out)
{
    const struct hit_section s =
        read_section("\"quotes\":[{\"sentence\":\"One.\",\"score\":2,\"adjacent\":true},"
                     "{\"sentence\":\"Two.\",\"score\":9,\"adjacent\":true},"
                     "{\"sentence\":\"Three.\",\"score\":1,\"adjacent\":true},"
                     "{\"sentence\":\"Nine.\",\"score\":5}]");
    assert_joined(&s, HIT_QUOTES_ALL, "One. Two. Three. [...] Nine.", "Two.");
    assert_joined(&s, 1 | 4, "One. [...] Three.", "One.");
    assert_joined(&s, 4 | 8, "Three. [...] Nine.", "Nine.");
}

TEST(a_section_without_usable_quotes_shows_its_text)
{
    static const char *const cases[][3] = {
        {"\"text\":\"One. Two.\",\"best\":[5,4,7]", "One. Two.", "Two."},
        {"\"text\":\"One.\",\"quotes\":[7,{\"score\":1},{\"sentence\":\"\"}]", "One.", ""},
        /* The sentence would end in the middle of a character. */
        {"\"text\":\"Café.\",\"best\":[0,4,7]", "Café.", ""}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct hit_section s = read_section(cases[i][0]);
        assert_joined(&s, HIT_QUOTES_ALL, cases[i][1], cases[i][2]);
    }
}
