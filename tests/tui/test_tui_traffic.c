/*
 * Compares the figures of all dashboards with the traffic of a download from two holders. The clock
 * is stopped, so the holders' limits decide how much they have sent at each step.
 */
/* ld: @tests/tui/steered.ld */
#include "../support/test.h"

#include "stage.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/library/fs/hidden_dir.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/*
 * The library collects downloads for a moment before it saves them, and that wait would not end on
 * the stopped clock. So it gets a clock that races, and the DISK steps decide when an RFC is saved.
 */
static int64_t racing_clock_us(void)
{
    static _Atomic(int64_t) calls;

    return clock_mono_us() + ++calls * CLOCK_US_PER_S;
}

static enum di_err replace_when_disk_is_free(int dir_fd, const char *from, const char *name,
                                             char kept[HIDDEN_PATH_SIZE])
{
    while (steering->now_us < steering->disk_busy_us)
        clock_retry_sleep();
    return hidden_dir_replace_with_backup(dir_fd, from, name, kept);
}

#define clock_mono_us racing_clock_us
#define hidden_dir_replace_with_backup replace_when_disk_is_free
#include "../../src/library/store/publish.c" /* NOLINT(bugprone-suspicious-include) */
#undef clock_mono_us
#undef hidden_dir_replace_with_backup

#define HOLDS "--manual --compress never --workers 1"
/* A row has its ratio as soon as the first bytes have arrived. */
#define PEER_1_HAS_BEGUN "requested peer 1 * 100 kB 1.0x"
#define PEER_2_HAS_BEGUN "requested peer 2 * 50 kB 1.0x"
#define ERRATA_BYTES 300000

static void write_errata(void)
{
    static const char erratum[] = "[{\"errata_id\":\"7\",\"doc-id\":\"RFC90001\","
                                  "\"errata_status_code\":\"Verified\","
                                  "\"submit_date\":\"2020-01-02\"}";
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/holder/errata.json", getenv("DIR"));
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fprintf(f, "%-*s]\n", ERRATA_BYTES - 2, erratum);
    assert_int_equal(fclose(f), 0);
}

/* Peer 1 has three RFCs of 100 kB and the errata. Peer 2 has two RFCs of 50 kB. */
static void write_libraries(void)
{
    for (int rfc = 90001; rfc <= 90003; rfc++)
        stage_document(HOLDER, rfc, 100000);
    stage_document(OTHER, 90004, 50000);
    stage_document(OTHER, 90005, 50000);
    write_errata();
}

/* The limits come last, because they would hold up the indexes while the clock stands. */
static const struct stage_step before_the_start[] = {
    {SERVER, START, ""},
    {HOLDER, START, HOLDS},
    {HOLDER, PRESS, "rK"},
    {HOLDER, SEE, "registration renewed"},
    {HOLDER, SEE, "3 here"},
    {HOLDER, SEE, "no other peers yet: press p to request the peer list"},
    {OTHER, START, HOLDS},
    {OTHER, PRESS, "rK"},
    {OTHER, SEE, "registration renewed"},
    {OTHER, SEE, "2 here"},
    /* The ratios of uncompressed downloads are shown only if the table is sorted by them. */
    {TAKER, SHELL,
     "mkdir $DIR/taker-state && echo 'transfers.order = wire' >$DIR/taker-state/screen"},
    {TAKER, START, "--manual --compress never"},
    {TAKER, PRESS, "rKPp"},
    {TAKER, SEE, "2 peers are active"},
    {TAKER, PRESS, "D"},
    {TAKER, SEE, "(5 known, 0 here)"},
    {TAKER, SEE, "Transfers 5 queued ─"},
    {TAKER, SEE, " 0 of 5 · 400 kB left "}, /* "at least", until the search has ended */
    {HOLDER, PRESS, "p:limit up 150k" ENTER},
    {HOLDER, SEE, "Peer index (2)"},
    {HOLDER, SEE, "/150 kB/s"},
    {OTHER, PRESS, "p:limit up 70k" ENTER},
    {OTHER, SEE, "Peer index (2)"},
    {OTHER, SEE, "/70 kB/s"},
    {AT(12)}, /* far enough ahead that each screen takes its samples at whole seconds */
    {0},
};

