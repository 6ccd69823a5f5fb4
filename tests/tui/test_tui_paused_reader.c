/* The reader waits for an RFC while the downloads are paused. */

#include "../support/test.h"

#include "programs.h"

TEST(p_resumes_the_downloads_in_a_reader_that_a_search_has_opened)
{
    struct vt rs, holder, peer;

    program_document("own", 90010, "Birds", "Swifts sleep in flight. See RFC 90077.\n", 3);
    program_document("other", 90077, "Fish", "Eels cross the ocean.\n", 3);
    program_rs(&rs);
    program_peer(&holder, 30, 100, "other", "");
    vt_wait(&holder, "registered  TTL");
    program_peer(&peer, 30, 100, "own", "");
    vt_play(&peer, (const struct vt_step[]){{0, NULL, SHOWS, "(2 known, 1 here)"},
                                            {0, "P", SHOWS, "downloads paused  ↓"},
                                            {0, "fswifts" ENTER, SHOWS, "find: swifts"},
                                            {0, NULL, SHOWS, "Swifts sleep in flight."},
                                            {0, ENTER, SHOWS, "[RFC90077]"},
                                            {0, "\t" ENTER, SHOWS, "Press P to resume them."},
                                            {0, "P", SHOWS, "Eels cross the ocean."},
                                            {0, "qq", SHOWS, "RFC index"},
                                            {0}});
    program_quit(&peer);
    program_quit(&holder);
    program_quit(&rs);
}

TEST_GROUP(programs_prepare, NULL)
