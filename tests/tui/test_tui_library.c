/* The real program on a pseudo-terminal, alone: the library's screen, and answers that fit. */

#include "../support/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "programs.h"

#define ALONE "export P2PDI_SHARE=$DIR/%s P2PDI_STATE=$DIR/state; exec 2>&1; \"$P2PDI\" %s"
#define LONG_TITLE "A Title That Goes On for So Long That No Table Has Room"

static void run(struct vt *v, int cols, const char *library, const char *arguments)
{
    char command[400];

    snprintf(command, sizeof(command), ALONE, library, arguments);
    program_shell(v, 24, cols, command);
}

static void wait_for_exit(struct vt *v, int code)
{
    vt_wait_end(v);
    assert_true(WIFEXITED(v->status));
    assert_int_equal(WEXITSTATUS(v->status), code);
}

TEST(the_program_alone_lists_searches_and_reads)
{
    struct vt v;

    run(&v, 80, "full", "");
    vt_play(&v,
            (const struct vt_step[]){{0, NULL, SHOWS, "RFCs (13 here)"},
                                     {0, "90003" ENTER, SELECTS, "The Title of Number 3"},
                                     {0, ENTER, SHOWS, "Request for Comments: 90003"},
                                     {0, "\t\t" ENTER, SHOWS, "RFC 77777 is not in the library"},
                                     {0, "qfswifts" ENTER, SELECTS, "90020  A Title"},
                                     {0, NULL, HIDES, "ownload"},
                                     {0, "dD" ENTER, SHOWS, " RFC 90020"},
                                     {0, "qq?", SHOWS, "search the full text of RFCs"},
                                     {0, "/RS" ENTER "/register" ENTER, SHOWS, "not found"},
                                     {0, "q", SHOWS, "RFCs (13 here)"},
                                     {0}});
    program_quit(&v);
}

TEST(the_newest_comes_first_and_hits_come_while_one_types)
{
    struct vt v;

    run(&v, 80, "full", "");
    vt_play(&v, (const struct vt_step[]){{0, NULL, SELECTS, "A Title That"},
                                         {0, NULL, SHOWS, "press f"},
                                         {0, "fswi", SHOWS, "Swifts are said"},
                                         {0, ESC, SHOWS, "RFCs (13 here)"},
                                         {0, "fswifts" DOWN, SELECTS, "90020  A Title"},
                                         {0, "fzebra", SHOWS, "No results found"},
                                         {0, ESC, SHOWS, "Swifts are said"},
                                         {0, "q", SHOWS, "RFCs (13 here)"},
                                         {0}});
    program_quit(&v);
}

static bool is_marked(struct vt *v, void *text)
{
    char line[VT_LINE];
    const int row = vt_find(v, text);

    vt_row(v, row > 0 ? row : 0, line);
    return row > 0 && (bool)vt_cell(v, row, (int)(strstr(line, text) - line)).attrs.reverse;
}

TEST(a_hit_opens_at_its_sentence_and_n_skips_common_words)
{
    struct vt v;

    for (int cols = 50; cols <= 80; cols += 30) {
        run(&v, cols, "long", "");
        vt_wait(&v, "RFCs (1 here)");
        vt_play(&v, (const struct vt_step[]){{0, "ffiller owls hunt" ENTER, SHOWS, "1/1"},
                                             {0, ENTER, SHOWS, "Filler 40."},
                                             {0}});
        vt_wait_for(&v, "a marked word", is_marked, (char[]){"Owls hunt"});
        vt_send(&v, "/x\x07n"); /* ^G gives up, as Esc does */
        vt_wait_for(&v, "the next one", is_marked, (char[]){"owl sleeps"});
        vt_send(&v, "/at night. so" ENTER);
        vt_wait_for(&v, "words in two lines", is_marked, (char[]){"night."});
        vt_send(&v, "qq");
        vt_wait(&v, "RFCs (1 here)");
        program_quit(&v);
    }
}

