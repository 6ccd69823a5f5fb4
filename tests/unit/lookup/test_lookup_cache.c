/* Is a comparison computed only once, and again as soon as one of its inputs has changed? */
#include "../../support/test.h"
#include "../search_help.h"

#include "p2pdi/lookup/lookup.h"
#include "p2pdi/lookup/lookup_cache.h"

#include <string.h>

#define FISH "A keeper MUST feed the carp of the garden pond with dry pellets"
#define BODY(number, words)                                                                        \
    "1.  Scope\n\n   Ponds.\n\n" number ".  Feeding\n\n   " FISH "\n   " words ".\n"

struct result {
    char text[1024];
    size_t
        poll_count; /* measures the work, since each step of a comparison polls for cancellation */
};

static bool count_poll(void *result)
{
    ((struct result *)result)->poll_count++;
    return false;
}

static struct result compare(const struct shelf *shelf, struct lookup_cache *cache, unsigned part,
                             const char *anchor)
{
    struct result r = {0};
    const struct lookup_config cfg = {.library = shelf->library,
                                      .state_dir = shelf->state,
                                      .arg = &r,
                                      .is_cancelled = count_poll};
    struct lookup_rfc doc = {.rfc = 1, .diff_request = {anchor, 0, ""}};
    struct lookup *c = NULL;
    struct buf out;
    assert_int_equal(lookup_new(&cfg, &c), DI_OK);
    lookup_use_cache(c, cache);
    assert_int_equal(lookup_open(c, LOOKUP_TEXT | LOOKUP_NOTES, &doc), DI_OK);
    r.poll_count = 0;
    assert_int_equal(lookup_open(c, part, &doc), DI_OK);
    buf_init(&out, sizeof r.text - 1);
    for (size_t i = 0; i < doc.diff.count; i++)
        rfc_diff_write(&out, &doc.diff, i, 100, NULL);
    for (const struct rfc_finding *f = doc.notes.findings;
         f != NULL && f < doc.notes.findings + doc.notes.finding_count; f++)
        buf_printf(&out, "%zu: %u#%s\n", f->old_section, f->rfc, f->section);
    assert_int_equal(buf_status(&out), DI_OK);
    memcpy(r.text, buf_bytes(&out), out.len);
    buf_fini(&out);
    lookup_close(&doc);
    lookup_free(c);
    return r;
}

TEST_WITH(a_comparison_is_reused_until_a_text_changes, shelf_setup, shelf_teardown)
{
    static const struct {
        const char *old_body, *later_body;
    } editions[] = {
        {BODY("2", "every day"), BODY("2", "every week")},
        {BODY("2", "every day"), BODY("3", "every year")},
        {"0.  Preface\n\n   Water.\n\n" BODY("2", "every night"), BODY("3", "every year")}};
    static const struct {
        unsigned part;
        const char *anchor;
    } requests[] = {{LOOKUP_DIFF, ""}, {LOOKUP_DIFF, "2"}, {LOOKUP_SUCCESSORS, ""}};
    struct lookup_cache *cache = lookup_cache_new();
    for (size_t e = 0; e < sizeof editions / sizeof editions[0]; e++) {
        shelf_rfc(*state, 1, "Fish", "", editions[e].old_body);
        shelf_rfc(*state, 2, "Fish", "Obsoletes: 1", editions[e].later_body);
        for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
            const unsigned part = requests[i].part;
            const struct result plain = compare(*state, NULL, part, requests[i].anchor);
            const struct result first = compare(*state, cache, part, requests[i].anchor);
            const struct result second = compare(*state, cache, part, requests[i].anchor);
            assert_non_null(strstr(plain.text, "2#"));
            assert_string_equal(first.text, plain.text);
            assert_string_equal(second.text, plain.text);
            assert_in_range(second.poll_count, 0, plain.poll_count / 2);
        }
    }
    lookup_cache_free(cache);
}
