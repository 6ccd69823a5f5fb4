/* The size of the documents for a fair repeat, and documents of that size. */
#include "../../support/test.h"

#include "../../../src/experiment/forecast.h"

#include "p2pdi/common/base/clock.h"

#define PEERS 29

TEST(documents_shrink_only_if_that_keeps_the_repeat_within_three_minutes)
{
    static const struct {
        uint64_t link_bps;
        bool may_resize, is_resized, is_short;
    } cases[] = {
        {125000000, true, false, true},
        {12000000, true, true, true},
        {12000000, false, false, false},
        {500000, true, false, false}, /* even the smallest documents take longer */
    };
    const struct experiment_config cfg = {.task_mask = EXPERIMENT_ALL, .repeat_count = 2};
    struct experiment_document list[PEERS];
    struct documents docs = {.list = list, .count = PEERS, .group_size = 1};

    for (size_t i = 0; i < PEERS; i++) {
        list[i].bytes = 60000;
        docs.total_bytes += list[i].bytes;
    }
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct experiment_run unfair = {.is_tunnel_limited = true};
        struct experiment e = {.peer_count = PEERS, .computer_count = PEERS, .runs = {&unfair}};

        for (size_t c = 0; c < PEERS; c++)
            e.computer[c].up_bps = e.computer[c].down_bps = cases[i].link_bps;
        forecast_repeats(&cfg, &docs, cases[i].may_resize, &e);
        assert_int_equal(e.fair_repeat.size_bytes != 0, cases[i].is_resized);
        assert_int_equal(e.fair_repeat.min_duration_us <= 180 * CLOCK_US_PER_S, cases[i].is_short);
        assert_true(e.fair_repeat.min_duration_us > 60 * CLOCK_US_PER_S);
    }
}

TEST(a_document_has_its_size_wherever_its_last_page_begins)
{
    for (uint32_t bytes = EXPERIMENT_SIZE_MIN; bytes < 7000; bytes += 7) {
        struct buf text;

        buf_init(&text, DOCUMENT_BYTES_MAX);
        experiment_generate_sized(1, EXPERIMENT_RFC_FIRST + bytes, bytes, &text);
        assert_int_equal(text.len, bytes);
        buf_fini(&text);
    }
}
