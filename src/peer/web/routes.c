/* The pages: their paths and parameters, and what they say. Workers and the thread "web". */
#include "routes.h"

#include "p2pdi/common/base/json.h"
#include "p2pdi/library/search/search_json.h"

#include <stdlib.h>
#include <string.h>

#define VALUE_SIZE 1024

static void end_object(struct buf *out)
{
    json_object_end(out);
    buf_append_char(out, '\n');
}

static enum di_err write_holdings(const struct visit *v, const struct page_source *from,
                                  struct buf *out)
{
    struct number_set held = {0};
    (void)v;
    fulltext_held(from->search.fulltext, &held);
    json_object_begin(out, NULL);
    search_json_holdings(out, &held, cards_lineage(from->search.cards), from->is_indexing);
    end_object(out);
    number_set_fini(&held);
    return search_status(&from->search);
}

static enum di_err write_scores(const struct visit *v, const struct page_source *from,
                                struct buf *out)
{
    struct scores scores = {0};
    fulltext_scores(from->search.fulltext, &v->request.query, &scores);
    json_object_begin(out, NULL);
    search_json_scores(out, &scores);
    end_object(out);
    scores_fini(&scores);
    return search_status(&from->search);
}

static enum di_err write_search(const struct visit *v, const struct page_source *from,
                                struct buf *out)
{
    struct search_results results;
    enum di_err err = v->rfcs.count > 0
                          ? search_describe(&from->search, &v->request.query, &v->rfcs, &results)
                          : search_find(&from->search, &v->request, &results);
    json_object_begin(out, NULL);
    json_bool(out, "indexing", from->is_indexing);
    search_json_results(out, &v->request.query, &results);
    end_object(out);
    free(results.hits);
    return err;
}

static enum di_err write_info(const struct visit *v, const struct page_source *from,
                              struct buf *out)
{
    struct rfc_info info;
    enum di_err err = search_info(&from->search, v->rfc, &info);
    json_object_begin(out, NULL);
    search_json_info(out, &info);
    end_object(out);
    rfc_info_fini(&info);
    return err;
}

static const struct route routes[] = {
    {"/holdings.json", NULL, "application/json", false, write_holdings},
    {"/scores.json", NULL, "application/json", true, write_scores},
    {"/search.json", NULL, "application/json", true, write_search},
    {"/info/", ".json", "application/json", false, write_info},
};

static bool matches(const struct route *r, struct slice path, uint32_t *rfc)
{
    if (r->after == NULL)
        return slice_equal(path, slice_of(r->before));
    size_t before = strlen(r->before), after = strlen(r->after);
    return path.n > before + after && memcmp(path.p, r->before, before) == 0 &&
           memcmp(path.p + path.n - after, r->after, after) == 0 &&
           text_parse_u32((struct slice){path.p + before, path.n - before - after}, RFC_NUMBER_MAX,
                          rfc);
}

/* Returns what is wrong; NULL: nothing. Unknown parameters are ignored. */
static const char *read_parameter(struct slice name, struct slice value, struct visit *v)
{
    uint32_t limit = 0;
    if (slice_equal(name, SLICE("q")) && query_parse(value, &v->request.query) != DI_OK)
        return "q has more than 256 bytes";
    if (slice_equal(name, SLICE("current")))
        v->request.only_current = !slice_equal(value, SLICE("0"));
    if (slice_equal(name, SLICE("rfcs")) &&
        (v->rfcs.count > 0 || !number_set_parse(&v->rfcs, value) ||
         v->rfcs.count > SEARCH_LIMIT_MAX))
        return "rfcs needs at most 100 numbers in ascending order";
    if (!slice_equal(name, SLICE("limit")))
        return NULL;
    if (!text_parse_u32(value, SEARCH_LIMIT_MAX, &limit) || limit == 0)
        return "limit needs a number from 1 to 100";
    v->request.limit = limit;
    return NULL;
}

bool route_find(struct slice path, struct slice query, struct visit *v, struct wire_fault *fault)
{
    *v = (struct visit){.request.limit = SEARCH_LIMIT_DEFAULT};
    fault->status = 0;
    for (size_t i = 0; i < sizeof routes / sizeof routes[0] && v->route == NULL; i++)
        if (matches(&routes[i], path, &v->rfc))
            v->route = &routes[i];
    if (v->route == NULL || !v->route->has_words)
        return v->route != NULL;
    while (query.p != NULL && fault->status == 0) {
        char decoded[VALUE_SIZE];
        struct slice value, name = slice_split(slice_split(query, '&', &query), '=', &value);
        if (!wire_decode_percent(value, true, decoded, sizeof decoded, &value)) {
            wire_fault_set(fault, 414, "a parameter is too long");
            break;
        }
        const char *wrong = read_parameter(name, value, v);
        if (wrong != NULL)
            wire_fault_set(fault, slice_equal(name, SLICE("q")) ? 414 : 400, "%s", wrong);
    }
    if (fault->status == 0 && v->request.query.typed[0] == '\0')
        wire_fault_set(fault, 400, "the words are missing: add ?q=WORDS");
    return true;
}
