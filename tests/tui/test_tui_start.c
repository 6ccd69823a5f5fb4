/* What a dashboard asks the other peers when it starts. */
#include "../support/test.h"

#include "programs.h"

#include <signal.h>

/* Succeeds if the holder's trace has a request for all that the holder knows. */
#define WAS_ASKED_FOR_ALL                                                                          \
    "awk -v RS= '/GET RFC-Index/ && !/Scope: own/ { seen = 1 } END { exit !seen }' $DIR/trace"

static void shell(const char *command)
{
    struct vt sh;

    program_shell(&sh, 24, 100, command);
    assert_int_equal(vt_wait_end(&sh), 0);
    vt_stop(&sh);
}

TEST_WITH(only_the_key_asks_for_all_that_a_peer_knows, programs_prepare, NULL)
{
    static struct vt rs, holder, v;

    program_library("full", 3);
    program_rs(&rs);
    program_peer(&holder, 24, 200, "full", "--json --trace 2>$DIR/trace");
    vt_wait(&holder, "\"registered\"");
    program_peer(&v, 40, 160, "mine", "");
    vt_wait(&v, "1 of 1 peer answered");
    shell("grep -q 'Scope: own' $DIR/trace && ! " WAS_ASKED_FOR_ALL);

    vt_send(&v, "i");
    shell("until " WAS_ASKED_FOR_ALL "; do sleep 0.1; done");

    program_quit(&v);
    kill(holder.child, SIGTERM);
    (void)vt_wait_end(&holder);
    vt_stop(&holder);
    program_quit(&rs);
}
