/* How the usual name of an RFC affects the order of the hits (docs/SEARCH.md, "Subjects"). */
#include "../../support/test.h"

#include "p2pdi/lookup/query/rank.h"
#include "p2pdi/lookup/results/hit_updates.h"

#include <stdlib.h>

/* Ranks RFCs 1 and 2, of which the second may update the first. Returns the RFC that comes first. */
static uint32_t first_of(const char *words, struct score one, struct score two, bool is_update)
{
    const struct lineage none = {.count = 0};
    struct scores library = {0};
    struct search_hit hits[2] = {0};
    struct search_results results = {.hits = hits, .count = 2};
    struct ranking ranking = {.query = &results.query, .lineage = &none};
    one.rfc = 1;
    two.rfc = 2;
    assert_int_equal(query_parse(slice_of(words), &results.query), DI_OK);
    assert_true(number_set_parse(&library.searched_rfcs, SLICE("1-2")));
    assert_true(scores_add(&library, one) && scores_add(&library, two));
    assert_int_equal(rank_rfcs(&library, 1, &ranking), DI_OK);
    assert_int_equal(ranking.count, 2);
    for (size_t i = 0; i < 2; i++) {
        hits[i].rfc = ranking.ranked[i].rfc;
        if (is_update && hits[i].rfc == 1) {
            hits[i].updaters = (struct rfc_relatives){.rfcs = {2}, .count = 1};
            hit_insert_update(hits[i].sections, 0,
                              (struct hit_update){.rfc = 2, .is_change = true});
        }
    }
    hit_updates_apply(&results, &ranking);
    free(ranking.ranked);
    scores_fini(&library);
    return hits[0].rfc;
}

TEST(a_usual_name_needs_two_citing_texts_and_a_tenth_of_all)
{
    assert_true(rank_is_usual_name(&(struct citation_counts){.with_all_terms = 2}, 20));
    assert_false(rank_is_usual_name(&(struct citation_counts){.with_all_terms = 2}, 21));
    assert_false(rank_is_usual_name(&(struct citation_counts){.with_all_terms = 1}, 1));
}

TEST(a_usual_name_of_one_word_outweighs_a_heading)
{
    const struct score named = {
        .text_score = 12000, .cited_count = 100, .citations.with_all_terms = 20};
    const struct score rarely_named = {
        .text_score = 12000, .cited_count = 300, .citations.with_all_terms = 20};
    const struct score heading = {.text_score = 24000};
    assert_int_equal(first_of("doves", named, heading, false), 1);
    assert_int_equal(first_of("doves", rarely_named, heading, false), 2);
    assert_int_equal(first_of("grey doves", named, heading, false), 2);
    assert_int_equal(first_of("grey-doves", named, heading, false), 2);
    assert_int_equal(first_of("\"doves\"", named, heading, false), 2);
    assert_int_equal(first_of("what are doves", named, heading, false), 2);
}

TEST(an_update_does_not_displace_an_rfc_that_is_searched_by_its_usual_name)
{
    const struct score named = {
        .text_score = 20000, .cited_count = 100, .citations.with_all_terms = 20};
    const struct score rarely_named = {
        .text_score = 20000, .cited_count = 300, .citations.with_all_terms = 20};
    const struct score update = {.text_score = 21000};
    assert_int_equal(first_of("avian post system", named, update, true), 1);
    assert_int_equal(first_of("avian post system", rarely_named, update, true), 2);
}
