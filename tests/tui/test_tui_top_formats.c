/* `p2pdi top` shows a peer whose library has other formats than text. */

#include "../support/test.h"

#include <signal.h>
#include <stdlib.h>

#include "programs.h"

TEST(an_rfc_that_is_held_only_as_pdf_is_shown)
{
    struct vt rs, peer, top;

    /* NOLINTNEXTLINE(cert-env33-c) */
    assert_int_equal(system("mkdir \"$DIR\"/pdf && echo %PDF-1.4 >\"$DIR\"/pdf/rfc90050.pdf"), 0);
    program_rs(&rs);
    program_peer(&peer, 24, 100, "pdf", IN_BACKGROUND);
    program_address(&peer, "PEER");

    program_run(&top, 24, 100, "top --state $DIR/pdf-state");
    vt_wait(&top, "(pdf)");
    program_quit(&top);

    kill(peer.child, SIGTERM);
    vt_wait_end(&peer);
    vt_stop(&peer);
    program_quit(&rs);
}

TEST_GROUP(programs_prepare, NULL)