/*
 * The clock waits for the bytes at each step. A holder sends nothing while it waits for a request.
 * After one second, peer 1 has sent 132 kB and peer 2 has sent 65 kB. The ranges allow for a
 * limit's burst of 3 kB, which an answer to a long poll may use up.
 */
static const struct stage_step first_second[] = {
    {TAKER, PRESS, "P"},
    {TAKER, SEE, PEER_1_HAS_BEGUN},
    {TAKER, SEE, PEER_2_HAS_BEGUN},
    {AT(12.4)},
    {TAKER, SEE, "{305-313} kB left"},
    {TAKER, SEE, "Transfers 2 active, 3 queued ─"},
    {TAKER, DISK, "13.4"},
    {AT(12.8)},
    {TAKER, SEE, "saving peer 1"},
    {TAKER, SEE, "saving peer 2"},
    {TAKER, SEE, PEER_1_HAS_BEGUN},
    {TAKER, SEE, PEER_2_HAS_BEGUN},
    {AT(12.999)},
    {TAKER, SEE, "{29-35}% peer 1"},
    {TAKER, SEE, "{25-36}% peer 2"},
    {AT(13)},
    {HOLDER, SEE, "↑ {129-135}/150 kB/s"},
    {HOLDER, CELLS, "id=3;out/s={129-135} kB/s;sent={129-135} kB"},
    {HOLDER, SEE, "↑9000{1-3} and 1 other RFC to peer 3 * {129-135} kB {129-135} kB/s"},
    {OTHER, SEE, "↑ {62-68}/70 kB/s"},
    {OTHER, SEE, "↑9000{4-5} and 1 other RFC to peer 3 * {62-68} kB {62-68} kB/s"},
    {TAKER, SEE, "downloaders 2/16 * ↓ {191-203} kB/s"},
    {TAKER, CELLS, "id=1;reach=yes;rfcs=3;in/s={129-135} kB/s;out/s=;sent="},
    {TAKER, CELLS, "id=2;reach=yes;rfcs=2;in/s={62-68} kB/s;out/s=;sent="},
    {TAKER, SEE, "↓9000{1-3} Sample * {29-35}% peer 1 * 100 kB 1.0x {129-135} kB/s 0.2s │"},
    {TAKER, SEE, "↓9000{4-5} Sample * {24-36}% peer 2 * 50 kB 1.0x {62-68} kB/s 0.2s │"},
    {TAKER, SEE, "9000{1-3} Sample saving peer 1 * 100 kB 1.0x 125 kB/s 0.8000s │"},
    {TAKER, SEE, "9000{4-5} Sample saving peer 2 * 50 kB 1.0x 63 kB/s 0.8000s │"},
    {TAKER, SEE, "Transfers 2 active, 1 queued ─"},
    {TAKER, SEE, " 0 of 5 · 1.00s · {200-208} kB left "},
    {TAKER, PRESS, "q"},
    {TAKER, SEE, "2 downloads are in progress and 1 queued. Quit?"},
    {TAKER, PRESS, "n"},
    {0},
};

/* Peer 1 sends 100 kB more, and peer 2 its last 35 kB. */
static const struct stage_step second_second[] = {
    {AT(13.4)},
    {TAKER, SEE, " 2 of 5 · 1.40s · {112-121} kB left "},
    {TAKER, SEE, "Transfers 2 active, 2 done, 1 queued ─"},
    {TAKER, SEE, "(5 known, 2 here)"},
    {TAKER, DISK, "14.2"},
    {AT(13.8)},
    {TAKER, SEE, "saving peer 1"},
    {TAKER, SEE, "saving peer 2"},
    {TAKER, SEE, PEER_1_HAS_BEGUN},
    {AT(13.999)},
    {TAKER, SEE, "{65-71} kB left"},
    {AT(14)},
    {HOLDER, SEE, "↑9000{1-3} and 2 other RFCs to peer 3 * {229-236} kB {96-104} kB/s"},
    {OTHER, SEE, "↑9000{4-5} and 1 other RFC to peer 3 * {100-102} kB {32-38} kB/s"},
    {TAKER, SEE, "downloaders 1/16 * ↓ {129-142} kB/s"},
    {TAKER, CELLS, "id=1;reach=yes;rfcs=3;in/s={96-104} kB/s;out/s=;sent="},
    {TAKER, CELLS, "id=2;reach=yes;rfcs=2;in/s={32-38} kB/s;out/s=;sent="},
    {TAKER, SEE, "Transfers 1 active, 2 done ─"},
    {AT(14.2)},
    {TAKER, SEE, "{36-42} kB left"},
    {0},
};

