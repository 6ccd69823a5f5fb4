/* Keys and clicks count, however their bytes arrive. */
#include "../support/test.h"

#include <stdio.h>
#include <string.h>

#include "vt.h"

/* The older form of a click: a byte for the column and one for the row, each 32 more than it. */
#define OLD_CLICK(x, y) "\033[M " x y "\033[M#" x y

static void write_at_once(struct vt *v, const char *bytes)
{
    vt_write(v, bytes, strlen(bytes));
}

/* Shows only the RFC index, with the mouse on. RFC 8586 is in row 5. The selected RFC has two rows. */
static void open_index(struct vt *v, const char *term)
{
    vt_start(v, SCENE_PEER, 24, 120, term, "C.UTF-8", NULL);
    vt_wait(v, "RFC index");
    vt_send(v, "2zm");
    vt_wait(v, "mouse on");
    vt_assert(v, vt_find(v, " 8586 ") + 1 == 5);
    vt_send(v, "jjjjjjjjjj");
    vt_wait_reversed(v, "8596");
}

TEST(reports_that_arrive_together_count_in_their_order)
{
    static const struct vt_step steps[] = {
        {0, CLICK(9, 14) CLICK(9, 13) CLICK(9, 12), SELECTS, "8593"},
        {0, CLICK(9, 5) WHEEL_DOWN "j", SELECTS, "8590"},
        {0, WHEEL_DOWN WHEEL_DOWN WHEEL_DOWN WHEEL_UP, SELECTS, "8596"},
        {0, CLICK(9, 14) CLICK(9, 13) CLICK(9, 12) CLICK(9, 11) CLICK(9, 10), SELECTS, "8591"},
        {0, "\033[<16;9;6M\033[<16;9;6m", SELECTS, "8587"},  /* with Ctrl */
        {0, "\033[<2;9;12M\033[<2;9;12mj", SELECTS, "8588"}, /* the right button */
        {0, "\033[<0;9M\033[<0;9;99999999999M\033[<0;-9;12Mj", SELECTS, "8589"},
        {0, CLICK(9, 7) CLICK(9, 6) CLICK(9, 6), SHOWS, "Request for Comments: 8587"},
        {0},
    };
    struct vt v;

    open_index(&v, "xterm-256color");
    vt_play(&v, steps);
    vt_stop(&v);
}

TEST(the_older_form_of_a_report_counts_in_each_column)
{
    static const struct vt_step steps[] = {
        {0, OLD_CLICK("q", "*"), SELECTS, "8591"},
        {0, OLD_CLICK("\177", ")"), SELECTS, "8590"},
        {0, OLD_CLICK("\220", "("), SELECTS, "8589"},
        {0, OLD_CLICK("0", "&") OLD_CLICK("0", "&"), SHOWS, "Request for Comments: 8587"},
        {0},
    };
    struct vt v;

    open_index(&v, "screen");
    vt_play(&v, steps);
    vt_stop(&v);
}

TEST(a_report_that_is_cut_in_two_counts)
{
    struct vt v;

    open_index(&v, "xterm-256color");
    write_at_once(&v, "\033[<0;2");
    (void)vt_read(&v, 60);
    write_at_once(&v, "1;7M");
    vt_wait_reversed(&v, "8588");
    vt_stop(&v);
}

TEST(esc_and_the_keys_after_it_all_count)
{
    static const struct {
        const char *bytes;
        enum vt_then then;
        const char *text;
    } cases[] = {
        {ESC "D", RUNS, "get all"},         {ESC "P", RUNS, "pause"},
        {ESC "Pjj", SELECTS, "8598"},       {ESC "]" DOWN, SELECTS, "8599"},
        {ESC "O", SELECTS, "8599"},         {ESC "[", SELECTS, "8599"},
        {ESC "\303\244k", SELECTS, "8598"}, {ESC "_" CLICK(9, 6), SELECTS, "8587"},
        {ESC ESC "k", SELECTS, "8586"},
    };
    struct vt v;

    open_index(&v, "xterm-256color");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        vt_send(&v, ":zzz");
        vt_wait(&v, ":zzz");
        write_at_once(&v, cases[i].bytes);
        vt_wait_gone(&v, ":zzz");
        vt_play(&v, (const struct vt_step[]){{0, NULL, cases[i].then, cases[i].text}, {0}});
    }
    vt_stop(&v);
}