/* The pager and the clipboard's program are scripts that show what they get. */
TEST(the_citation_and_the_pager_have_the_place_of_the_reader)
{
    struct vt v;

    program_shell(
        &v, 24, 80,
        "cd $DIR; mkdir bin; mkfifo copied; echo 'cat >copied' >bin/pbcopy;"
        "echo 'echo \"$(tail -n $2 | head -n 1) from $(cat copied)\"; head -c1 /dev/tty' >bin/less;"
        "chmod +x bin/*; export TMUX= PATH=$DIR/bin:$PATH PAGER='bin/less -R';"
        "exec \"$P2PDI\" read --share long --state state 90030#2");
    vt_play(&v, (const struct vt_step[]){
                    {0, NULL, SHOWS, "An owl sleeps"},
                    {0, "C", SHOWS, "https://www.rfc-editor.org/rfc/rfc90030.html#section-2"},
                    {0, "P", SHOWS, "2.  Rest from RFC 90030, Section 2, https:"},
                    {0, ENTER, SHOWS, "[C]ite"},
                    {0}});
    program_quit(&v);
}

TEST(a_file_opens_in_the_reader_and_its_links_lead_into_the_library)
{
    struct vt v;

    program_shell(&v, 24, 80,
                  "cd $DIR; printf '1.  Swifts\\n\\n   They obey RFC 90003.\\n' >draft-x-04.txt; "
                  "exec \"$P2PDI\" read --share full --state state draft-x-04.txt");
    vt_play(&v, (const struct vt_step[]){{0, NULL, SHOWS, " draft-x-04.txt"},
                                         {0, "\t" ENTER, SHOWS, "Request for Comments: 90003"},
                                         {0, "\x7f", SHOWS, "They obey"},
                                         {0}});
    program_quit(&v);
}

TEST(without_rfcs_it_says_what_to_type)
{
    struct vt v;

    run(&v, 80, "none", "");
    vt_wait(&v, "p2pdi update");
    wait_for_exit(&v, 2);
    vt_stop(&v);
}

TEST(info_has_the_public_link)
{
    struct vt v;

    run(&v, 80, "full", "info 90020");
    vt_wait(&v, "https://www.rfc-editor.org/rfc/rfc90020.html");
    vt_stop(&v);
}

TEST(no_line_breaks_inside_a_word)
{
    struct vt v;

    run(&v, 41, "full", "info 90020; \"$P2PDI\" 90020#77");
    vt_wait(&v, "try: ");
    vt_assert(&v, vt_find(&v, "Long That No Table") == 1);
    vt_assert(&v, vt_find(&v, "section 77") > 0);
    vt_stop(&v);
}

TEST(a_series_opens_at_its_first_part_and_lists_the_others)
{
    struct vt v;

    run(&v, 80, "full", "bcp7");
    vt_play(&v, (const struct vt_step[]){{0, NULL, SHOWS, "Request for Comments: 90001"},
                                         {0, NULL, SHOWS, "BCP 7 consists of several RFCs"},
                                         {0, NULL, SHOWS, "status as of 2020-01-02"},
                                         {0, "qj" ENTER, SHOWS, "Request for Comments: 90002"},
                                         {0, "q", SHOWS, "RFCs (2 here), as of 2020-01-02"},
                                         {0, NULL, SHOWS, "2020  BCP"},
                                         {0}});
    program_quit(&v);
}

TEST(the_list_the_hits_and_the_reader_say_that_there_is_no_index)
{
    struct vt v;

    run(&v, 80, "long", "");
    vt_play(&v, (const struct vt_step[]){
                    {0, NULL, SHOWS, "(1 here), may be obsolete"},
                    {0, "fowls" ENTER, SHOWS, "library only; results may be obsolete"},
                    {0, ENTER, SHOWS, "  may be obsolete"},
                    {0, "qq", SHOWS, "RFCs (1 here)"},
                    {0}});
    program_quit(&v);
}

TEST(the_reader_follows_the_width_of_the_terminal)
{
    struct vt v;

    run(&v, 50, "full", "90020#1");
    vt_wait(&v, "   flight, although nobody has seen them do it.");
    vt_resize(&v, 24, 80);
    vt_wait(&v, "   has seen them do it.");
    program_quit(&v);
}

