/* The total for each holder: when it is printed, and what it counts. */
#include "../../support/test.h"

#include "p2pdi/front/console/holder_totals.h"

#include <stdio.h>
#include <unistd.h>

static struct holder_entry *table;

static void download_from(uint16_t port)
{
    holder_totals_on_event(&table, &(struct peer_event){.kind = PEER_EV_DONE,
                                                        .addr = addr_ipv4(10, 0, 0, 1, port),
                                                        .bytes = 100,
                                                        .elapsed_us = 9000000,
                                                        .transfer_us = 250000});
}

static void expect_report(bool json, const char *expected)
{
    struct buf text;

    buf_init(&text, 4096);
    holder_totals_report(&table, json, 0, &text);
    buf_append_char(&text, '\0');
    assert_string_equal(buf_bytes(&text), expected);
    buf_fini(&text);
}

TEST(the_last_line_of_a_holder_counts_all_its_files)
{
    download_from(1);
    expect_report(false, "");
    download_from(1);
    expect_report(false, "total: 2 RFCs, 200 B in 0.5000s from 10.0.0.1:1\n");
    expect_report(false, "");
    download_from(1);
    download_from(2);
    expect_report(false, "total: 3 RFCs, 300 B in 0.7500s from 10.0.0.1:1\n");
    holder_totals_free(&table);
}

TEST(holders_are_listed_by_id_even_after_they_have_left)
{
    const struct wire_peer_row rows[] = {{.addr = addr_ipv4(10, 0, 0, 1, 1), .peer_id = 9},
                                         {.addr = addr_ipv4(10, 0, 0, 1, 2), .peer_id = 4},
                                         {.addr = addr_ipv4(10, 0, 0, 1, 3), .peer_id = 5}};

    holder_totals_on_event(&table,
                           &(struct peer_event){.kind = PEER_EV_PEERS, .rows = rows, .count = 3});
    for (int i = 0; i < 2; i++) {
        download_from(1);
        download_from(2);
    }
    holder_totals_on_event(&table, &(struct peer_event){.kind = PEER_EV_PEERS});
    expect_report(false, "total: 2 RFCs, 200 B in 0.5000s from peer 4 (10.0.0.1:2)\n"
                         "total: 2 RFCs, 200 B in 0.5000s from peer 9 (10.0.0.1:1)\n");
    holder_totals_free(&table);
}

TEST(a_total_ends_with_a_name_that_tells_its_holder_from_others)
{
    struct wire_peer_row row = {.addr = addr_ipv4(10, 0, 0, 1, 1), .peer_id = 9};
    char host[WIRE_NAME_SIZE] = "", expected[200];
    /* The original's programs send their address as their name. */
    const struct {
        const char *name, *shown;
    } cases[] = {
        {"p2", " p2"}, {host, ""}, {"my_laptop", " my_laptop"}, {"10.0.0.1", ""}, {"", ""}};

    (void)gethostname(host, sizeof(host) - 1);
    download_from(1);
    download_from(1);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        snprintf(row.name, sizeof(row.name), "%s", cases[i].name);
        holder_totals_on_event(
            &table, &(struct peer_event){.kind = PEER_EV_PEERS, .rows = &row, .count = 1});
        holder_totals_rewind(table);
        snprintf(expected, sizeof(expected),
                 "total: 2 RFCs, 200 B in 0.5000s from peer 9 (10.0.0.1:1)%s\n", cases[i].shown);
        expect_report(false, expected);
    }
    holder_totals_free(&table);
}

TEST(json_includes_a_holder_of_one_file)
{
    download_from(1);
    expect_report(true, "{\"v\":1,\"event\":\"holder\",\"t\":0.000000,\"from\":\"10.0.0.1:1\","
                        "\"peer\":0,\"files\":1,\"bytes\":100,\"own_us\":250000}\n");
    holder_totals_free(&table);
}
