#include "../../support/test.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/metadata/errata_json.h"

#include <stdio.h>
#include <string.h>

#define NOW_S 1790000000 /* September 2026 */
#define LIST                                                                                       \
    "[{\"errata_id\":\"7\",\"doc-id\":\"RFC0791\",\"errata_status_code\":\"Verified\","            \
    "\"errata_type_code\":\"Technical\",\"section\":\"4.1\",\"orig_text\":\"a]\\r\\nb\","          \
    "\"correct_text\":\"\\u00e9\",\"notes\":null,\"update_date\":\"2026-01-02 03:04:05\"} ,\n"     \
    " {\"doc-id\":\"RFC1\"},"                                                                      \
    " {\"errata_id\":8,\"doc-id\":\"RFC12\",\"errata_status_code\":\"Held for Document Update\","  \
    "\"update_date\":\"9999-04-13 00:00:00\"}]"

static bool describe(void *ctx, const struct rfc_erratum *e)
{
    char *all = ctx;
    (void)snprintf(all + strlen(all), 100, "%u %u %s %d %s|%s|%s|%s;", e->id, e->rfc,
                   rfc_erratum_state_word(e->state), e->is_technical, e->section, e->original_text,
                   e->corrected_text, e->notes);
    return true;
}

TEST(errata_are_read_and_dates_in_the_future_do_not_count)
{
    char all[300] = "";
    struct rfc_list_edition e = rfc_errata_read(SLICE(LIST "\n"), NOW_S, describe, all);
    assert_string_equal(all, "7 791 verified 1 4.1|a]\r\nb|\xC3\xA9|;8 12 held 0 |||;");
    assert_int_equal(e.verdict, RFC_LIST_COMPLETE);
    assert_int_equal(e.entry_count, 2);
    assert_int_equal(e.date_s, 1767323045);
}

TEST(no_beginning_of_a_list_is_whole)
{
    size_t first_end = strcspn(LIST, "}");
    for (size_t n = 0; n < strlen(LIST); n++)
        assert_int_equal(rfc_errata_read((struct slice){LIST, n}, NOW_S, NULL, NULL).verdict,
                         n > first_end ? RFC_LIST_TRUNCATED : RFC_LIST_UNRECOGNISED);
    assert_int_equal(rfc_errata_read(SLICE(LIST "x"), NOW_S, NULL, NULL).verdict,
                     RFC_LIST_TRUNCATED);
}

#define SOUND(n) "{\"errata_id\":" #n ",\"doc-id\":\"RFC" #n "\",\"notes\":\"a {\"}"

TEST(a_damaged_erratum_costs_only_itself)
{
    static const struct {
        const char *object;
        uint32_t rfc;
    } damaged[] = {
        {"{\"errata_id\":5,\"doc-id\":\"RFC5\",\"notes\":\"Qu\xe9nce\"}", 5},
        {"{\"errata_id\":5,\"notes\":\"\\ud83d },{\\\"\",\"doc-id\" : \"RFC0005\"}", 5},
        {"{\"errata_id\":5,\"doc-id\":\"RFC5\",notes\":\"\"}", 5},
        {"{\"errata_id\":5,\"doc-id\":\"RF\xff\"}", 0},
        {"{\"errata_id\":5,\"doc-id\":\"RFC5\",\"notes\":\"\1\1\1\"}", 0},
    };
    for (size_t i = 0; i < sizeof damaged / sizeof damaged[0]; i++) {
        for (size_t place = 0; place < 3; place++) {
            const char *objects[3] = {SOUND(1), SOUND(2), SOUND(3)};
            char list[300];
            objects[place] = damaged[i].object;
            (void)snprintf(list, sizeof list, "[%s, %s,\n%s]\n", objects[0], objects[1],
                           objects[2]);
            const struct rfc_list_edition e = rfc_errata_read(slice_of(list), NOW_S, NULL, NULL);
            assert_int_equal(e.verdict,
                             damaged[i].rfc != 0 ? RFC_LIST_COMPLETE : RFC_LIST_TRUNCATED);
            assert_int_equal(e.entry_count, 2);
            assert_int_equal(e.damaged_count, 1);
            assert_int_equal(e.damaged_rfcs[0], damaged[i].rfc);
            for (struct slice cut = {list, strlen(list) - 2}; cut.n > 0; cut.n--)
                assert_int_not_equal(rfc_errata_read(cut, NOW_S, NULL, NULL).verdict,
                                     RFC_LIST_COMPLETE);
        }
    }
}

TEST(a_list_that_is_damaged_throughout_is_refused)
{
    struct buf list;
    buf_init(&list, 10000);
    buf_append_str(&list, "[" SOUND(1));
    for (size_t i = 0; i <= RFC_LIST_DAMAGED_MAX; i++)
        buf_append_str(&list, ",{\"doc-id\":\"RFC5\",\"notes\":\"\xe9\"}");
    buf_append_str(&list, "]");
    assert_int_equal(rfc_errata_read(buf_slice(&list), NOW_S, NULL, NULL).verdict,
                     RFC_LIST_TRUNCATED);
    buf_fini(&list);
}

TEST(other_files_are_no_list_of_errata)
{
    static const char *const others[] = {"[]",    "{}", "[1,2]", "[[]]", "[{\"name\":\"x\"}]",
                                         "<html>"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        assert_int_equal(rfc_errata_read(slice_of(others[i]), NOW_S, NULL, NULL).verdict,
                         RFC_LIST_UNRECOGNISED);
}

TEST(a_file_in_utf16_is_called_that)
{
    assert_int_equal(rfc_errata_read(SLICE("\xff\xfe[\0]\0"), 0, NULL, NULL).verdict,
                     RFC_LIST_UTF16);
}
