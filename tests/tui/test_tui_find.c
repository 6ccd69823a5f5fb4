/* The real program on a pseudo-terminal: a peer without documents finds and reads those of another. */

#include "../support/test.h"

#include <stdio.h>
#include <stdlib.h>

#include "p2pdi/common/base/clock.h"
#include "programs.h"

#define PATIENCE_US (60 * CLOCK_US_PER_S)
#define HIT "Swifts sleep in flight."

static bool search_is_over(struct vt *v, void *arg)
{
    (void)arg;
    return vt_find(v, "find: ") >= 0 &&
           (vt_find(v, HIT) >= 0 || vt_find(v, "No results found.") >= 0);
}

static void find(struct vt *v)
{
    vt_send(v, "fswift* flight" ENTER);
    vt_wait_for(v, "the end of the search", search_is_over, NULL);
}

static void read_hit(struct vt *v)
{
    vt_send(v, ENTER);
    vt_wait(v, "[RFC90077]"); /* its end */
}

/* The holder may still be indexing, and on a busy machine it is late. q leads back to `before`. */
static void repeat(struct vt *v, void (*step)(struct vt *v), const char *wanted, const char *before)
{
    int64_t until_us = clock_mono_us() + PATIENCE_US;

    for (step(v); vt_find(v, wanted) < 0; step(v)) {
        if (clock_mono_us() > until_us) {
            vt_print(v);
            fail_msg("never shown: %s", wanted);
        }
        vt_send(v, "q");
        vt_wait(v, before);
    }
}

TEST(hits_and_errata_come_from_another_peer)
{
    struct vt rs, holder, peer;

    program_rs(&rs);
    program_peer(&holder, 30, 100, "full", "");
    vt_wait(&holder, "registered  TTL");
    program_peer(&peer, 30, 100, "empty", "");
    vt_wait(&peer, "(4 known, 0 here)");

    repeat(&peer, find, HIT, "RFC index");
    vt_assert(&peer, vt_find(&peer, "90010  Birds") >= 0);
    /* Words that are still being typed stay on this machine. */
    vt_play(&peer, (const struct vt_step[]){
                       {0, "fswifts", SHOWS, "No results found."}, {0, ESC, SHOWS, HIT}, {0}});
    repeat(&peer, read_hit, "!! Erratum 7: Verified", "find: swift");
    program_quit(&holder);

    /* The text is here now, so the dashboard indexes it. */
    vt_send(&peer, "qq");
    vt_wait(&peer, "RFC index");
    repeat(&peer, find, HIT, "RFC index");

    /* It ends while a search may still run. */
    vt_send(&peer, "fnumber" ENTER "q");
    program_quit(&peer);
    program_quit(&rs);
}

static int prepare(void **state)
{
    if (programs_prepare(state) != 0 || program_library("full", 3) != 0)
        return -1;
    program_document("full", 90010, "Birds", HIT "\n", 3);
    return system("echo '[{\"errata_id\":\"7\",\"doc-id\":\"RFC90010\","
                  "\"errata_status_code\":\"Verified\",\"orig_text\":\"sleep in flight\","
                  "\"correct_text\":\"doze\"}]' >\"$DIR\"/full/errata.json");
}

TEST_GROUP(prepare, NULL)
