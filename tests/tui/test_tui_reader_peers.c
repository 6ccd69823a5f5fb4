/* An open reader follows links while the peers join, restart and sleep. */

#include "../support/test.h"

#include "programs.h"

#include "p2pdi/common/base/array.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#define READ_OPTIONS " --rs $RS --share $DIR/own --state $DIR/reader-state"
#define LOST "RFC 90077 is not in the library"
#define FOUND "Eels cross the ocean."

static int prepare(void **state)
{
    const int result = programs_prepare(state);

    program_document("own", 90010, "Birds", "See RFC 90077.\n", 3);
    program_document("holder", 90077, "Fish", FOUND "\n", 3);
    program_document("newcomer", 90078, "Frogs", "Frogs eat what RFC 90077 describes.\n", 3);
    program_document("own", 90011, "Ponds", "See RFC 90078.\n", 3);
    return result;
}

static void start_peer(struct vt *peer, const char *name, const char *options)
{
    program_peer(peer, 30, 100, name, options);
    vt_wait(peer, "registered  TTL");
}

static void open_reader(struct vt *reader)
{
    program_run(reader, 30, 100, "read 90010" READ_OPTIONS);
    vt_wait(reader, "See RFC 90077");
}

static void follow(struct vt *reader, const char *keys, const char *result)
{
    vt_send(reader, keys);
    vt_wait(reader, result);
}

TEST(a_newcomer_is_found_and_a_signal_still_ends_the_reader)
{
    struct vt rs, reader, holder;

    program_rs(&rs);
    open_reader(&reader);
    follow(&reader, "\t" ENTER, LOST);
    start_peer(&holder, "holder", "");
    follow(&reader, ENTER, FOUND);
    assert_int_equal(kill(reader.child, SIGTERM), 0);
    assert_int_equal(WEXITSTATUS(vt_wait_end(&reader)), 143);
    vt_stop(&reader);
    program_quit(&holder);
    program_quit(&rs);
}

TEST(an_earlier_holder_is_still_asked_after_a_newcomer_was_found)
{
    struct vt rs, reader, holder, newcomer;

    program_rs(&rs);
    start_peer(&holder, "holder", "");
    program_run(&reader, 30, 100, "read 90011" READ_OPTIONS);
    vt_wait(&reader, "See RFC 90078");
    start_peer(&newcomer, "newcomer", "");
    follow(&reader, "\t" ENTER, "Frogs eat");
    program_quit(&rs); /* or the reader could find the holder again */
    follow(&reader, "\t" ENTER, FOUND);
    program_quit(&reader);
    program_rs_again(&rs); /* so that the peers can leave */
    program_quit(&newcomer);
    program_quit(&holder);
    program_quit(&rs);
}

TEST(a_silent_holder_is_named_and_is_asked_again_when_the_link_is_repeated)
{
    struct vt rs, reader, holder;
    char message[VT_LINE];

    program_rs(&rs);
    start_peer(&holder, "holder", "");
    program_address(&holder, "HOLDER");
    program_next_factor(1);
    open_reader(&reader);
    vt_freeze(&holder);
    snprintf(message, sizeof(message), "no response from %s (try again)", getenv("HOLDER"));
    follow(&reader, "\t" ENTER, message);
    assert_int_equal(kill(holder.child, SIGCONT), 0);
    follow(&reader, ENTER, FOUND);
    program_quit(&reader);
    program_quit(&holder);
    program_quit(&rs);
}

TEST(a_holder_is_asked_again_after_its_restart)
{
    static const char *const options[] = {" --listen $HOLDER",
                                          " --listen $HOLDER --state $DIR/new-cookie"};
    struct vt rs, reader, holder;

    program_rs(&rs);
    for (size_t i = 0; i < ARRAY_COUNT(options); i++) {
        start_peer(&holder, "holder", "");
        program_address(&holder, "HOLDER");
        open_reader(&reader);
        program_quit(&holder);
        follow(&reader, "\t" ENTER, LOST);
        vt_assert(&reader, vt_find(&reader, "no response from") < 0); /* it has left */
        start_peer(&holder, "holder", options[i]);
        follow(&reader, ENTER, FOUND);
        program_quit(&reader);
        program_quit(&holder);
    }
    program_quit(&rs);
}

/* A resolver that has become unreachable would freeze the reader at every missing RFC. */
TEST(the_name_of_the_server_is_resolved_only_once)
{
    struct vt rs, reader, holder;

    if (system("unshare -rm mount --bind /dev/null /etc/hosts") != 0) /* NOLINT(cert-env33-c) */
        skip();
    program_rs(&rs);
    assert_int_equal(system("echo 127.0.0.1 team.test >$DIR/hosts"), 0); /* NOLINT(cert-env33-c) */
    program_shell(&reader, 30, 100,
                  "exec unshare -rm sh -c 'mount --bind $DIR/hosts /etc/hosts && exec \"$P2PDI\" "
                  "read 90010 --rs team.test:${RS##*:} --share $DIR/own --state $DIR/named-state'");
    vt_wait(&reader, "See RFC 90077");
    assert_int_equal(system("echo 127.0.0.2 team.test >$DIR/hosts"), 0); /* NOLINT(cert-env33-c) */
    start_peer(&holder, "holder", "");
    follow(&reader, "\t" ENTER, FOUND);
    program_quit(&reader);
    program_quit(&holder);
    program_quit(&rs);
}

TEST_GROUP(prepare, NULL)