TEST(alt_with_a_key_works_on_words_and_keeps_the_line_open)
{
    static const struct {
        const char *term, *opener, *left, *right, *erase;
    } cases[] = {
        {"xterm-256color", ":", ESC "b", ESC "f", ESC BACKSPACE},
        {"xterm-256color", "/", ESC "[1;3D", ESC "[1;3C", ESC "\b"},
        {"xterm-256color", "\\", ESC LEFT, ESC RIGHT, ESC BACKSPACE},
        {"xterm-256color", "f", ESC ESC "[D", ESC ESC "[C", ESC BACKSPACE},
        {"screen", ":", ESC "[1;3D", ESC "[1;9C", ESC BACKSPACE},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *left = cases[i].left, *right = cases[i].right, *erase = cases[i].erase;
        char keys[200];
        struct vt v;

        open_index(&v, cases[i].term);
        snprintf(keys, sizeof(keys), "%s%s%s%sone two six%s%squic %s%sten", cases[i].opener, left,
                 right, erase, left, left, right, erase);
        write_at_once(&v, keys);
        vt_wait(&v, "one quic ten six");
        vt_stop(&v);
    }
}

TEST(alt_d_erases_the_word_after_the_cursor)
{
    struct vt v;

    vt_open(&v, SCENE_PEER, 24, 80, NULL);
    write_at_once(&v, ":" ESC "done two six" ESC "b" ESC "b" ESC "dquic");
    vt_wait(&v, ":one quic six");
    vt_stop(&v);
}

TEST(text_arrives_whole_in_any_locale)
{
    static const struct {
        const char *locale, *typed, *shown, *run;
    } cases[] = {
        {"UTF-8", ":get 1–5 ü", ":get 1–5 ü", "get 1–5 ü"},
        {"xx_YY.utf8", ":\033[200~get 1–5\033[201~", ":get 1–5", "get 1–5"},
        {"C", ":get 1–5 😀.", ":get 1?5 ?.", "get 1–5 😀."},
        {"xx_YY", ":get 1–5", ":get 1?5", "get 1–5"},
        {"C", ":get \344 \200 5", ":get ? ? 5", "get � � 5"},
        {"C.UTF-8", ":get \344" LEFT "5", ":get 5�", "get 5�"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct vt v;

        vt_start(&v, SCENE_PEER, 24, 80, "xterm", cases[i].locale, NULL);
        vt_wait(&v, "RFC index");
        vt_play(&v, (const struct vt_step[]){{0, cases[i].typed, SHOWS, cases[i].shown},
                                             {0, ENTER, RUNS, cases[i].run},
                                             {0}});
        vt_stop(&v);
    }
}

TEST(at_a_question_esc_and_f_stay_two_keys)
{
    struct vt v;

    open_index(&v, "xterm-256color");
    vt_send(&v, "q");
    vt_wait(&v, "Quit?");
    write_at_once(&v, ESC "fzzz");
    vt_wait(&v, "zzz");
    vt_stop(&v);
}

TEST(a_key_that_is_cut_in_two_counts_and_is_no_esc)
{
    static const char *const cases[][3] = {
        {ESC "O", "D", ":a-b"},
        {ESC "[", "D", ":a-b"},
        {ESC "[6", "~", ":ab-"},
        {ESC "[1;", "3D", ":-ab"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct vt v;

        vt_open(&v, SCENE_PEER, 24, 80, NULL);
        vt_send(&v, ":ab");
        vt_wait(&v, ":ab");
        write_at_once(&v, cases[i][0]);
        (void)vt_read(&v, 80); /* curses gives up a sequence sooner */
        write_at_once(&v, cases[i][1]);
        vt_send(&v, "-");
        vt_wait(&v, cases[i][2]);
        vt_stop(&v);
    }
}

TEST(a_long_unknown_sequence_does_nothing)
{
    char bytes[512] = ":a\033]52;";
    struct vt v;

    memset(bytes + strlen(bytes), 'q', 400);
    memcpy(bytes + strlen(bytes), "\033\\b", 4);
    open_index(&v, "xterm-256color");
    write_at_once(&v, bytes);
    vt_wait(&v, ":ab");
    vt_stop(&v);
}
