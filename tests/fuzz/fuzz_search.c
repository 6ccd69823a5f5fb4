/* Any bytes as typed words, as the query of a page, and as each of a peer's answers. */
#include "../../src/web/routes.h"

#include "p2pdi/lookup/results/search_json.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_words(struct slice bytes, struct search_query *q)
{
    struct slice found;
    if (query_parse(bytes, q) != DI_OK)
        return;
    for (size_t i = 0; i < q->form_count; i++)
        if (*query_form_words(q, i) == '\0' || strpbrk(query_form_words(q, i), "\"*\n") != NULL)
            abort(); /* FTS5 would read it as syntax */
    struct search_query other = *q;
    (void)query_split_log_terms(&other);
    (void)query_split_multiword_terms(&other);
    if (other.series != RFC_SERIES_NONE)
        (void)query_expand_series(&other, (const uint32_t[]){7, 8}, 2);
    while (query_find_next_term(q, &bytes, &found) != 0)
        if (found.n == 0)
            abort();
}

static void try_scores(struct slice bytes, const struct search_query *q)
{
    struct holdings holdings = {0};
    struct scores scores = {0};
    struct ranking r = {.query = q, .lineage = &holdings.lineage};
    (void)search_json_read_holdings(bytes, &holdings);
    (void)search_json_read_scores(bytes, &scores);
    number_set_add_all(&scores.searched_rfcs, &holdings.rfcs);
    if (rank_rfcs(&scores, 1, &r) == DI_OK && r.count > 0 &&
        !number_set_has(&scores.searched_rfcs, r.ranked->rfc))
        abort();
    free(r.ranked);
    struct search_query respelt = *q;
    (void)rank_respell(&scores, 1, &respelt);
    scores_fini(&scores);
    holdings_fini(&holdings);
}

static void try_facts(struct slice bytes)
{
    struct briefs briefs = {0};
    struct rfc_notes notes = {0};
    (void)search_json_read_briefs(bytes, &briefs);
    for (size_t i = 0; i < briefs.count; i++)
        if (briefs_get(&briefs, briefs.items[i].rfc).rfc != briefs.items[i].rfc)
            abort();
    briefs_fini(&briefs);
    (void)search_json_read_notes(bytes, 1, &notes);
    rfc_notes_fini(&notes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice bytes = {(const char *)data, size};
    struct search_results results;
    struct rfc_info info;
    struct wire_fault fault;
    struct page_request visit;
    struct search_query q;
    try_words(bytes, &q);
    try_scores(bytes, &q);
    try_facts(bytes);
    (void)route_find(SLICE("/search.json"), bytes, &visit, &fault);
    number_set_fini(&visit.rfcs);
    (void)search_json_read_results(bytes, &results);
    for (size_t i = 0; i < results.count; i++)
        for (size_t k = 0; k < results.hits[i].section_count; k++) {
            struct hit_excerpt excerpt;
            hit_join_quotes(&results.hits[i].sections[k], HIT_QUOTES_ALL, &excerpt);
            if (strchr(results.hits[i].sections[k].snippet, '\033') != NULL ||
                strchr(excerpt.text, '\033') != NULL)
                abort();
        }
    free(results.hits);
    if (search_json_read_info(bytes, &info) && strchr(info.card.title, '\033') != NULL)
        abort();
    rfc_info_fini(&info);
    return 0;
}