/* All RFCs have arrived, and peer 1 sends the errata at its limit. */
static const struct stage_step the_errata[] = {
    {AT(14.6)},
    {TAKER, SEE, " 5 of 5 done · 400 kB in 2.60s · errata.json: * of 300 kB "},
    {AT(14.999)},
    {TAKER, SEE, "errata.json: {59-65} kB of 300 kB "},
    {AT(15)},
    {AT(15.4)},
    {TAKER, SEE, "errata.json: {119-125} kB of 300 kB "},
    {AT(15.8)},
    {TAKER, SEE, "errata.json: {179-185} kB of 300 kB "},
    {AT(15.999)},
    {TAKER, SEE, "errata.json: {209-215} kB of 300 kB "},
    {AT(16)},
    {HOLDER, SEE, "↑ {146-154}/150 kB/s"},
    {HOLDER, SEE, "↑ *to peer 3 * {508-517} kB {146-154} kB/s"},
    {OTHER, SEE, "↑ {0-1}/70 kB/s"},
    {TAKER, SEE, "downloaders 0/16 * ↓ {146-154} kB/s"},
    {TAKER, CELLS, "id=1;reach=yes;rfcs=3;in/s={146-154} kB/s;out/s=;sent="},
    {TAKER, CELLS, "id=2;reach=yes;rfcs=2;in/s=;out/s=;sent="},
    {TAKER, SEE, "Transfers 5 done ─"},
    {TAKER, CELLS, "id=1;files=3;time=2.6000s"},
    {TAKER, CELLS, "id=2;files=2;time=1.8000s"},
    {TAKER, METRIC, "\np2pdi_download_bytes_total*} 400000"},
    {TAKER, PRESS, "q"},
    {TAKER, SEE, "errata.json is still being downloaded. Quit?"},
    {TAKER, PRESS, "n"},
    {HOLDER, PRESS, "q"},
    {HOLDER, SEE, "other peers are downloading from you. Quit?"},
    {HOLDER, PRESS, "n"},
    {AT(16.4)},
    {TAKER, SEE, "errata.json: {269-275} kB of 300 kB "},
    {AT(16.8)},
    {TAKER, SEE, " 5 of 5 done · 400 kB in 2.60s ─"},
    {TAKER, SEE, "5 files, 400 kB, in 2.60s"},
    {0},
};

STAGE_TEST(each_figure_matches_what_the_holders_have_sent)
{
    write_libraries();
    stage_play(before_the_start);
    stage_play(first_second);
    stage_play(second_second);
    stage_play(the_errata);
}

/* The row of an upload starts from zero. The row of the peer has the total. */
STAGE_TEST(a_later_upload_does_not_count_the_earlier_one)
{
    write_libraries();
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, HOLDS},
        {HOLDER, PRESS, "rK"},
        {HOLDER, SEE, "registration renewed"},
        {HOLDER, SEE, "3 here"},
        {TAKER, START, "--manual --compress never"},
        {TAKER, PRESS, "rKpi"},
        {TAKER, SEE, "(3 known, 0 here)"},
        {HOLDER, PRESS, "p"},
        {HOLDER, SEE, "Peer index (1)"},
        {AT(1)},
        {TAKER, SEE, "↓ {100-999} B/s"}, /* the index */
        {TAKER, PRESS, ":get 90001 90002" ENTER},
        {TAKER, SOON, "2 files, 200 kB"},
        {AT(5)},
        {HOLDER, SEE, "and 1 other RFC to peer 2 * {200-202} kB "},
        {AT(8)},
        {AT(11)},
        {HOLDER, MISS, "to peer 2"},
        {TAKER, PRESS, ":get 90003" ENTER},
        {TAKER, SOON, "1 file, 100 kB"},
        {AT(15)},
        {HOLDER, SEE, "↑90003 Sample to peer 2 * {100-102} kB "},
        {HOLDER, CELLS, "id=2;sent={300-303} kB"},
        {0},
    });
}

int main(int argc, char **argv)
{
    return steered_main(argc, argv);
}
