/* `p2pdi demo` on a terminal that leaves only two lines for the table of peers. */
/* ld: @tests/tui/steered.ld */

#include "../support/test.h"

#include "programs.h"
#include "steered.h"

TEST(the_last_peer_can_be_scrolled_to)
{
    struct vt demo;

    steered_hold_after(1);
    program_run(&demo, 6, 100, "demo --peers 3 --files 8");
    vt_wait(&demo, "tracks 3 peers");
    vt_send(&demo, "G");
    vt_wait(&demo, "P2 ");
    program_quit(&demo);
}
int main(int argc, char **argv)
{
    return steered_main(argc, argv);
}