TEST(the_answer_of_a_search_fits_the_screen)
{
    static const int widths[] = {80, 50};
    struct vt v;

    for (size_t i = 0; i < sizeof(widths) / sizeof(widths[0]); i++) {
        run(&v, widths[i], "full", "search more to say");
        vt_wait(&v, "to list more");

        const int last = vt_find(&v, "To read the top result, run `p2pdi 900");

        vt_assert(&v, vt_find(&v, "RFC 900") == 0);
        assert_in_range(last, 16, 21); /* it leaves rows for the command and the prompt */
        vt_stop(&v);
    }
    run(&v, 80, "full", "search -n 10 more to say");
    vt_wait(&v, "To read the top result");
    vt_assert(&v, vt_find(&v, "to list more") == -1);
    vt_stop(&v);
}

TEST(a_search_for_keywords_names_five_rfcs_on_a_small_screen)
{
    struct vt v;
    int named = 0;

    run(&v, 80, "full", "search more to say");
    vt_wait(&v, "to list more");
    for (int row = 0; row < 24; row++) {
        char line[VT_LINE];

        vt_row(&v, row, line);
        if (strncmp(line, "RFC ", 4) == 0)
            named++;
    }
    vt_assert(&v, named >= 5);
    vt_stop(&v);
}

TEST(a_wait_for_a_holder_is_named_and_can_be_ended)
{
    struct vt rs, peer, v;

    program_document("slow", 77777, "Far Away", "", 3);
    program_rs(&rs);
    program_peer(&peer, 30, 100, "slow", "");
    vt_wait(&peer, "registered  TTL");
    vt_wait(&peer, "1 here");
    program_next_factor(4);
    run(&v, 80, "full", "90001 --rs $RS");
    vt_wait(&v, "Comments: 90001");
    vt_freeze(&peer);
    vt_play(&v, (const struct vt_step[]){{0, "\t\t" ENTER, SHOWS, "press Esc to stop"},
                                         {0, ESC, SHOWS, "cannot read RFC 77777: cancelled"},
                                         {0}});
    assert_int_equal(kill(peer.child, SIGCONT), 0);
    vt_play(&v, (const struct vt_step[]){{0, ENTER, SHOWS, "Comments: 77777"}, {0}});
    program_quit(&v);
    program_quit(&peer);
    program_quit(&rs);
}

TEST(tables_fit_the_terminal)
{
    struct vt rs, peer, v;

    program_rs(&rs);
    program_peer(&peer, 30, 100, "full", "");
    vt_wait(&peer, "registered  TTL");
    vt_wait(&peer, "13 here");
    run(&v, 80, "none", "peers --rs $RS; \"$P2PDI\" ls 90020 --rs $RS");
    vt_wait(&v, "A Title That Goes On");
    wait_for_exit(&v, 0);
    vt_assert(&v, vt_find(&v, "127.0.0.1") == 1); /* no line took two rows */
    vt_assert(&v, vt_find(&v, "Held by") == 2);
    vt_assert(&v, vt_find(&v, "...") == 3);
    vt_stop(&v);
    program_quit(&peer);
    program_quit(&rs);
}

static int prepare(void **state)
{
    if (programs_prepare(state) != 0 || program_library("full", 12) != 0)
        return -1;
    program_document("full", 90020, LONG_TITLE,
                     "Swifts are said to sleep while they are in flight, although nobody\n"
                     "   has seen them do it.\n",
                     0);
    /* NOLINTNEXTLINE(cert-env33-c) */
    return system(
        "fill() { seq \"$@\" | while read -r n; do printf '   Filler %s.\\n\\n' $n; done; };"
        "mkdir \"$DIR\"/long; (printf 'Request for Comments: 90030\\n\\n1.  Birds\\n\\n'; fill 40;"
        " printf '   Owls hunt at\\n   night.  So they say.\\n\\n'; fill 41 80;"
        " printf '2.  Rest\\n\\n   An owl sleeps.\\n') >\"$DIR\"/long/rfc90030.txt;"
        "(echo '(CREATED ON: 01/02/2020.)'; echo; for n in 1 2; do"
        " echo \"9000$n The Title of Number $n. A. Author. May 2020. "
        "(Format: TXT) (Also BCP7) (Status: BEST CURRENT PRACTICE) (DOI: x)\"; echo; done) "
        ">\"$DIR\"/full/rfc-index.txt");
}

TEST_GROUP(prepare, NULL)
